#!/bin/sh
# Usage: dist.sh BUILT FOLDER. Packs what cargo built in BUILT into a tarball in FOLDER that works wherever it is unpacked.
set -eu
built=$1
name=atomfix-$("$built/atomfix" -V | cut -d " " -f 2)-$(uname -m)-linux

staged=$(mktemp -d)
trap 'rm -rf "$staged"' EXIT
"$(dirname "$0")/install.sh" "$built" "$staged/$name"
mkdir -p "$2"
tar -C "$staged" --sort=name --owner=0 --group=0 --numeric-owner -czf "$2/$name.tar.gz" "$name"
echo "$2/$name.tar.gz"
