#!/bin/sh
# Makes archives, packages and checksums of built binaries, and the chart. "make dist" runs it.
# usage: dist.sh VERSION SHARE DIST ARCH…
# SHARE is what gendocs -share wrote; DIST/bin/ARCH/belfry are the binaries.
set -eu
version=$1 share=$(realpath "$2") dist=$(realpath "$3")
shift 3
cd "$(dirname "$0")"

# Debian and RPM want a digit first, and no hyphen in it. A tilde puts 1.2.3-dev before 1.2.3.
PACKAGE_VERSION=$(printf %s "$version" | sed -e 's/^v\([0-9]\)/\1/' -e 's/^\([0-9.]*\)-\([a-z]\)/\1~\2/' -e 's/-/+/g')
case $PACKAGE_VERSION in
  [0-9]*.*) ;;
  *) PACKAGE_VERSION=0~$PACKAGE_VERSION ;; # a commit: older than every release
esac
: "${SOURCE_DATE_EPOCH:=$(git log -1 --format=%ct 2>/dev/null || date +%s)}"
export PACKAGE_VERSION SOURCE_DATE_EPOCH

stage=$dist/stage
rm -rf "$stage"
mkdir -p "$stage/scripts"
trap 'rm -rf "$stage"' EXIT
cp ./*.sh "$stage/scripts/"
(cd ../tools && go build -trimpath -o "$stage/nfpm" github.com/goreleaser/nfpm/v2/cmd/nfpm)
pack() { tar --sort=name --owner=0 --group=0 --numeric-owner --mtime="@$SOURCE_DATE_EPOCH" -C "$stage" -czf "$dist/$2" "$1"; }
for ARCH in "$@"; do
  export ARCH
  name=belfry_${version}_linux_$ARCH
  ./install.sh "$dist/bin/$ARCH/belfry" "$share" "$stage/$name" ""
  sed -i 's|ExecStart=/bin/|ExecStart=/usr/bin/|' "$stage/$name/lib/systemd/system/belfry.service"
  cp ../../README.md ../../LICENSE ../../CHANGELOG.md "$stage/$name/share/doc/belfry/"
  pack "$name" "$name.tar.gz"
  ln -sfn "$name" "$stage/package"
  for format in deb rpm; do
    (cd "$stage" && ./nfpm package --config "$OLDPWD/nfpm.yaml" --packager $format --target "$dist/$name.$format" >/dev/null)
  done
done
cp -R ../kubernetes "$stage/belfry"
sed -E -i "s/^(version|appVersion): .*/\1: \"$version\"/" "$stage/belfry/Chart.yaml"
pack belfry "belfry-$version.tgz"
cd "$dist"
sha256sum belfry_"$version"_linux_* "belfry-$version.tgz" >SHA256SUMS
cat SHA256SUMS
