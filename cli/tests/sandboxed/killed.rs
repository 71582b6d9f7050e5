//! However a command is killed, the user's files are as before, or as after one whole plain run.

use std::time::Instant;

use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed, TestRunner};

use super::{Place, Who};

const COMMANDS: [&str; 11] = [
    "profile build/app --seed 1 --runs 3",
    "profile build/app --seed 1 --swap --no-experiments -- build/app",
    "profile --project build --seed 1 --no-experiments -- build/app",
    "harden build/app -o out/hard",
    "harden build/app -o out/hard --measure --swap -- sh -c 'sleep 0.05; build/app'",
    "export build -o out/export",
    "check build/app --max-schedules 20",
    "test build/app --max-schedules 20",
    "replay first.schedule",
    "fix build/app -o out/hard --max-schedules 20",
    "fix build/app --patch out/fix.patch --max-schedules 20",
];

/// To the command's process group, as by Ctrl-C or a canceled job, or to all processes of atomfix itself, as by `pkill`.
const KILLS: [&str; 4] = ["kill -INT -$job", "kill -TERM -$job", "kill -KILL -$job", "pkill -KILL -s $job '^atomfix'"];

/// The user's files, and the program's inode, since a copy in its place would end hard links.
const LISTING: &str = "find . -name '*.atomfix' -prune -o -name .atomfix -prune -o -path ./out -prune -o -path ./tmp -prune \
                       -o -printf '%p %y %m\\n' -type f -exec cksum {} + | sort; ls -i build/app";

fn check(who: Who, rounds: u32) {
    let place = Place::new(who);
    let set_up =
        "mkdir build data out tmp; atomfix cc -w -O1 -g -pthread ledger.c -o build/app; seq 9 >data/ledger; : >data/index; : >data/runs
                  atomfix check build/app --until-failure || cp build/app.atomfix/schedules/*.schedule first.schedule";
    place.shell(set_up).has(0, &[]);
    let listing = |script: &str| place.shell(&format!("{script}; {LISTING}")).has(0, &[]).out;
    let allowed = [listing(": >data/runs"), listing("build/app")];
    for command in COMMANDS {
        let begin = Instant::now();
        let whole = listing(&format!(": >data/runs; atomfix {command} >out/log 2>&1 || test $? = 1"));
        assert!(allowed.contains(&whole), "{command}: {whole}");
        let (seconds, rng_seed) = (begin.elapsed().as_secs_f64(), RngSeed::Fixed(command.len() as u64));
        let config = Config { cases: rounds, rng_seed, failure_persistence: None, max_shrink_iters: 0, ..Config::default() };
        let result = TestRunner::new(config).run(&(0.0..1.0, prop::sample::select(&KILLS[..])), |(moment, kill)| {
            // A shell starts its background jobs with SIGINT ignored.
            let left = listing(&format!(
                ": >data/runs; TMPDIR=$PWD/tmp setsid env --default-signal atomfix {command} >out/log 2>&1 & job=$!
                 sleep {:.3}; {kill} || :; wait $job || :
                 while pgrep -r DRS -s $job >/dev/null; do sleep 0.02; done",
                moment * seconds
            ));
            prop_assert!(allowed.contains(&left), "{command}\n{left}\ninstead of\n{}", allowed[0]);
            Ok(())
        });
        result.expect("no file is changed");
    }
}

#[test]
fn with_namespaces() {
    check(Who::Own, 2);
}

#[test]
fn without_namespaces() {
    check(Who::Refused, 2);
}

#[test]
fn at_many_moments() {
    [Who::Own, Who::Ordinary, Who::Refused].into_iter().for_each(|who| check(who, 12));
}
