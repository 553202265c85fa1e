#!/bin/sh
# Prints the version of this source tree: cmd/belfry/VERSION. Between releases that ends in -dev,
# and the commit's time and number follow, so that every commit is an upgrade. The time comes
# first because shallow clones and archives cannot count; the number orders commits of one second.
set -eu
cd "$(dirname "$0")/../.."
version=$(cat cmd/belfry/VERSION)
archived='$Format:%ct$' # "git archive" puts the commit's time here

case $version in
  *-dev)
    if [ -e .git ] && time=$(git log -1 --no-show-signature --format=%ct); then
      version=$version.$time.$(git rev-list --count HEAD)
      git diff --quiet HEAD -- || version=$version.dirty
    elif [ "${archived#\$}" = "$archived" ]; then
      version=$version.$archived
    fi
    ;;
esac
echo "$version"
