#!/bin/sh
# Makes the npm package and the wheel of the TypeScript and Python clients. "make clients" runs it.
# usage: clients.sh VERSION DIST
set -eu
mkdir -p "$2"
version=${1#v} dist=$(realpath "$2")
cd "$(dirname "$0")/../.."

# Python writes 1.2.3-dev.4.5 as 1.2.3.dev4+5.
python_version=$(printf %s "$version" | sed -E 's/-dev\.([0-9]+)\./.dev\1+/; s/-dev\.?/.dev/; s/-/+/')
modules=$(.ci/interop typescript)
# The build backend comes from conda-forge if there is micromamba. Otherwise pip fetches it.
python=python3 isolation=
if command -v micromamba >/dev/null; then
  python=$(.ci/interop pytools)/python isolation=--no-build-isolation
fi

stage=$(mktemp -d)
trap 'rm -rf "$stage"' EXIT
cp -R api/client/typescript api/client/python "$stage/"
cp LICENSE "$stage/typescript/"
cp LICENSE "$stage/python/"
# The manual installs them by a pattern, which must match one file.
rm -f "$dist"/belfry-client-*.tgz "$dist"/belfry_client-*.whl

cd "$stage/typescript"
ln -s "$modules" node_modules
node_modules/.bin/tsc
npm pkg set "version=$version"
npm pack --loglevel error --no-update-notifier --pack-destination "$dist" >/dev/null

cd "$stage/python"
sed "s/^version = .*/version = \"$python_version\"/" pyproject.toml >versioned
mv versioned pyproject.toml
"$python" -m pip wheel --quiet --disable-pip-version-check --no-deps $isolation --wheel-dir "$dist" .
ls "$dist"/belfry-client-*.tgz "$dist"/belfry_client-*.whl
