//! The output of `atomfix test`: a line for each test, each distinct bug once, and the counts.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use driver::suite::{Backtrace, Frame, Inversion, Outcome, Race, RacingLine, Role, Status, Tested, Warning};
use driver::wording::{counted, readable};

use super::check::{say, show_rest, show_search};
use super::paths::relative;
use super::{Detail, failure};

/// The tests of a bug in the brief form.
const TESTS_SHOWN: usize = 3;
/// The races in the brief form, and the frames of each stack.
const RACES_SHOWN: usize = 10;
const FRAMES_SHOWN: usize = 4;
/// The stacks of a failure in the brief form, and the frames of each.
const BACKTRACES_SHOWN: usize = 4;
const BACKTRACE_FRAMES_SHOWN: usize = 8;

/// Each status with its label and its word in the counts.
const WORDS: [(Status, &str, &str); 6] = [
    (Status::Passed, "PASS", "passed"),
    (Status::Failed, "FAIL", "failed"),
    (Status::Known, "KNOWN", "known to fail"),
    (Status::Timing, "TIMING", "timing-dependent"),
    (Status::Inconclusive, "INCONCLUSIVE", "inconclusive"),
    (Status::Skipped, "SKIP", "skipped"),
];

/// One test's line.
pub(crate) fn line(outcome: &Outcome) -> String {
    let label = WORDS.iter().find(|(status, ..)| *status == outcome.status).map_or("", |(_, label, _)| label);
    let listed = listed(RacingLine::all(&outcome.races).len(), outcome.inversions.len(), outcome.warnings.len());
    plain(&format!("{label:>12} [{:7.2} s] {}: {}{listed}", outcome.time.as_secs_f64(), outcome.name, outcome.summary))
}

/// The end of a line that counts what is listed.
fn listed(races: usize, inversions: usize, warnings: usize) -> String {
    let counts =
        [(races, "data race"), (inversions, "lock-order inversion"), (warnings, "warning")].into_iter().filter(|(count, _)| *count > 0);
    counts.map(|(count, what)| format!("; {}", counted(count, what))).collect()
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
    tested.coverage.iter().for_each(|coverage| super::coverage::show(coverage, detail));
    for outcome in tested.outcomes.iter().filter(|outcome| detail == Detail::Full && outcome.status != Status::Failed) {
        if let Some(checked) = &outcome.checked {
            println!("\n{}", outcome.name);
            show_search(checked, &[], detail);
            (0..checked.result.failures.len()).for_each(|index| show_failure(outcome, index, detail));
        }
    }
    let listed = listed(
        show_races(tested, detail),
        show_distinct(tested, "lock-order inversion", |outcome| &outcome.inversions, Inversion::places, show_inversion, detail),
        show_distinct(tested, "warning", |outcome| &outcome.warnings, |warning| (warning.kind, warning.places()), show_warning, detail),
    );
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
    match explored(&tested.outcomes) {
        [_, 0] => println!(),
        [explored, threaded] => println!("\nexplored {explored} of {}", counted(threaded, "threaded test")),
    }
    println!("{tests} in {:.1} s: {}; {bugs}{listed}", tested.time.as_secs_f64(), counts.join(", "));
}

/// How many tests were explored, and how many have threads or may have some.
pub(crate) fn explored(outcomes: &[Outcome]) -> [usize; 2] {
    let threaded = outcomes.iter().filter(|outcome| outcome.status != Status::Skipped && !outcome.is_overlap);
    [threaded.clone().filter(|outcome| outcome.status != Status::Inconclusive).count(), threaded.count()]
}

fn names(tested: &Tested, tests: &[usize], detail: Detail) -> String {
    some_of(tests.iter().map(|&test| &*tested.outcomes[test].name), detail)
}

/// The first few, and the number of the others.
pub(super) fn some_of<'n>(mut all: impl ExactSizeIterator<Item = &'n str>, detail: Detail) -> String {
    let shown = Vec::from_iter(all.by_ref().take(detail.room(TESTS_SHOWN))).join(", ");
    if all.len() > 0 { format!("{shown} and {} more", all.len()) } else { shown }
}

/// Prints each distinct item of the tests once, and returns their number. `what` is the name of one.
fn show_distinct<'t, T: 't, K: Ord>(
    tested: &'t Tested,
    what: &str,
    items: impl Fn(&'t Outcome) -> &'t [T],
    key: impl Fn(&'t T) -> K,
    show: fn(&T, Detail),
    detail: Detail,
) -> usize {
    let mut distinct: BTreeMap<K, (&T, Vec<usize>)> = BTreeMap::new();
    for (test, outcome) in tested.outcomes.iter().enumerate() {
        items(outcome).iter().for_each(|item| distinct.entry(key(item)).or_insert((item, Vec::new())).1.push(test));
    }
    for (item, tests) in distinct.values().take(detail.room(RACES_SHOWN)) {
        show(item, detail);
        println!("  seen in: {}", names(tested, tests, detail));
    }
    show_rest(distinct.len().saturating_sub(detail.room(RACES_SHOWN)), &format!("more {what}"));
    distinct.len()
}

/// The same for races, of which those of one line count once.
fn show_races(tested: &Tested, detail: Detail) -> usize {
    let lines = RacingLine::all(tested.outcomes.iter().flat_map(|outcome| &outcome.races));
    for line in lines.iter().take(detail.room(RACES_SHOWN)) {
        println!("\n{}", plain(&line.title()));
        let mut seen = BTreeSet::new();
        line.races.iter().filter(|race| seen.insert(race.places())).take(detail.room(1)).for_each(|race| show_race(race, detail));
        if let others @ [_, ..] = &line.places()[2..] {
            println!("  {}", plain(&format!("{} also races with {}", line.line(), others.join(", "))));
        }
        let has_it = |&test: &usize| tested.outcomes[test].races.iter().any(|race| line.races.contains(&race));
        println!("  seen in: {}", names(tested, &Vec::from_iter((0..tested.outcomes.len()).filter(has_it)), detail));
    }
    show_rest(lines.len().saturating_sub(detail.room(RACES_SHOWN)), "more data race");
    lines.len()
}

fn show_race(race: &Race, detail: Detail) {
    for access in &race.accesses {
        println!("  t{} {}", access.thread, access.operation);
        show_stack(&access.stack, detail);
    }
}

fn show_inversion(inversion: &Inversion, detail: Detail) {
    println!("\nlock-order inversion (potential deadlock)");
    for (n, lock) in inversion.locks.iter().enumerate() {
        println!("  t{} locks mutex M{}", lock.thread, (n + 1) % inversion.locks.len());
        show_stack(&lock.stack, detail);
        println!("  while it holds M{n}, locked");
        show_stack(&lock.held, detail);
    }
}

fn show_warning(warning: &Warning, detail: Detail) {
    let [title, deed] = warning.kind.words();
    println!("\nwarning: {title}\n  t{} {deed}", warning.thread);
    show_stack(&warning.stack, detail);
}

fn show_backtraces(backtraces: &[Backtrace], detail: Detail) {
    // The lines above have their positions.
    if backtraces.iter().all(|backtrace| backtrace.stack.len() == 1) {
        return;
    }
    for Backtrace { threads, role, stack, .. } in backtraces.iter().take(detail.room(BACKTRACES_SHOWN)) {
        let others = if threads.len() > 1 { format!(" and {}", counted(threads.len() - 1, "more thread")) } else { String::new() };
        let when = match role {
            Role::Freed => " when it freed the memory",
            Role::Destroyed => " when it destroyed the object",
            Role::Locked => " when it took the lock",
            _ => "",
        };
        println!("  stack of t{}{others}{when}", threads[0]);
        show_frames(stack, detail.room(BACKTRACE_FRAMES_SHOWN));
    }
    show_rest(backtraces.len().saturating_sub(detail.room(BACKTRACES_SHOWN)), "more stack");
}

fn show_stack(stack: &[Frame], detail: Detail) {
    show_frames(stack, detail.room(FRAMES_SHOWN));
}

fn show_frames(stack: &[Frame], most: usize) {
    for frame in stack.iter().take(most) {
        let function = if frame.function.is_empty() { String::new() } else { format!("in {} ", frame.function) };
        println!("    {}", plain(&format!("{function}at {}", frame.location)));
    }
}

fn show_failure(outcome: &Outcome, index: usize, detail: Detail) {
    let Some((checked, replay)) = outcome.checked.as_ref().zip(outcome.replay(index)) else { return };
    say(&failure::explained(checked, index, detail));
    show_backtraces(outcome.backtraces(index), detail);
    // A command that changes its folder needs whole paths.
    println!("  to reproduce: {}", if outcome.replays_elsewhere() { replay } else { relative(&replay) });
}
