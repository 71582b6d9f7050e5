//! Checkpoints and schedules that the releases wrote for the programs in `golden/`, each in a folder of its name. Never regenerate them.

use std::fs;

use explorer::parts::file::{self, EXPLORATION};
use model::wire::{frame, unframe};

use crate::check::cargo;
use crate::check::hangs::HANGS_SOMETIMES;
use crate::check::sandbox::{Sandbox, check, compiled, report};

pub(crate) const GOLDEN: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/check/golden");
const RELEASES: [&str; 3] = ["3439b30", "74368fe", "6b490c0e"];

/// The program, and a checkpoint `own` of it.
fn program() -> Sandbox {
    let sandbox = compiled(include_str!("golden/app.c"));
    check(&sandbox, "--max-schedules 1 --checkpoint own");
    sandbox
}

/// Copies a checkpoint for the program in the sandbox, since the identity of a build depends on its paths. Returns its schedules.
fn adopt(sandbox: &Sandbox, release: &str, name: &str) -> u64 {
    let [old, own] =
        [format!("{GOLDEN}/{release}/{name}.checkpoint").into(), sandbox.path("own")].map(|path| fs::read(path).expect("a checkpoint"));
    let [old_text, own_text] = [&old, &own].map(|bytes| str::from_utf8(unframe(EXPLORATION, bytes).expect("framed")).expect("text"));
    let [old_build, own_build] = [old_text, own_text].map(|text| text.split(' ').nth(1).expect("a build"));
    sandbox.write(name, frame(EXPLORATION, old_text.replacen(old_build, own_build, 1).as_bytes()));
    file::from_bytes(&old).expect("it opens").total().counts.schedules
}

#[test]
fn a_finished_checkpoint_gives_its_result_and_stays_as_it_is() {
    let sandbox = program();
    for release in RELEASES {
        adopt(&sandbox, release, "finished");
        let before = fs::read(sandbox.path("finished")).expect("a file");
        let result = check(&sandbox, "--strategy dpor --max-schedules 500 --checkpoint finished");
        assert_eq!((result.schedules, result.failures[0].count), (500, 482));
        assert!(result.notes.iter().any(|note| note.contains("another release of atomfix finished")), "{result:?}");
        // The driver's note comes after the other remarks only if its sentence was understood.
        let position = |start: &str| result.notes.iter().position(|note| note.starts_with(start));
        assert!(position("driver restore") > position("another release"), "{result:?}");
        assert!(fs::read(sandbox.path("finished")).expect("a file") == before);
        sandbox.shell(&format!("atomfix replay {}", sandbox.schedules()[0])).has(1, &["x == 5"]);
        sandbox.shell(&format!("atomfix check ./app --merge '{GOLDEN}/{release}/finished.checkpoint'")).has(2, &["another build"]);
    }
}

/// From this release on, a result has records beside its sentences.
#[test]
fn a_finished_checkpoint_with_records_gives_its_result() {
    let sandbox = program();
    adopt(&sandbox, "a3378e9c", "finished");
    let before = fs::read(sandbox.path("finished")).expect("a file");
    let result = check(&sandbox, "--strategy dpor --max-schedules 500 --checkpoint finished");
    assert_eq!((result.schedules, result.failures[0].count), (500, 482));
    assert!(result.notes.iter().all(|note| !note.contains(char::is_control)), "{result:?}");
    assert!(fs::read(sandbox.path("finished")).expect("a file") == before);
    sandbox.shell(&format!("atomfix replay {}", sandbox.schedules()[0])).has(1, &["x == 5"]);
}

#[test]
fn an_unfinished_checkpoint_starts_over_and_keeps_its_failures_and_counts() {
    let sandbox = program();
    for release in RELEASES {
        let earlier = adopt(&sandbox, release, "unfinished");
        let note = format!("started over; its failures and {earlier} schedules are included");
        // The second time, the file is one of ours.
        for _ in 0..2 {
            let result = check(&sandbox, "--strategy sleep --checkpoint unfinished --timeout 0.001");
            assert!(result.schedules >= earlier && result.failures[0].message.contains("x == 5"), "{result:?}");
            assert_eq!(result.notes.iter().filter(|own| own.contains(&note)).count(), 1, "{result:?}");
        }
    }
}

#[test]
fn shards_of_a_release_are_merged_also_with_new_ones() {
    let sandbox = program();
    check(&sandbox, "--strategy random --max-schedules 2000 --shard 2/2 --checkpoint new");
    for release in RELEASES {
        assert_eq!(["shard-1", "shard-2"].map(|shard| adopt(&sandbox, release, shard)), [1000, 1000]);
        sandbox.shell("atomfix check ./app --merge shard-1 shard-2 --json old.json").has(1, &["x == 5"]);
        assert_eq!(report(&sandbox, "old.json").schedules, 2000);
    }
    sandbox.shell("atomfix check ./app --merge shard-1 new --json mixed.json").has(1, &["the merge repeats the search"]);
    assert_eq!(report(&sandbox, "mixed.json").schedules, 4000);
}

#[test]
fn a_checkpoint_with_a_hang_does_not_pass() {
    let sandbox = compiled(HANGS_SOMETIMES);
    check(&sandbox, "--strategy pairs --max-schedules 1 --checkpoint own");
    adopt(&sandbox, "6b490c0e", "hang");
    sandbox
        .shell("atomfix check ./app --strategy dpor --checkpoint hang")
        .has(4, &["an execution hung", "another release of atomfix finished"]);
}

#[test]
fn schedules_replay_to_their_failures() {
    let sandbox = compiled(include_str!("golden/app.c"));
    for release in RELEASES {
        sandbox.shell(&format!("atomfix replay '{GOLDEN}/{release}/assert.schedule'")).has(1, &["the same failure", "x == 5"]);
    }
    let weak = compiled(include_str!("golden/orders.c"));
    weak.shell(&format!("atomfix replay '{GOLDEN}/6b490c0e/c11.schedule'")).has(1, &["the same failure", "a || b"]);
}

/// How many schedules `test` took to find the failure of a suite's only test. Its search begins with one that passes.
fn schedules_until_failure(sandbox: &Sandbox) -> u64 {
    let report: serde_json::Value = serde_json::from_str(&sandbox.read("out.json")).expect("JSON");
    assert_eq!(report["tests"][0]["status"], "failed", "{report}");
    report["tests"][0]["result"]["schedules"].as_u64().expect("a count")
}

#[test]
fn a_schedule_that_test_stored_fails_the_next_run_without_a_search() {
    let sandbox = compiled(include_str!("golden/app.c"));
    sandbox
        .shell(&format!("mkdir app.atomfix; cp -r '{GOLDEN}/6b490c0e/tests' app.atomfix; atomfix test ./app --json out.json"))
        .has(1, &["x == 5"]);
    assert_eq!(schedules_until_failure(&sandbox), 1);
}

/// The schedule counts the accesses of the standard library of Rust 1.95.0. With another library, it leads to the schedule that replaces it.
#[test]
fn a_schedule_that_cargo_atomfix_stored_leads_to_its_failure_under_a_newer_rust() {
    let sandbox = cargo::unpacked(include_str!("golden/counter.txt"));
    let test = "CARGO_TARGET_DIR=$PWD/out cargo atomfix test --json out.json";
    cargo::shell(&sandbox, &format!("mkdir -p out/atomfix; cp -r '{GOLDEN}/6b490c0e/cargo-tests' out/atomfix/tests; {test}"))
        .has(1, &["an update is lost", "no longer replays, but a similar schedule fails"]);
    cargo::shell(&sandbox, test).has(1, &["an update is lost"]);
    assert_eq!(schedules_until_failure(&sandbox), 1);
}

#[test]
fn a_sampled_schedule_repeats_its_search() {
    let sandbox = compiled(include_str!("golden/long.c"));
    sandbox
        .shell(&format!("atomfix replay '{GOLDEN}/72ac973e/sampled.schedule' --program ./app"))
        .has(1, &["the same failure", "count == 600000"]);
}

#[test]
fn the_rules_and_the_workload_of_api_keep_their_meaning() {
    let sandbox = Sandbox::new();
    let script = format!("cp '{GOLDEN}/tally.h' '{GOLDEN}/72ac973e/atomfix.toml' .; atomfix api tally.h --max-scenarios 10 --timeout 250");
    sandbox.shell(&script).has(0, &["tally_reset: atomfix.toml says that it is not concurrent", "tally_crash: atomfix.toml skips it"]);
    let calls = sandbox.shell(&format!("tally.h.atomfix/struct-tally/interpreter '{GOLDEN}/72ac973e/workload'")).has(0, &[]).out;
    let count = |call| calls.lines().filter(|line| *line == call).count();
    assert_eq!(["add 7", "add 90", "reset", "sum"].map(count), [11, 13, 3, 49]);
}
