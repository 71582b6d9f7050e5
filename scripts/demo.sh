#!/usr/bin/env bash
# Shows what atomfix does: one kernel through all commands, pbzip2 through profile and harden, a repair under load, a pinned lock, a hotfix, and a bug of memcached.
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

# The same, but of a long output only the beginning and the end.
brief() {
    printf '%s$ %s%s\n' "$dim" "$*" "$plain"
    "$@" >"$work/said"
    local lines
    lines=$(wc -l <"$work/said")
    if [ "$lines" -le 16 ]; then cat "$work/said"; return; fi
    head -n 10 "$work/said"
    say "    ... $((lines - 14)) more lines"
    tail -n 4 "$work/said"
}

# passes COUNT COMMAND...: how many of COUNT runs end well.
passes() {
    local count=$1 good=0; shift
    for _ in $(seq "$count"); do if timeout 10 "$@" >/dev/null 2>&1; then good=$((good + 1)); fi; done
    say "$good of $count runs pass"
}

# compare BASE OTHER ARGUMENT...: the median wall times of five alternating runs of two programs, which must all pass.
compare() {
    local programs=("$1" "$2") n start; shift 2
    rm -f "$work"/times.*
    for _ in 1 2 3 4 5; do
        for n in 0 1; do
            start=${EPOCHREALTIME/[.,]/}
            timeout 300 "${programs[n]}" "$@" >/dev/null
            echo $((${EPOCHREALTIME/[.,]/} - start)) >>"$work/times.$n"
        done
    done
    paste <(sort -n "$work/times.0") <(sort -n "$work/times.1") | awk -v base="${programs[0]}" -v other="${programs[1]}" '
        NR == 3 { printf "  %-14s %.2f s\n  %-14s %.2f s, %.2f times as long\n", base, $1 / 1e6, other, $2 / 1e6, $2 / $1 }'
}

# Both packages are named, so that their dependencies get the features of `make build`.
build() {
    [ "$wish" != --build ] || (cd "$root" && cargo build --release -p atomfix -p atomfix-benchmarks "$@")
}

build --bin atomfix --bin atomfix-passes
title "1. A program with a hidden bug (MySQL 791 in small: benchmarks/programs/log_rotation)"
cd "$work"
cp "$root/benchmarks/programs/log_rotation/main.c" .
run atomfix cc -g -O2 -pthread main.c -o app
say "Run it, and it looks sound:"
passes 100 ./app

title "2. Learn from passing runs"
run atomfix profile ./app --runs 20 --seed 1

title "3. Build it with locks that keep what was learned"
run atomfix harden ./app -o app.hard

title "4. Explore every schedule of both builds"
run atomfix check ./app.hard --preemptions none

title "5. Write the repair in the source"
run atomfix report ./app -o app.patch

# The harness only fetches and starts programs here.
build --bin atomfix-bench --config profile.release.package.atomfix-benchmarks.opt-level=0
title "6. A real program: pbzip2 1.1.13, unmodified, from Debian's sources"
pbzip2=$(atomfix-bench prepare-pbzip2)
cd "$pbzip2"
run atomfix profile ./pbzip2 --runs 3 --seed 1 -- -p2 -b2 -k -f small.txt
brief atomfix harden ./pbzip2 -o pbzip2.hard
head -c 10M data.txt >"$work/data.txt"
./pbzip2.hard -p2 -k -c "$work/data.txt" | ./pbzip2 -d -c | cmp - "$work/data.txt"
say "What the hardened build compresses expands to its input. Compressing 10 MiB with 2 threads (medians of five runs):"
compare ./pbzip2 ./pbzip2.hard -p2 -k -c "$work/data.txt"

title "7. A repair under load: a hit counter without a lock (benchmarks/load/sharded_cache.c)"
cd "$work"
cp "$root/benchmarks/load/sharded_cache.c" .
run atomfix cc -g -O2 -pthread sharded_cache.c -o cache
run atomfix cc -g -O2 -pthread -DFIXED sharded_cache.c -o cache.fixed
run atomfix profile ./cache --seed 1 -- 100
brief atomfix harden ./cache -o cache.hard
say "Profiled with 100 look-ups, and run with a million. A run passes if it counts every hit:"
say "  original  $(passes 10 ./cache 1000000)"
say "  hardened  $(passes 10 ./cache.hard 1000000)"
say "The cost, beside the source-level fix (medians of five runs):"
compare ./cache.fixed ./cache.hard 1000000

title "8. A pinned lock: a function that forgets its mutex, and that no test runs in two threads (benchmarks/load/forgotten_stack.c)"
cp "$root"/benchmarks/load/{hot.h,forgotten_stack.c,unlocked_accounts.c} .
run atomfix cc -g -O2 -pthread forgotten_stack.c -o stack
run atomfix profile ./stack --no-experiments --seed 1 -- 0
brief atomfix harden ./stack -o stack.hard
say "That lock is a guess, and would pause under load. But two threads meet at it, and that keeps it on:"
run env ATOMFIX_OPTIONS=log=stack.log ./stack.hard 1000000
run atomfix report ./stack --race-report stack.log
say "  original  $(passes 10 ./stack 1000000)"
say "  hardened  $(passes 10 ./stack.hard 1000000)"

title "9. A hotfix from a load that fails, with no profile (benchmarks/load/unlocked_accounts.c)"
run atomfix cc -g -O2 -pthread unlocked_accounts.c -o accounts
brief atomfix fix ./accounts -o accounts.fixed -- 1000000
say "  original  $(passes 10 ./accounts 1000000)"
say "  repaired  $(passes 10 ./accounts.fixed 1000000)"

title "10. A real bug: memcached 1.6.18 can refuse a valid login while it reloads its users"
say "Its unmodified code is driven by a small client, hardened, and explored beside the original."
say "This counts explored schedules, and says nothing about a server's failure rate or speed."
run atomfix-bench debian-bugs memcached-authfile

title "Next: README.md, docs/guide.md"
