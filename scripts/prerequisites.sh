#!/bin/sh
# Checks for what building and running atomfix itself needs, on any distribution. As root on Debian it installs what is missing;
# otherwise it says what to install and stops. setup.sh does the same for the tests and benchmarks.
set -eu

has() { command -v "$1" >/dev/null; }

# Sets `missing`, to Debian's names.
look() {
    prefix=$("$(dirname "$0")/llvm-prefix.sh")
    missing=
    [ -n "$prefix" ] || missing=" llvm-22-dev"
    [ -n "$prefix" ] && [ -x "$prefix/bin/llvm-objcopy" ] || missing="$missing llvm-22"
    has clang-22 || { [ -n "$prefix" ] && [ -x "$prefix/bin/clang" ]; } || missing="$missing clang-22"
    has "${CXX:-c++}" || missing="$missing g++"
    has ld.bfd || missing="$missing binutils"
}

if ! has cargo; then
    echo "cargo is not installed; install Rust 1.100 or newer with rustup (https://rustup.rs)" >&2
    exit 3
fi
look
if [ -n "$missing" ] && [ -z "${LLVM_SYS_221_PREFIX:-}" ] && has apt-get && [ "$(id -u)" = 0 ]; then
    # shellcheck disable=SC2086 # a list of words
    apt-get update && DEBIAN_FRONTEND=noninteractive apt-get install -y $missing
    look
fi
if [ -n "$missing" ]; then
    echo "missing:$missing" >&2
    if [ -n "${LLVM_SYS_221_PREFIX:-}" ]; then
        echo "LLVM 22 is looked for only in $LLVM_SYS_221_PREFIX (LLVM_SYS_221_PREFIX)" >&2
    elif has apt-get; then
        echo "install with:  sudo sh -c 'apt-get update && apt-get install -y$missing'" >&2
    fi
    echo "docs/install.md covers other distributions, and conda-forge, which needs no root" >&2
    exit 3
fi
