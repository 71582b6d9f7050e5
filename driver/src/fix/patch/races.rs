//! Checks whether a patch introduces a data race into a test.
//!
//! Races cannot be matched exactly: a patch moves lines, and the detector names only the latest conflicting access. So a race counts as old
//! if, without the patch, its variable had a race or each of its accesses was part of one.

use std::collections::BTreeSet;

use explorer::runner::watch::Explored;
use judge::{Line, Refusal, Rule};
use model::report::FailureKind;

use super::workspace::Overlay;
use crate::base::error::Failure;
use crate::check::budget::Budget;
use crate::check::runner::Runner;
use crate::repair::searches::EFFORT;
use crate::suite::{Access, Race, SpinLocks, add_races};

/// A build with its edits.
pub(super) type Edited<'e, 'a> = (&'e Runner<'a>, &'e Overlay);

/// `explored` is a search of the patched build under the race detector, and `search` gives one of the original. `outlasting` is the budget
/// of one that is sure to find what took so many executions.
pub(super) fn added(
    versions @ [before, after]: [Edited<'_, '_>; 2],
    changed: &BTreeSet<String>,
    explored: &Explored,
    outlasting: impl FnOnce(u64) -> Budget,
    search: impl Fn(Budget) -> Result<Explored, Failure>,
) -> Result<Option<Refusal>, Failure> {
    let mut explored = explored.clone();
    if !explored.found.failures.is_empty() {
        SpinLocks::of(&after.0.subject.extracted(&|_| ())?, changed).excuse(&mut explored);
    }
    let races = explored.found.failures.iter().filter(|found| found.kind == FailureKind::DataRace);
    let Some(last) = races.map(|found| found.first).max() else { return Ok(None) };
    let (new, budget) = (listed(after.0, explored)?, outlasting(last));
    // An old race mostly shows as soon in the original.
    let mut old = listed(before.0, search(budget.at_most(last.saturating_mul(EFFORT)))?)?;
    if first_new(versions, &old, &new).is_none() {
        return Ok(None);
    }
    let original = search(budget)?;
    // A program that never comes to its end has not shown all its races.
    let has_ended = original.counts.schedules > original.counts.failed + original.counts.cut;
    old.extend(listed(before.0, original)?);
    Ok(first_new(versions, &old, &new).filter(|_| has_ended))
}

fn first_new([before, after]: [Edited<'_, '_>; 2], old: &[Race], new: &[Race]) -> Option<Refusal> {
    let known: Vec<_> = old.iter().flat_map(|race| &race.accesses).map(|access| (line(access).function, text(before, access))).collect();
    let is_old = |race: &&Race| {
        let raced = |access: &Access| {
            let (function, text) = (line(access).function, text(after, access));
            known.iter().any(|own| (text.is_some() && own.1 == text) || (race.variable.is_none() && own.0 == function))
        };
        old.iter().any(|own| own.variable.is_some() && own.variable == race.variable) || race.accesses.iter().all(raced)
    };
    new.iter().find(|race| !is_old(race)).map(|Race { variable, accesses: [first, second] }| {
        let (on, other) = (variable.as_ref().map(|name| format!(" on {name}")).unwrap_or_default(), line(first));
        let message = format!("adds a data race{on}: one thread {} at {other}, and another {}", first.operation, second.operation);
        Refusal::new(Rule::Failure, message).at(vec![line(second)])
    })
}

fn listed(runner: &Runner<'_>, mut explored: Explored) -> Result<Vec<Race>, Failure> {
    let mut races = Vec::new();
    add_races(&mut races, runner, &mut explored, &Default::default(), &runner.sources()).map(|()| races)
}

fn line(access: &Access) -> Line {
    let (frame, mut parts) = (&access.stack[0], access.stack[0].location.split(':'));
    Line::new(parts.next().unwrap_or_default(), parts.next().and_then(|line| line.parse().ok()).unwrap_or(0), &*frame.function)
}

/// The source line of an access, without its indentation.
fn text((runner, overlay): Edited<'_, '_>, access: &Access) -> Option<String> {
    let (files, Line { file, line, .. }) = (runner.files(), line(access));
    let whole = overlay.get(files.find(&file)?.to_str()?).cloned().or_else(|| files.read(&file))?;
    Some(whole.lines().nth((line as usize).checked_sub(1)?)?.trim().to_owned())
}
