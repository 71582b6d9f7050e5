//! The first half of a search for patches, for the tests of the proposer. No candidate is compiled, judged or explored.

use std::ffi::OsString;
use std::path::Path;

use explorer::runner::surroundings::Surroundings;
use model::report::Build;
use proposer::Candidate;

use super::proposals::Depth;
use super::stage::{Failures, Opened, first_failure};
use super::stored::Stored;
use crate::base::error::Failure;
use crate::base::event::Observer;
use crate::check::explanation::Explanation;
use crate::fix;
use crate::repair::rounds::Rounds;
use crate::repair::searches::Goal;

/// The edit that a search would try first. `None` if the program does not fail, or no mechanism fits.
pub fn first_candidate(program: &Path, arguments: &[OsString], observer: Observer<'_>) -> Result<Option<Candidate>, Failure> {
    let stored = Stored::new(arguments.to_vec(), fix::Options::TIMEOUT);
    let (opened, rounds) = (Opened::new(program, &stored, observer)?, &Rounds::new(stored.settings(), stored.timeout, observer));
    let surroundings = Surroundings::default();
    let conditions = rounds.conditions(arguments, &surroundings, stored.timeout, || false);
    let (mut verifier, runner) = (opened.verifier(conditions), conditions.runner(opened.subject.clone(), Build::Original)?);
    rounds.measure(&runner)?;
    let version = first_failure(&mut verifier, runner, Failures::Found, Goal::Failures)?;
    let Some(found) = version.explored.found.failures.first() else { return Ok(None) };
    let (_, candidates) = verifier.analyze(&version, &Explanation::of(&version.runner, &version.explored, found), Depth::Patches)?;
    Ok(candidates.into_iter().min_by_key(|candidate| candidate.is_last_resort))
}
