//! The commands on files that the releases wrote for `golden/app.c`, each in a folder of its name. Never regenerate them.

use std::fs;

use explorer::parts::file::{self, EXPLORATION};
use model::wire::{frame, unframe};

use crate::check::sandbox::{Sandbox, check, compiled, report};

const GOLDEN: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/check/golden");
const RELEASES: [&str; 2] = ["3439b30", "74368fe"];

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
        assert!(fs::read(sandbox.path("finished")).expect("a file") == before);
        sandbox.shell(&format!("atomfix replay {}", sandbox.schedules()[0])).has(1, &["x == 5"]);
        sandbox.shell(&format!("atomfix check ./app --merge '{GOLDEN}/{release}/finished.checkpoint'")).has(2, &["another build"]);
    }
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
fn schedules_are_replayed_and_implicated_pairs_enforced() {
    let sandbox = compiled(include_str!("golden/app.c"));
    for release in RELEASES {
        sandbox.shell(&format!("atomfix replay '{GOLDEN}/{release}/assert.schedule'")).has(1, &["x == 5"]);
    }
    sandbox.shell("atomfix profile ./app --runs 2 --seed 1 --no-experiments").has(0, &[]);
    sandbox.shell(&format!("cp -r '{GOLDEN}/74368fe/implicated' app.atomfix; atomfix infer ./app")).has(0, &["implicated by failing runs"]);
}
