#!/bin/sh
# Prints the prefix of an LLVM 22 with its headers, or nothing. LLVM_SYS_221_PREFIX, if set, is the only one that is tried.
# The folders are those of Debian, Fedora, Arch, Gentoo and Homebrew, as in capture/src/toolchain.rs.

if [ -n "${LLVM_SYS_221_PREFIX:-}" ]; then
    set -- "$LLVM_SYS_221_PREFIX/bin/llvm-config"
else
    set -- llvm-config-22
    for prefix in /usr/lib/llvm-22 /usr/lib64/llvm22 /usr/lib/llvm22 /usr/lib/llvm/22 /home/linuxbrew/.linuxbrew/opt/llvm@22; do
        set -- "$@" "$prefix/bin/llvm-config"
    done
    set -- "$@" llvm-config
fi
for config; do
    case $("$config" --version 2>/dev/null) in
    22.*) [ -e "$("$config" --includedir)/llvm/IR/Module.h" ] && exec "$config" --prefix ;;
    esac
done
exit 0
