//! The one run of `check` that changes the user's files.

use explorer::runner::surroundings::Surroundings;

use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::plain_run::{Left, ONLY_OUTSIDE, PlainRun};
use crate::check::options::Options;
use crate::check::plain;
use crate::check::summary::CheckedBuild;

/// Runs the named program for real, since it writes files. It is an error if that shows the sandbox to be the cause of all failures.
pub(in crate::check) fn leave_files(options: &Options, named: &mut CheckedBuild, observer: Observer<'_>) -> Result<(), Failure> {
    let always_fails = plain::never_passes(&named.explored);
    if options.job.is_some() {
        return Ok(());
    }
    match PlainRun::new(&options.program, &options.arguments, &Surroundings::default()).leave_files(options.step_timeout, options.stop) {
        // A search that has ended at its first failure does not show that all schedules fail.
        Left::PassesOnlyOutside if always_fails && named.explored.is_exhaustive() => {
            let what = format!("{}: {ONLY_OUTSIDE}", options.program.display());
            return Err(Failure::usage(what, "with --no-sandbox, let it work on copies of valuable files"));
        }
        Left::PassesOnlyOutside if always_fails => named.result.notes.insert(0, ONLY_OUTSIDE.to_owned()),
        Left::FailsOnlyOutside if !named.result.failures.is_empty() => {}
        left => left.warning().into_iter().for_each(|warning| observer(Event::Warning(&warning))),
    }
    Ok(())
}
