//! The output of `atomfix check`: the verdict, what was searched, the failures, and notes.

use driver::check::{Checked, CheckedBuild, Options, rests_on_precautions};
use driver::wording::{about, counted, readable};
use explorer::compare::{self, Fate};
use model::report::{CheckResult, Estimate, Failure};

use super::paths::relative;
use super::{Detail, failure};

/// Bugs of each build in the brief form. Only the named build's first is explained at length.
const BUGS_SHOWN: usize = 4;
/// Further failures of one bug in the brief form.
const ALIKE_SHOWN: usize = 3;
/// Notes of each build in the brief form.
const NOTES_SHOWN: usize = 6;

/// Prints the named build, and then how it compares with the other one.
pub(crate) fn show(options: &Options, checked: &Checked, detail: Detail) {
    let Some((named, others)) = checked.builds.split_last() else { return };
    let change = others.first().map(|before| change(&before.result, named)).unwrap_or_default();
    say(&format!("{}{change}\n", verdict(named)));
    show_build(options, named, detail.room(1), &[], detail);
    for before in others {
        say(&format!("compared with {}\n", verdict(before)));
        show_build(options, before, detail.room(0), &named.result.notes, detail);
        let gone = absence(&before.result, named);
        let table = compare::table(&with_known_places(before, named), &with_known_places(named, before), gone);
        // The head and the rows of single failures and outcomes are indented.
        let rows = Vec::from_iter(table.lines().filter(|row| detail == Detail::Full || row.starts_with(' ')));
        rows.iter().filter(|_| rows.len() > 1).for_each(|row| println!("{row}"));
    }
}

pub(super) fn say(text: &str) {
    print!("{}", relative(&readable(text)));
}

/// A result as the table shows it: with short paths, and with the user's call for a failure inside the C++ library. One that both builds
/// have keeps one place.
fn with_known_places(build: &CheckedBuild, other: &CheckedBuild) -> CheckResult {
    let mut result = build.result.clone();
    for failure in &mut result.failures {
        let all = [build, other].into_iter().flat_map(|build| build.result.failures.iter().zip(&build.diagnoses));
        let same = all.filter(|(known, _)| (known.kind, &known.location) == (failure.kind, &failure.location));
        failure.location = relative(&readable(same.map(|(_, diagnosis)| &diagnosis.location).min().unwrap_or(&failure.location)));
    }
    result
}

pub(super) fn verdict(build: &CheckedBuild) -> String {
    let (result, bugs) = (&build.result, build.bugs().len());
    let verdict = match result.failures.len() {
        0 if result.complete => "no failure found (complete search)".to_owned(),
        0 if result.schedules == result.cut => "no result: no schedule ran to its end".to_owned(),
        0 if build.explored.has_hung() => "inconclusive: an execution hung".to_owned(),
        0 => "no failure found (incomplete search)".to_owned(),
        count if bugs < count => format!("{} found, likely of {}", counted(count, "failure"), counted(bugs, "bug")),
        count => format!("{} found", counted(count, "failure")),
    };
    format!("{}: {verdict}", result.program)
}

/// The words for a failure that only the first build shows.
fn absence(before: &CheckResult, after: &CheckedBuild) -> &'static str {
    match () {
        () if rests_on_precautions(after) => "not found while precautions are on",
        () if compare::proves_gone(before, &after.result) => "gone",
        () => "no longer found",
    }
}

/// What became of the other build's failures. Only a complete search shows that one is gone, or new.
pub(super) fn change(before: &CheckResult, build: &CheckedBuild) -> String {
    let after = &build.result;
    let classes = compare::classes(before, after);
    let fates =
        [(Fate::Gone, absence(before, build)), (Fate::Left, "left"), (Fate::New, if before.complete { "new" } else { "not found before" })];
    // The verdict counts failures, and several may be of one class.
    let count = |fate: Fate| {
        let has_fate = |failure: &&Failure| {
            classes.iter().any(|class| (class.kind, &class.location, class.fate()) == (failure.kind, &failure.location, fate))
        };
        if fate == Fate::Gone { before } else { after }.failures.iter().filter(has_fate).count()
    };
    let counts = fates.map(|(fate, word)| (count(fate), word));
    counts.iter().filter(|(count, _)| *count > 0).map(|(count, word)| format!("; {} {word}", counted(*count, "failure"))).collect()
}

/// Prints all but the verdict: `explained` bugs at length, and the notes that were not `told` already.
fn show_build(options: &Options, build: &CheckedBuild, explained: usize, told: &[String], detail: Detail) {
    let result = &build.result;
    show_search(build, told, detail);
    show_requested(options, result);
    let bugs = build.bugs();
    for (n, bug) in bugs.iter().enumerate().take(detail.room(BUGS_SHOWN)) {
        for &index in bug.iter().take(detail.room(1)) {
            say(&if n < explained { format!("\n{}", failure::long(build, index, detail)) } else { failure::short(build, index) });
        }
        show_alike(build, bug, detail);
    }
    show_rest(bugs.len().saturating_sub(detail.room(BUGS_SHOWN)), "more bug");
}

/// In the brief form, a line for each further failure of a bug.
pub(super) fn show_alike(build: &CheckedBuild, bug: &[usize], detail: Detail) {
    let alike = &bug[detail.room(1).min(bug.len())..];
    for &index in alike.iter().take(ALIKE_SHOWN) {
        let Failure { kind, message, .. } = &build.result.failures[index];
        say(&format!("  likely the same bug, at {}: failure: {kind}: {message}\n", build.diagnoses[index].location));
    }
    show_rest(alike.len().saturating_sub(ALIKE_SHOWN), "more failure");
}

/// Prints what a search covered.
pub(super) fn show_search(build: &CheckedBuild, told: &[String], detail: Detail) {
    let result = &build.result;
    println!("  {}: {}, covering {}", result.strategy, counted(result.schedules, "schedule"), compare::coverage(result));
    match result.estimate.filter(|_| !result.coverage.is_complete()) {
        Some(Estimate::Schedules(all)) if all > result.schedules => println!("  estimate: {} schedules in all", about(all)),
        Some(Estimate::Unseen(new)) => println!("  estimate: {:.1}% of further schedules would be of a new equivalence class", 100.0 * new),
        _ => {}
    }
    if detail == Detail::Full {
        show_statistics(build);
    }
    let notes: Vec<_> =
        if detail == Detail::Full { result.notes.iter().collect() } else { build.caveats().filter(|note| !told.contains(note)).collect() };
    for note in notes.iter().take(detail.room(NOTES_SHOWN)) {
        say(&format!("  note: {note}\n"));
    }
    show_rest(notes.len().saturating_sub(detail.room(NOTES_SHOWN)), "more note");
}

pub(super) fn show_rest(count: usize, noun: &str) {
    if count > 0 {
        println!("  ... and {} (-v shows all)", counted(count, noun));
    }
}

fn show_statistics(CheckedBuild { result, explored, .. }: &CheckedBuild) {
    let (steps, threads) = (explored.steps / explored.executions.max(1), counted(explored.threads, "thread"));
    println!("  {:.2} s, {:.0} schedules a second, {steps} steps a run, {threads}", result.seconds, result.schedules_per_second);
    if result.abandoned > 0 {
        println!("  {} pruned as redundant", counted(result.abandoned, "more execution"));
    }
}

/// What `--outcomes`, `--reads-from` and `--kept` ask for.
fn show_requested(options: &Options, result: &CheckResult) {
    for outcome in result.outcomes.iter().filter(|_| options.outcomes) {
        println!("  outcome: {} of {} schedules printed {:?}", outcome.count, result.schedules, outcome.text);
    }
    if let Some(classes) = result.reads_from {
        println!("  {}", counted(classes, "reads-from equivalence class"));
    }
    if options.kept && result.interleaved.is_empty() {
        println!("  no explored schedule interleaves a pair that the plan enforces");
    }
    for pair in &result.interleaved {
        say(&format!("  interleaved pair of the plan: {pair}\n"));
    }
}
