#!/usr/bin/env bash
# Installs what building, testing and the programs of the benchmarks need, on Debian 12 or newer. As root it installs;
# otherwise it prints the command and stops. Does nothing where nothing is missing. `--tests` adds what only `make test` needs,
# and `--libraries` what `make bench-libraries` does.
set -eu

# The compiler and the libraries that atomfix itself is built with; kernels and tests.
packages="clang-22 llvm-22 llvm-22-dev libclang1-22 lld-22 libclang-rt-22-dev g++ make cmake meson ninja-build binutils gdb libjemalloc-dev"
# Real programs, unmodified, from Debian's sources: memcached (its test suite is in Perl), pbzip2, zstd.
packages="$packages dpkg-dev libevent-dev libbz2-dev libmemcached-tools perl"
# Kernels that call zlib; leveldb's db_bench, SQLite's amalgamation, x264's assembly, and the load for redis.
packages="$packages zlib1g-dev bzip2 libgmock-dev tcl nasm pkg-config redis-tools time"
# The codecs that Debian takes out of htslib, OpenMP for libb2, and what GLib needs.
packages="$packages libhtscodecs-dev libomp-22-dev libpcre2-dev libffi-dev"
# What apr-util, wayland and Apache httpd need.
packages="$packages libapr1-dev libexpat1-dev libaprutil1-dev"
# ag needs PCRE 1, which Debian 13 lacks. There, name the other programs to `atomfix-bench cost`.
if grep -qs '^12' /etc/debian_version; then packages="$packages libpcre3-dev"; fi
# The test suites of whole projects.
packages="$packages autoconf automake autopoint libtool libbenchmark-dev iproute2 libzmq3-dev libfmt-dev catch2"
# The solver of `check --strategy mcr`, and git for `check --changed-since`.
packages="$packages z3 git"
if [ "${1:-}" = --tests ]; then
    packages="$packages slurmctld slurmd slurm-client"
    packages="$packages shellcheck procps chromium python3-jsonschema debhelper ccache patchelf"
    packages="$packages libglib2.0-dev libtbb-dev python3-pytest flake8 mypy"
    command -v npm >/dev/null || packages="$packages npm"
elif [ "${1:-}" = --libraries ]; then
    packages="$packages libglib2.0-dev libtbb-dev libabsl-dev qt6-base-dev"
fi

installed() {
    # shellcheck disable=SC2016 # the format is dpkg-query's own
    [ "$(dpkg-query -W -f '${db:Status-Status}' "$1" 2>/dev/null)" = installed ]
}

missing=
for package in $packages; do
    installed "$package" || missing="$missing $package"
done

# Tests start a Slurm of their own. Its services are masked before their first installation, so that they start neither now nor at boot.
mask=
if [[ $missing = *slurm* ]] && command -v systemctl >/dev/null; then
    for service in slurmctld slurmd munge; do
        installed "$service" || mask="${mask}systemctl mask $service && "
    done
fi

if [ -n "$missing" ]; then
    command="apt-get update && ${mask}apt-get install -y$missing"
    if [ "$(id -u)" != 0 ]; then
        echo "missing packages:$missing" >&2
        echo "install them with:  sudo sh -c '$command'" >&2
        exit 3
    fi
    export DEBIAN_FRONTEND=noninteractive
    sh -c "$command"
fi

if ! command -v cargo >/dev/null; then
    echo "cargo is not installed; install Rust 1.100 or newer with rustup (https://rustup.rs), components rustfmt and clippy included" >&2
    exit 3
fi

if [ "${1:-}" = --tests ] && ! cargo nextest --version >/dev/null 2>&1; then
    cargo install --locked cargo-nextest --version 0.9.143
fi

# The accessibility checker for the HTML report.
tools=${CARGO_TARGET_DIR:-target}/tmp
if [ "${1:-}" = --tests ] && [ ! -e "$tools/node_modules/axe-core/axe.min.js" ]; then
    npm install --silent --no-save --no-audit --ignore-scripts --prefix "$tools" axe-core@4.14.2
fi
