//! The output of `atomfix api`: a line for each type, each bug with its scenario, and what was left out.

use std::collections::BTreeMap;
use std::path::PathBuf;

use driver::api::{Bug, Tested, TestedType};
use driver::suite::Status;
use driver::wording::{counted, pasted};
use model::report::FailureKind;

use super::check::say;
use super::paths::relative;
use super::test::plain;
use super::{Detail, failure};

/// The brief form has so many reasons to leave functions of one type out, and so many functions for each.
const REASONS_SHOWN: usize = 6;
const NAMES_SHOWN: usize = 8;

/// One type's line.
pub(crate) fn line(tested: &TestedType) -> String {
    let label = match tested.status {
        Status::Passed => "PASS",
        Status::Failed => "FAIL",
        Status::Skipped => "SKIP",
        _ => "INCONCLUSIVE",
    };
    let summary = tested.summary.strip_prefix(&format!("{}: ", tested.name)).unwrap_or(&tested.summary);
    plain(&format!("{label:>12} [{:7.2} s] {}: {summary}", tested.time.as_secs_f64(), tested.name))
}

/// Prints what follows the lines.
pub(crate) fn show(tested: &Tested, detail: Detail) {
    tested.coverage.iter().for_each(|coverage| super::coverage::show(coverage, detail));
    let bugs = || tested.types.iter().flat_map(|tested| &tested.bugs);
    bugs().for_each(|bug| show_bug(bug, detail));
    for tested in tested.types.iter().filter(|tested| !tested.left_out.is_empty() || !tested.notes.is_empty() || !tested.drafts.is_empty())
    {
        println!("\n{}", plain(&tested.name));
        show_left_out(tested, detail);
        tested.notes.iter().for_each(|note| println!("  note: {}", relative(note)));
        tested
            .drafts
            .iter()
            .for_each(|draft| println!("  a suspect was not reached; complete this scenario: {}", relative(&pasted(draft))));
    }
    let scenarios: u64 = tested.types.iter().map(|tested| tested.scenarios).sum();
    let (types, scenarios, bugs) =
        (counted(tested.types.len(), "type"), counted(scenarios, "scenario"), counted(bugs().count(), "distinct bug"));
    println!("\n{types}, {scenarios} in {:.1} s; {bugs}", tested.time.as_secs_f64());
}

fn show_bug(bug: &Bug, detail: Detail) {
    println!("\nbug: {}", plain(&bug.title));
    if !bug.place.is_empty() {
        println!("  declared at {}", plain(&bug.place));
    }
    println!();
    bug.scenario.iter().for_each(|line| println!("    {line}"));
    println!();
    if detail == Detail::Full {
        say(&failure::explained(&bug.checked, 0, detail));
    } else if let Some((failure, diagnosis)) = bug.checked.result.failures.iter().zip(&bug.checked.diagnoses).next() {
        if bug.kind != FailureKind::OutputMismatch {
            println!("  {}", plain(&format!("{}: {}, at {}", failure.kind, failure.message, diagnosis.location)));
        }
        let pairs = diagnosis.interleavings.iter().flatten().take(1);
        pairs.for_each(|pair| println!("  {}", plain(&failure::interleaved(pair))));
    }
    if !bug.also_beside.is_empty() {
        println!("  it also fails in scenarios with {}", bug.also_beside.join(", "));
    }
    println!("  test: {}", relative(&pasted(&bug.source)));
    println!("  to reproduce: {}", relative(&bug.replay()));
    println!("  if this is no bug, add to the table [api] of atomfix.toml: {}", bug.rule);
}

fn show_left_out(tested: &TestedType, detail: Detail) {
    let mut by_reason = BTreeMap::<&str, Vec<&str>>::new();
    tested.left_out.iter().for_each(|one| by_reason.entry(&one.why).or_default().push(one.name.rsplit("::").next().unwrap_or_default()));
    let mut reasons: Vec<_> = by_reason.into_iter().collect();
    reasons.sort_by_key(|(_, names)| std::cmp::Reverse(names.len()));
    for (why, names) in reasons.iter().take(detail.room(REASONS_SHOWN)) {
        let shown = &names[..names.len().min(detail.room(NAMES_SHOWN))];
        let more = if shown.len() < names.len() { format!(" and {} more", names.len() - shown.len()) } else { String::new() };
        println!("  {}", plain(&format!("left out {}{more}: {why}", shown.join(", "))));
    }
    let rest: usize = reasons.iter().skip(detail.room(REASONS_SHOWN)).map(|(_, names)| names.len()).sum();
    if rest > 0 {
        println!("  left out {rest} more (-v shows all)");
    }
}

/// Prints the patch of each function that `fix` was run for.
pub(crate) fn show_patches(patches: &[(&str, Option<PathBuf>)]) {
    if !patches.is_empty() {
        println!();
    }
    for (name, patch) in patches {
        let (label, what) = patch.as_ref().map_or(("UNPATCHED", "see above".to_owned()), |patch| ("PATCHED", patch.display().to_string()));
        println!("{}", plain(&format!("{label:>12} {name}: {what}")));
    }
}
