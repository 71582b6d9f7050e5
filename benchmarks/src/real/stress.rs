//! Five stress tests of Debian's source packages, each with four planted bugs, under `atomfix test` and under ThreadSanitizer.

use std::path::Path;
use std::time::Duration;

use anyhow::{Result, ensure};
use serde_json::Value;

use crate::child::Child;
use crate::measure::median;
use crate::session::{Environment, Problems, chosen};
use crate::source::{Source, debian};
use crate::table::Table;

const LIMIT: Duration = Duration::from_secs(600);
/// ThreadSanitizer's exit code after a report.
const RACED: i32 = 66;

struct Subject {
    package: Source,
    /// Runs once for each tool, with `$CC` and `$CXX`.
    prepare: &'static str,
    /// Makes `app`.
    build: &'static str,
    arguments: &'static [&'static str],
    file: &'static str,
    /// Scripts of sed for that file. They move or delete lines, or change an atomic operation.
    bugs: [&'static str; 4],
}

const SUBJECTS: [Subject; 5] = [
    Subject {
        package: debian("readerwriterqueue", "1.0.6"),
        prepare: "$CXX -c tests/common/simplethread.cpp",
        build: "$CXX tests/unittests/unittests.cpp simplethread.o",
        arguments: &["--disable-prompt", "--run", "threaded"],
        file: "readerwriterqueue.h",
        bugs: ["561,565{H;d};568G", "336d", "621,622{H;d};631G", "598{h;d};601G"],
    },
    Subject {
        package: debian("libatomic-ops", "7.6.14"),
        prepare: "$CC -Isrc -c tests/test_stack.c src/atomic_ops.c",
        build: "$CC -Isrc src/atomic_ops_stack.c test_stack.o atomic_ops.o",
        arguments: &["4"],
        file: "src/atomic_ops_stack.c",
        bugs: ["78s/if .*/if (0)/", "186s/if .*/if (0)/", "72{h;d};108G", "108s/_release//"],
    },
    Subject {
        package: debian("leveldb", "1.23"),
        prepare: "for unit in arena hash env env_posix status; do $CXX -I. -Iinclude -DLEVELDB_PLATFORM_POSIX -c util/$unit.cc; done",
        build: "$CXX -I. -Iinclude -DLEVELDB_PLATFORM_POSIX db/skiplist_test.cc *.o -lgtest",
        arguments: &["--gtest_filter=SkipTest.Concurrent1"],
        file: "db/skiplist.h",
        bugs: [
            "157s/acquire/relaxed/",
            "163s/release/relaxed/",
            "365s/.*/Node* old = prev[i]->Next(i);/;366s/$/ x->SetNext(i, old);/",
            "362s/(.*)/(int i = height; i--;)/",
        ],
    },
    Subject {
        package: debian("xenium", "0.0.2"),
        prepare: ":",
        build: "$CXX -I. test/vyukov_bounded_queue_test.cpp -lgtest -lgtest_main",
        arguments: &["--gtest_filter=VyukovBoundedQueue.parallel_usage"],
        file: "xenium/vyukov_bounded_queue.hpp",
        bugs: ["219{h;d};221G", "250{h;d};252G", "203s/if .*/enqueue_pos = pos + 1;/", "244s/ && .*/)/"],
    },
    Subject {
        package: debian("ck", "0.7.1"),
        prepare: "CC=cc ./configure --use-cc-builtins; $CC -Iinclude -DCK_USE_CC_BUILTINS=1 -c src/ck_barrier_centralized.c",
        build: "$CC -Iinclude -DCK_USE_CC_BUILTINS=1 -D_GNU_SOURCE -DCORES=2 regressions/ck_ring/validate/ck_ring_spsc.c *.o",
        arguments: &["2", "1", "2048"],
        file: "include/ck_ring.h",
        bugs: [
            "193{h;d};200G",
            "241{h;d};248G",
            "199s/.*/ck_pr_store_uint(\\&ring->p_tail, delta + 1);/",
            "199s/.*/ring->c_head = consumer;/",
        ],
    },
];

/// The arguments of `stress`.
#[derive(clap::Args)]
pub struct Options {
    /// The --timeout of each `atomfix test`
    #[arg(long, default_value = "10", value_parser = clap::value_parser!(u32).range(1..))]
    seconds: u32,
    /// Packages to take; all if none is named
    names: Vec<String>,
}

/// What one tool has made of one build.
struct Seen {
    fails: bool,
    races: bool,
    /// The seconds of one run, or of one schedule with sampled steps. Not a number if none has ended.
    each: f64,
}

impl Seen {
    /// Only what the tool does not also say of the correct code counts.
    fn beyond(&self, correct: &Self) -> Option<&'static str> {
        (self.fails && !correct.fails).then_some("failure").or((self.races && !correct.races).then_some("race"))
    }
}

/// Prints the table.
pub fn run(environment: &Environment, options: &Options) -> Result<Problems> {
    let mut table = Table::new(["package", "sampled schedule", "ThreadSanitizer's run", "atomfix finds", "ThreadSanitizer finds"]);
    let mut problems = Vec::new();
    for subject in chosen(&SUBJECTS, &options.names, |subject| subject.package.name)? {
        let (name, atomfix) = (subject.package.name, &environment.atomfix);
        let (original, folder) = (subject.package.fetch(environment)?, environment.folder(&format!("stress/{name}"))?);
        let in_both = |script: &str| {
            [("explored", ""), ("sanitized", "-fsanitize=thread")].into_iter().try_for_each(|(tree, flag)| {
                let compilers = format!("own() {{ \"$ATOMFIX\" \"$@\" -w -O2 -g -pthread {flag}; }}; CC='own cc' CXX='own c++'");
                let shell = Child::new("sh", LIMIT).within(&folder).env("ATOMFIX", atomfix).env("ORIGINAL", &original).env("TREE", tree);
                shell.args(["-ec", &format!("{compilers}; {script}")]).succeed().map(drop)
            })
        };
        in_both(&format!("rm -rf $TREE; cp -r \"$ORIGINAL\" $TREE; cd $TREE; {}", subject.prepare))?;
        let measure = |bug: &str| -> Result<[Seen; 2]> {
            let Subject { file, build, .. } = subject;
            in_both(&format!("cd $TREE; sed '{bug}' \"$ORIGINAL\"/{file} > {file}; rm -rf app.atomfix/tests; {build} -o app"))?;
            let (explored, time) = explore(atomfix, &folder.join("explored"), subject, options.seconds)?;
            Ok([explored, sanitize(&folder.join("sanitized"), subject, time)?])
        };
        let (correct, mut found) = (measure("")?, [Vec::new(), Vec::new()]);
        problems.extend(correct[0].fails.then(|| format!("{name}: the correct code fails")));
        problems.extend(
            (correct[0].each.is_nan() || correct[0].each > correct[1].each)
                .then(|| format!("{name}: no sampled schedule is as fast as ThreadSanitizer")),
        );
        for bug in subject.bugs {
            let seen = measure(bug)?;
            let verdicts = [0, 1].map(|tool| seen[tool].beyond(&correct[tool]));
            problems.extend(matches!(verdicts, [None, Some(_)]).then(|| format!("{name}: only ThreadSanitizer finds `{bug}`")));
            found.iter_mut().zip(verdicts).for_each(|(all, verdict)| all.push(verdict.unwrap_or("-")));
        }
        let times = correct.map(|seen| format!("{:.2} s", seen.each));
        table.row([name.to_owned()].into_iter().chain(times).chain(found.map(|all| all.join(", "))));
    }
    println!("{table}");
    Ok(problems)
}

/// Also returns the time that ThreadSanitizer gets: the limit, or more if atomfix has taken more. atomfix uses one core.
fn explore(atomfix: &Path, folder: &Path, subject: &Subject, seconds: u32) -> Result<(Seen, Duration)> {
    let command = Child::new(atomfix, LIMIT).within(folder).args(["test", "./app", "--json", "report.json", "--timeout"]);
    let end = command.arg(seconds.to_string()).arg("--").args(subject.arguments).run()?;
    ensure!(matches!(end.status.code(), Some(0 | 1 | 4)), "`{}`: {}", end.shown, end.stderr);
    let report: Value = end.json(&folder.join("report.json"))?;
    let (test, number) = (&report["tests"][0], |value: &Value| value.as_f64().unwrap_or(0.0));
    let each = number(&test["sampled"]["seconds"]) / number(&test["sampled"]["schedules"]);
    let seen = Seen { fails: test["status"] == "failed", races: !test["races"][0].is_null(), each };
    Ok((seen, Duration::from_secs_f64(number(&test["seconds"]).max(seconds.into()))))
}

/// Runs until one run fails, or they have used this processor time. A run that takes five times as long has hung.
fn sanitize(folder: &Path, subject: &Subject, time: Duration) -> Result<Seen> {
    let (mut seen, mut times) = (Seen { fails: false, races: false, each: 0.0 }, Vec::new());
    while !seen.fails && times.iter().sum::<Duration>() < time {
        // Once races are known, the exit code has to tell whether the test fails.
        let command = Child::new("./app", time * 5).within(folder).args(subject.arguments);
        let end = command.env("TSAN_OPTIONS", if seen.races { "report_bugs=0" } else { "handle_segv=0" }).run()?;
        let races = !seen.races && end.status.code() == Some(RACED);
        (seen.races, seen.fails) = (seen.races || races, !races && !end.status.success());
        times.push(end.cpu);
    }
    Ok(Seen { each: median(times).unwrap_or_default().as_secs_f64(), ..seen })
}
