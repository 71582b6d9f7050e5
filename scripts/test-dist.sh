#!/bin/sh
# Usage: test-dist.sh TARBALL. Repairs a C and a C++ program from the unpacked tarball, as the user `nobody`, with
# conda-forge's LLVM. The system's compilers, headers and LLVM are hidden in a mount namespace, so this needs root, and micromamba.
# CONDA_ENV names an environment that has the packages already.
set -eu
top=$(cd "$(dirname "$0")/.." && pwd)

if [ "$1" = --inside ]; then
    for path in /usr/lib/llvm* /usr/lib64/llvm* /usr/lib/gcc /usr/include; do
        [ ! -d "$path" ] || mount -t tmpfs hidden "$path"
    done
    for path in /usr/lib/*/libLLVM* /usr/lib64/libLLVM* /usr/bin/ld /usr/bin/ld.bfd; do
        [ ! -f "$path" ] || mount --bind /dev/null "$path"
    done
    cd "$2/home"
    exec setpriv --reuid=nobody --regid="$(id -g nobody)" --clear-groups \
        env -i HOME="$PWD" PATH="$2/unpacked here/bin:$3/bin:/usr/bin:/bin" timeout 600 sh -exc '
        atomfix doctor -v
        atomfix cc -g -O2 -pthread main.c -o app
        atomfix profile ./app --seed 1
        atomfix harden ./app -o app.hard
        atomfix check ./app.hard --require-complete --timeout 60 >checked
        grep "1 failure gone" checked
        ./app.hard
        atomfix fix ./app --patch app.patch
        grep write_entry_locked app.patch
        atomfix cc -DATOMFIX_TEST -pthread queue_test.c -o queue
        ./queue
        atomfix c++ -g -O2 -pthread main.cpp -o cpp
        atomfix fix ./cpp -o cpp.hard --timeout 60
        ./cpp.hard'
fi

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
chmod 755 "$work"
environment=${CONDA_ENV:-$work/llvm}
[ -d "$environment" ] || micromamba create -y -p "$environment" -c conda-forge clangxx=22 libclang=22 llvm-tools=22
mkdir "$work/unpacked here" "$work/home"
tar -xf "$1" --strip-components=1 -C "$work/unpacked here"
cp "$top/benchmarks/programs/log_rotation/main.c" "$top/docs/examples/queue_test.c" "$work/home"
cat >"$work/home/main.cpp" <<'END'
#include <cassert>
#include <thread>
#include <vector>
int main() {
    std::vector<int> hits(1);
    std::thread other([&] { hits[0]++; });
    hits[0]++;
    other.join();
    assert(hits[0] == 2);
}
END
chown -R nobody "$work/home"
unshare --mount "$top/scripts/test-dist.sh" --inside "$work" "$environment"
echo "the tarball works"
