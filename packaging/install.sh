#!/bin/sh
# Usage: install.sh BUILT PREFIX. Installs what cargo built in the folder BUILT.
set -eu
built=$1
prefix=$2
top=$(dirname "$0")/..

install -D -t "$prefix/bin" "$built/atomfix" "$built/atomfix-passes"
for name in atomfix-cc atomfix-c++ cargo-atomfix atomfix-llvm-ar atomfix-llvm-ranlib atomfix-clang-scan-deps; do
    ln -sf atomfix "$prefix/bin/$name"
done

data() { install -D -m 644 "$@"; }
data -t "$prefix/lib/atomfix" "$built/libatomfix_passes.so"
data -t "$prefix/include/atomfix" "$top/include/atomfix/test.h" "$top/include/atomfix/metadata.ignorelist"
data -t "$prefix/include/atomfix/test" "$top"/include/atomfix/test/*.h
data -t "$prefix/share/pkgconfig" "$top/packaging/atomfix-test.pc"
sed -i "s/@VERSION@/$("$built/atomfix" -V | cut -d " " -f 2)/" "$prefix/share/pkgconfig/atomfix-test.pc"
data -t "$prefix/share/cmake/Atomfix" "$top"/packaging/*.cmake
data -t "$prefix/share/doc/atomfix" "$top"/LICENSE-* "$top"/docs/*.md "$top/docs/report.png" "$top/CHANGELOG.md" "$top/CONTRIBUTING.md"
# The pages of both folders are in one now.
sed -i -E 's,\]\((docs/|\.\./(CHANGELOG|CONTRIBUTING)),](\2,g' "$prefix/share/doc/atomfix"/*.md
for folder in examples internals schemas; do
    data -t "$prefix/share/doc/atomfix/$folder" "$top/docs/$folder"/*
done

manuals=$(mktemp -d)
trap 'rm -rf "$manuals"' EXIT
cat "$top/packaging/skill.yaml" "$top/docs/assistants.md" >"$manuals/SKILL.md"
data -t "$prefix/share/atomfix/skills/atomfix" "$manuals/SKILL.md"
"$built/atomfix" manuals "$manuals"
data -t "$prefix/share/man/man1" "$manuals"/*.1
data "$manuals/atomfix.bash" "$prefix/share/bash-completion/completions/atomfix"
data -t "$prefix/share/zsh/vendor-completions" "$manuals/_atomfix"
data -t "$prefix/share/fish/vendor_completions.d" "$manuals/atomfix.fish"
