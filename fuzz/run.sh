#!/bin/sh
# Usage: run.sh ATOMFIX [SECONDS]. Fuzzes each reader of a stored file, starting from files that ATOMFIX writes and from the golden ones.
set -eu
atomfix=$(realpath "$1")
seconds=${2:-600}
readers="link-record bitcode profile plan schedule checkpoint property collisions reports"
cd "$(dirname "$0")"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
for reader in $readers; do mkdir -p "corpus/$reader"; done

export PROGRAM="$work/app"
"$atomfix" cc -pthread ../benchmarks/programs/lost_update/main.c -o "$PROGRAM"
"$atomfix" fix "$PROGRAM" -o "$work/fixed" >/dev/null
objcopy --dump-section .debug.atomfix.link=corpus/link-record/seed --dump-section .debug.atombc=corpus/bitcode/seed "$PROGRAM" "$work/copy"
cp "$PROGRAM.atomfix/profile" ../cli/tests/harden/golden/profile-* corpus/profile
cp "$PROGRAM.atomfix/plan.toml" ../cli/tests/harden/golden/plan-* corpus/plan
sed '$d' ../explore/explorer/tests/golden/version-1.schedule >corpus/schedule/seed
cp ../explore/explorer/tests/golden/*.checkpoint corpus/checkpoint
cp ../docs/examples/*.prop corpus/property
cp ../model/tests/golden/collisions-*.log corpus/collisions

# The readers are safe Rust, so they need no sanitizer, and so no nightly compiler.
cargo fuzz build --fuzz-dir . --sanitizer none
echo "$readers" | tr ' ' '\n' | xargs -P "$(nproc)" -I @ env READER=@ \
    cargo fuzz run --fuzz-dir . --sanitizer none readers corpus/@ -- -max_total_time="$seconds" -timeout=30 -verbosity=0 -print_final_stats=1
