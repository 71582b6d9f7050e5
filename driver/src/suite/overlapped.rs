//! Runs `test --overlap`, which makes pairs of a test's calls concurrently. Each test gets one extra result for this, and each failing
//! overlap (a *witness*) is reported as a separate result.

use std::time::Duration;

use inference::overlap::code::Callers;
use model::overlap::Request;

use super::discovery::Case;
use super::grounds;
use super::known::{Entry, Known};
use super::options::Options;
use super::outcome::{Outcome, Status};
use super::program::Program;
use crate::base::error::Failure;
use crate::build::gated::Subject;
use crate::build::sources::Sources;
use crate::check::explanation::explain::Depth;
use crate::check::{conclusion, stage};
use crate::overlap::code::LastCode;
use crate::overlap::stage::{Findings, Session};
use crate::overlap::surveyed::{Test, share};
use crate::overlap::trial::{Bench, Shown, Unknown};
use crate::overlap::{Contract, Witness};
use crate::project::environment;
use crate::project::progress::TestProgress;

/// Overlaps the calls of these tests for this time, not counting their builds.
pub(super) fn explore(options: &Options, known: &Known, tests: &[(&Case, &Program)], mut left: Duration, record: &mut dyn FnMut(Outcome)) {
    let mut session = Session::new(Callers::Any, Unknown::Run, options.seed, options.stop);
    let mut last = LastCode::default();
    let mut record = |outcome: Outcome| record(Outcome { is_overlap: true, ..outcome });
    for (done, &(case, program)) in tests.iter().enumerate().take_while(|_| !(options.stop)()) {
        let whole = &Case { name: format!("{} (overlapped)", case.name), ..case.clone() };
        if left.is_zero() {
            record(Outcome::new(whole, Status::Inconclusive, "the time ran out; raise --timeout"));
            continue;
        }
        let (mut surroundings, jobs) = (case.surroundings.clone(), if case.is_serial { 1 } else { options.jobs });
        surroundings.sites.clone_from(&program.sites);
        let test = Test { subject: Subject::clone(&program.subject), arguments: case.arguments.clone(), surroundings, jobs };
        session.progress = TestProgress::default();
        let time = share(left, tests.len() - done);
        let (sources, mut witnesses) = (Sources::sharing(&program.subject, &program.last_read), 0);
        let conclude = &mut |findings: &Findings<'_>| {
            for (witness, shown) in &findings.found {
                record(unless_known(options, known, &case.name, described(case, findings, (witness, shown), &sources)?));
                witnesses += 1;
            }
            Ok(())
        };
        let explored = last.of(&program.subject).and_then(|code| session.explore((&test, &Vec::new), code, time, conclude));
        let outcome = explored.map(|(counts, time)| {
            left = left.saturating_sub(time);
            let name = if witnesses == 0 { whole.name.clone() } else { format!("{} (other pairs)", case.name) };
            Outcome { name, time, ..Outcome::new(whole, grounds::of_overlaps(&counts), &counts.words()) }
        });
        record(outcome.unwrap_or_else(|failure| Outcome::new(whole, Status::Inconclusive, &failure.what)));
    }
}

/// Stores the schedule of a witness, and finds its source positions.
fn described(
    case: &Case,
    findings: &Findings<'_>,
    (witness, shown): (&Witness, &Shown),
    sources: &Sources<'_>,
) -> Result<Outcome, Failure> {
    let (folder, request) = (findings.folder(shown)?, Request::Pair(shown.question.pair.clone()));
    Bench { end: None, ..findings.bench.clone() }.run(&request, |runner| {
        let concluded = conclusion::conclude_in(&folder, runner, "overlap".to_owned(), &shown.explored, sources);
        concluded.stored?;
        environment::store(&folder, &case.surroundings)?;
        let (checked, stacks) = stage::diagnosed(runner, concluded.result, shown.explored.clone(), sources, Depth::Stacks, None);
        let status = if witness.contract == Contract::Unknown { Status::Inconclusive } else { Status::Failed };
        let failure = format!("{} at {}", checked.result.failures[0].kind, checked.diagnoses[0].location);
        let summary = format!("{failure}; {}", witness.advice());
        let case = Case { name: format!("{}: {}", case.name, witness.title()), arguments: runner.arguments.to_vec(), ..case.clone() };
        Ok(Outcome { checked: Some(checked), stacks, ..Outcome::new(&case, status, &summary) })
    })
}

/// An entry names the test alone, since the lines of its calls move.
fn unless_known(options: &Options, known: &Known, test: &str, outcome: Outcome) -> Outcome {
    let Some(checked) = outcome.checked.as_ref().filter(|_| outcome.status == Status::Failed && options.known_failures.is_some()) else {
        return outcome;
    };
    let entry = Entry::of(&format!("{test} (overlapped)"), checked.result.failures[0].kind, &checked.diagnoses[0].location, &checked.files);
    let status = if options.records_failures || known.covers(&entry) { Status::Known } else { Status::Failed };
    Outcome { status, entries: vec![entry], ..outcome }
}
