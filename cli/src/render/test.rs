//! The output of `atomfix test`: a line for each test, each distinct bug once, and the counts.

use std::collections::BTreeMap;
use std::path::PathBuf;

use driver::suite::{Outcome, Race, Status, Tested};
use driver::wording::{counted, readable};

use super::check::{say, show_rest, show_search};
use super::paths::relative;
use super::{Detail, failure};

/// The tests of a bug in the brief form.
const TESTS_SHOWN: usize = 3;
/// The races in the brief form, and the frames of each stack.
const RACES_SHOWN: usize = 10;
const FRAMES_SHOWN: usize = 4;

/// Each status with its label and its word in the counts.
const WORDS: [(Status, &str, &str); 5] = [
    (Status::Passed, "PASS", "passed"),
    (Status::Failed, "FAIL", "failed"),
    (Status::Timing, "TIMING", "timing-dependent"),
    (Status::Inconclusive, "INCONCLUSIVE", "inconclusive"),
    (Status::Skipped, "SKIP", "skipped"),
];

/// One test's line.
pub(crate) fn line(outcome: &Outcome) -> String {
    let label = WORDS.iter().find(|(status, ..)| *status == outcome.status).map_or("", |(_, label, _)| label);
    let races = if outcome.races.is_empty() { String::new() } else { format!("; {}", counted(outcome.races.len(), "data race")) };
    plain(&format!("{label:>12} [{:7.2} s] {}: {}{races}", outcome.time.as_secs_f64(), outcome.name, outcome.summary))
}

/// A line with names or output, which are the project's own text.
pub(crate) fn plain(line: &str) -> String {
    relative(&readable(line)).replace(char::is_control, " ")
}

/// Prints the patch of each test that `fix` was given.
pub(crate) fn show_patches(patches: &[(&Outcome, Option<PathBuf>)]) {
    if !patches.is_empty() {
        println!();
    }
    for (outcome, patch) in patches {
        let (label, what) = patch.as_ref().map_or(("UNPATCHED", "see above".to_owned()), |patch| ("PATCHED", patch.display().to_string()));
        println!("{}", plain(&format!("{label:>12} {}: {what}", outcome.name)));
    }
}

/// Prints what follows the lines.
pub(crate) fn show(tested: &Tested, detail: Detail) {
    for outcome in tested.outcomes.iter().filter(|outcome| detail == Detail::Full && outcome.status != Status::Failed) {
        if let Some(checked) = &outcome.checked {
            println!("\n{}", outcome.name);
            show_search(checked, &[], detail);
            (0..checked.result.failures.len()).for_each(|index| show_failure(outcome, index, detail));
        }
    }
    let races = show_races(tested, detail);
    for bug in &tested.bugs {
        println!();
        show_failure(&tested.outcomes[bug.tests[0]], bug.failure, detail);
        println!("  found by: {}", names(tested, &bug.tests, detail));
    }
    let count = |status| tested.outcomes.iter().filter(|outcome| outcome.status == status).count();
    if detail == Detail::Brief && count(Status::Timing) > 0 {
        println!(
            "\nA TIMING failure can happen when a thread stalls for 10 ms or more. -v shows its steps, and --fail-on-timing counts it as a bug."
        );
    }
    let counts: Vec<String> =
        WORDS.iter().filter(|(status, ..)| count(*status) > 0).map(|&(status, _, word)| format!("{} {word}", count(status))).collect();
    let (tests, bugs) = (counted(tested.outcomes.len(), "test"), counted(tested.bugs.len(), "distinct bug"));
    let races = if races == 0 { String::new() } else { format!("; {}", counted(races, "data race")) };
    println!("\n{tests} in {:.1} s: {}; {bugs}{races}", tested.time.as_secs_f64(), counts.join(", "));
}

fn names(tested: &Tested, tests: &[usize], detail: Detail) -> String {
    let names: Vec<&str> = tests.iter().take(detail.room(TESTS_SHOWN)).map(|&test| &*tested.outcomes[test].name).collect();
    let more = if names.len() < tests.len() { format!(" and {} more", tests.len() - names.len()) } else { String::new() };
    names.join(", ") + &more
}

/// Prints each distinct race once, and returns their number.
fn show_races(tested: &Tested, detail: Detail) -> usize {
    let mut races: BTreeMap<[&str; 2], (&Race, Vec<usize>)> = BTreeMap::new();
    for (test, outcome) in tested.outcomes.iter().enumerate() {
        outcome.races.iter().for_each(|race| races.entry(race.places()).or_insert((race, Vec::new())).1.push(test));
    }
    for (race, tests) in races.values().take(detail.room(RACES_SHOWN)) {
        println!("\n{}", plain(&format!("data race{}", race.variable.as_ref().map(|name| format!(" on {name}")).unwrap_or_default())));
        for access in &race.accesses {
            println!("  t{} {}", access.thread, access.operation);
            for frame in access.stack.iter().take(detail.room(FRAMES_SHOWN)) {
                let function = if frame.function.is_empty() { String::new() } else { format!("in {} ", frame.function) };
                println!("    {}", plain(&format!("{function}at {}", frame.location)));
            }
        }
        println!("  seen in: {}", names(tested, tests, detail));
    }
    show_rest(races.len().saturating_sub(detail.room(RACES_SHOWN)), "more data race");
    races.len()
}

fn show_failure(outcome: &Outcome, index: usize, detail: Detail) {
    let Some((checked, replay)) = outcome.checked.as_ref().zip(outcome.replay(index)) else { return };
    say(&failure::explained(checked, index, detail));
    // A command that changes its folder needs whole paths.
    println!("  to reproduce: {}", if outcome.replays_elsewhere() { replay } else { relative(&replay) });
}
