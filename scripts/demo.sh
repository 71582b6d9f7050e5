#!/usr/bin/env bash
# Shows what atomfix does: a hidden bug, a bug of memcached, and a repair from a backtrace.
# Needs atomfix and atomfix-bench in the folder $1. With --build after that, as from `make demo`, each is built before its first use.
set -euo pipefail

bin=$(realpath -m "${1:-target/release}")
wish=${2-}
root=$(cd "$(dirname "$0")/.." && pwd)
export PATH="$bin:$PATH"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

if [ -t 1 ] && [ -z "${NO_COLOR-}" ]; then bold=$'\e[1m' dim=$'\e[2m' plain=$'\e[0m'; else bold='' dim='' plain=''; fi

title() { printf '\n%s%s%s\n' "$bold" "$*" "$plain"; }
say() { printf '%s\n' "$*"; }
# Prints a command as a user would type it, and runs it.
run() { printf '%s$ %s%s\n' "$dim" "$*" "$plain"; "$@"; }

# passes COUNT COMMAND...: how many of COUNT runs end well.
passes() {
    local count=$1 good=0; shift
    for _ in $(seq "$count"); do if timeout 10 "$@"; then good=$((good + 1)); fi; done >/dev/null 2>&1
    say "$good of $count runs pass"
}

# Both packages are named, so that their dependencies get the features of `make build`.
build() {
    [ "$wish" != --build ] || (cd "$root" && cargo build --release -p atomfix -p atomfix-benchmarks "$@")
}

build --bin atomfix --bin atomfix-passes
cd "$work"
title "1. A hidden bug: a row is lost while the log rotates (a model of MySQL bug 791)"
cp "$root/benchmarks/programs/log_rotation/main.c" .
run atomfix cc -g -O2 -pthread main.c -o app
passes 100 ./app
run atomfix profile ./app --seed 1
run atomfix harden ./app -o app.hard
run atomfix check ./app.hard

# The harness only fetches and starts programs here.
build --quiet --bin atomfix-bench --config profile.release.package.atomfix-benchmarks.opt-level=0
title "2. A real bug: memcached 1.6.18 can refuse a valid login while it reloads its users"
say "Its unmodified code is driven by a small client, hardened, and explored beside the original."
say "This counts explored schedules, and says nothing about a server's failure rate or speed."
run atomfix-bench debian-bugs memcached-authfile

title "3. A repair from nothing but a crash's backtrace (docs/examples/peers.c)"
cp "$root/docs/examples/peers.c" .
run atomfix cc -g -O2 -pthread peers.c -o peers
passes 10 ./peers
# Not every run crashes.
for _ in $(seq 20); do
    timeout 60 gdb -q -batch -ex run -ex 'thread apply all bt' ./peers >crash.txt 2>&1 || true
    ! grep -q 'received signal' crash.txt || break
done
run grep -m 1 -A 1 'received signal' crash.txt
run atomfix harden ./peers -o peers.hard --race-report crash.txt
passes 10 ./peers.hard

title "Next: docs/guide.md"
