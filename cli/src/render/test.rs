//! The output of `atomfix test`: a line for each test, each distinct bug once, and the counts.

use std::path::PathBuf;

use driver::suite::{Outcome, Status, Tested};
use driver::wording::{counted, readable};

use super::check::{say, show_search};
use super::paths::relative;
use super::{Detail, failure};

/// The tests of a bug in the brief form.
const TESTS_SHOWN: usize = 3;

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
    plain(&format!("{label:>12} [{:7.2} s] {}: {}", outcome.time.as_secs_f64(), outcome.name, outcome.summary))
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
    for bug in &tested.bugs {
        println!();
        show_failure(&tested.outcomes[bug.tests[0]], bug.failure, detail);
        let names: Vec<&str> = bug.tests.iter().take(detail.room(TESTS_SHOWN)).map(|&test| &*tested.outcomes[test].name).collect();
        let more = if names.len() < bug.tests.len() { format!(" and {} more", bug.tests.len() - names.len()) } else { String::new() };
        println!("  found by: {}{more}", names.join(", "));
    }
    let count = |status| tested.outcomes.iter().filter(|outcome| outcome.status == status).count();
    if detail == Detail::Brief && count(Status::Timing) > 0 {
        println!("\nA TIMING failure can happen when a thread is delayed. -v shows its steps, and --fail-on-timing counts it as a bug.");
    }
    let counts: Vec<String> =
        WORDS.iter().filter(|(status, ..)| count(*status) > 0).map(|&(status, _, word)| format!("{} {word}", count(status))).collect();
    let (tests, bugs) = (counted(tested.outcomes.len(), "test"), counted(tested.bugs.len(), "distinct bug"));
    println!("\n{tests} in {:.1} s: {}; {bugs}", tested.time.as_secs_f64(), counts.join(", "));
}

fn show_failure(outcome: &Outcome, index: usize, detail: Detail) {
    let Some((checked, replay)) = outcome.checked.as_ref().zip(outcome.replay(index)) else { return };
    say(&failure::explained(checked, index, detail));
    // A command that changes its folder needs whole paths.
    println!("  to reproduce: {}", if outcome.replays_elsewhere() { replay } else { relative(&replay) });
}
