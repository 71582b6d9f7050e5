//! Turns the search of a type into a verdict. Each cause of failure is confirmed by a standalone test.

use std::collections::BTreeSet;
use std::path::Path;

use scenarios::code::protocol;
use scenarios::rules::Rules;
use scenarios::search::causes;

use super::clock::Clock;
use super::compiler::Compiler;
use super::options::Options;
use super::outcome::TestedType;
use super::plain::{self, Writer};
use super::prepare::Prepared;
use super::search::Searched;
use crate::base::error::Failure;
use crate::base::input;
use crate::base::parallel::in_parallel;
use crate::base::wording::counted;
use crate::coverage::Meter;
use crate::suite::Status;

/// So many bugs of one type get a test and a report.
const MOST_BUGS: usize = 8;

/// What all types and scenarios of one command share.
#[derive(Clone, Copy)]
pub(super) struct Context<'a> {
    pub(super) options: &'a Options,
    pub(super) compiler: &'a Compiler,
    pub(super) rules: &'a Rules,
    pub(super) meter: &'a Meter,
    /// Has their folders.
    pub(super) root: &'a Path,
}

/// Once the time is over, only the first cause gets a report.
pub(super) fn conclude(
    context: Context<'_>,
    prepared: &Prepared,
    searched: Searched,
    write: Writer<'_>,
    clock: &Clock,
) -> Result<TestedType, Failure> {
    let Context { options, compiler, root, .. } = context;
    let Searched { scenarios, illegal, schedules, time, findings, passed, left_out, mut notes, idle, is_vacuous, .. } = searched;
    let workload = prepared.folder.join("workload");
    input::write(&workload, &protocol::workload(&prepared.api, &passed))?;
    let workload = (!passed.is_empty()).then(|| [prepared.subject.program.clone(), workload]);
    let (mut bugs, mut unconfirmed) = (Vec::new(), 0);
    let (helpers, findings): (Vec<_>, Vec<_>) = findings.into_iter().partition(|finding| finding.is_of_helper(&prepared.api));
    let causes = causes(&prepared.api, &findings);
    let helpers: BTreeSet<_> = helpers.iter().map(|finding| prepared.api[finding.suspect].short_name()).collect();
    notes.extend((!helpers.is_empty()).then(|| {
        let names = Vec::from_iter(helpers).join(", ");
        format!("assumed internal (called by the library, and not synchronized with its threads): {names}")
    }));
    notes.extend((illegal > scenarios && scenarios > 0).then(|| format!("{illegal} more scenarios fail or block without concurrency")));
    notes.extend((!idle.is_empty()).then(|| {
        format!(
            "these functions never reached a lock or an atomic operation, so they may need another set-up or other arguments: {}",
            Vec::from_iter(idle).join(", ")
        )
    }));
    for batch in Vec::from_iter((1..).zip(&causes).take(MOST_BUGS)).chunks(options.suite.jobs.max(1)) {
        let tests =
            in_parallel(batch, batch.len(), |(number, cause)| plain::build(compiler, prepared, (*number, &cause.finding), write, root));
        for ((_, cause), test) in batch.iter().zip(tests) {
            match test.and_then(|test| plain::confirm(options, prepared, cause, test)) {
                Ok(bug) => bugs.push(bug),
                Err(failure) => {
                    notes.push(failure.what);
                    unconfirmed += 1;
                }
            }
        }
        if clock.is_over() {
            break;
        }
    }
    let further = Vec::from_iter(causes[bugs.len() + unconfirmed..].iter().map(|cause| prepared.api[cause.finding.suspect].short_name()));
    notes.extend((!further.is_empty()).then(|| {
        format!("these functions also fail, but the time or the limit of {MOST_BUGS} reports was reached: {}", further.join(", "))
    }));
    let mut left_out = [prepared.left_out.clone(), left_out].concat();
    left_out.sort_by(|one, other| one.name.cmp(&other.name));
    left_out.dedup_by(|one, other| one.name == other.name);
    let explored = format!("{}, {}", counted(scenarios, "scenario"), counted(schedules, "schedule"));
    let (status, summary) = match () {
        () if !bugs.is_empty() => (Status::Failed, format!("{} in {explored}", counted(bugs.len(), "bug"))),
        () if unconfirmed > 0 => (Status::Inconclusive, format!("a failure in {explored} is not confirmed")),
        () if scenarios > 0 && is_vacuous => {
            (Status::Inconclusive, format!("no mutating call used a lock or an atomic operation in {explored}"))
        }
        () if scenarios > 0 => (Status::Passed, explored),
        () if illegal > 0 => (Status::Inconclusive, "every scenario fails or blocks without concurrency".to_owned()),
        () => (Status::Inconclusive, "no scenario was explored".to_owned()),
    };
    let (name, drafts) = (prepared.api.title().to_owned(), Vec::new());
    Ok(TestedType { name, status, summary, time, scenarios, schedules, left_out, notes, bugs, workload, drafts })
}
