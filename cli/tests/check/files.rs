//! Our files as editors save them, too large, and damaged at random.

use std::fs;

use model::wire::{self, Kind};
use object::{Object, ObjectSection};
use proptest::prelude::*;
use proptest::sample::Index;
use proptest::test_runner::{Config, RngSeed, TestRunner};

use crate::check::sandbox::{LOST_UPDATE, Sandbox};

const SCHEDULE: &str = "app.atomfix/schedules/original-1-assert.schedule";
const PLAN: &str = "app.atomfix/plan.toml";

/// A program with a plan, a checkpoint and a failing schedule.
fn project() -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", LOST_UPDATE, &[]);
    sandbox
        .shell(
            "atomfix profile ./app --seed 1 --no-experiments --runs 5; atomfix infer ./app; atomfix check ./app --checkpoint saved -- ''",
        )
        .has(1, &[]);
    sandbox
}

#[test]
fn schedules_and_plans_are_read_as_editors_save_them() {
    let sandbox = project();
    let edits: [fn(&str) -> String; 4] = [
        |text| format!("\u{feff}{}", text.replace('\n', "\r\n")),
        |text| text.replace('\n', " \t\n"),
        |text| text.replace(" \n", "\n").trim_end().to_owned(),
        |text| format!("\n{text}\n\n"),
    ];
    for edit in edits {
        sandbox.write("schedule", edit(&sandbox.read(SCHEDULE)));
        sandbox.write("plan", edit(&sandbox.read(PLAN)));
        sandbox.shell("atomfix harden ./app --plan plan -o hard; atomfix replay schedule").has(1, &["the same failure as recorded"]);
    }
    sandbox.shell("atomfix check ./app -- 'blank '").has(1, &[]);
    sandbox.atomfix(&["replay", SCHEDULE]).has(1, &["the same failure as recorded"]);
}

#[test]
fn oversized_schedules_and_plans_are_refused() {
    let sandbox = project();
    sandbox.shell("truncate -s 1G huge; atomfix replay huge").has(2, &["huge: it is larger than the limit of 64 MiB"]);
    sandbox.shell("atomfix harden ./app --plan huge -o hard").has(2, &["huge: it is larger than the limit of 256 MiB"]);
    let mut schedule = model::schedule::parse(&sandbox.read(SCHEDULE)).expect("a schedule");
    schedule.runs[0].count = u32::MAX;
    sandbox.write("long", schedule.to_string());
    sandbox.shell("atomfix replay long").has(2, &["more than the limit of 2000000 steps"]);
}

/// The reader accepts the sample, rejects some damaged copies of it, and panics on none.
fn survives_damage(sample: &[u8], accepts: impl Fn(&[u8]) -> bool) {
    assert!(accepts(sample));
    let rejected = std::cell::Cell::new(false);
    let damage = prop::collection::vec((any::<Index>(), prop_oneof![any::<u8>(), b'0'..=b'9']), 1..4);
    let mut runner = TestRunner::new(Config { cases: 500, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Config::default() });
    let result = runner.run(&(damage, prop::option::weighted(0.2, any::<Index>())), |(changes, end)| {
        let mut bytes = sample.to_vec();
        for (at, byte) in changes {
            *at.get_mut(&mut bytes) = byte;
        }
        bytes.truncate(end.map_or(sample.len(), |end| end.index(sample.len())));
        rejected.set(!accepts(&bytes) || rejected.get());
        Ok(())
    });
    result.expect("no panic");
    assert!(rejected.get());
}

#[test]
fn readers_survive_random_damage() {
    let sandbox = project();
    let read = |name| fs::read(sandbox.path(name)).expect("a file");
    survives_damage(&read(SCHEDULE), |bytes| model::schedule::parse(&String::from_utf8_lossy(bytes)).is_ok());
    survives_damage(&read(PLAN), |bytes| toml::from_slice::<model::plan::Plan>(bytes).is_ok());

    // Framed anew, or the checksum would keep all damage from the reader behind it.
    let framed = |file: &[u8], accepts: fn(&[u8]) -> bool| {
        let kind = Kind { tag: file[8..12].try_into().expect("a tag"), version: file[12].into() };
        survives_damage(wire::unframe(kind, file).expect("a frame"), |bytes| accepts(&wire::frame(kind, bytes)));
    };
    framed(&read("saved"), |bytes| explorer::parts::file::from_bytes(bytes).is_ok());
    for profile in [&read("app.atomfix/profile")[..], include_bytes!("../harden/golden/profile-6")] {
        framed(profile, |bytes| profiler::stored::decode(bytes).is_ok());
    }

    let program = read("app");
    let file = object::File::parse(&*program).expect("an ELF file");
    let range = |name| file.section_by_name(name).and_then(|section| section.file_range()).expect("a section");
    for (start, length) in [range(".debug.atomfix.link"), range(".debug.atombc"), (0, program.len() as u64)] {
        let [start, end] = [start, start + length].map(|at| usize::try_from(at).expect("an offset"));
        survives_damage(&program[start..end], |bytes| {
            sandbox.write("damaged", [&program[..start], bytes, &program[end..]].concat());
            capture::open(&sandbox.path("damaged")).is_ok()
        });
    }
}

#[test]
fn no_result_replaces_a_file_of_the_user() {
    let sandbox = Sandbox::new();
    sandbox.compile("app.c", LOST_UPDATE, &[]);
    sandbox.shell("echo rule >rules; echo rule >p.prop; echo 1 >input; cp app other; ln -s app.c link; sha1sum * >.sums").has(0, &[]);
    for line in [
        "check ./app --junit app",
        "check ./app --json other",
        "check ./app --json app.c",
        "check ./app --json link",
        "check ./app --json input -- input",
        "check ./app --json new --junit ./new",
        "check ./app --strategy predict --save-trace app.c",
        "test ./app --html app.c",
        "profile ./app --seed 1 --no-experiments --expect input --json input",
        "infer ./app --json p.prop",
        "harden ./app -o new --json new",
        "enforce ./app --property rules -o new --json rules",
        "report ./app -o p.prop",
    ] {
        sandbox.shell(&format!("atomfix {line}")).has(2, &["the result would overwrite", "help: choose another name"]);
    }
    sandbox.shell("sha1sum -c .sums; ! test -e new").has(0, &[]);
    sandbox.shell("echo stale >old; atomfix check ./app --json old --junit /dev/null").has(1, &[]);
    assert!(sandbox.read("old").starts_with('{'));
}
