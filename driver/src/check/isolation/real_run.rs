//! The one run of `check` that changes the user's files.

use crate::base::event::{Event, Observer};
use crate::base::plain_run::{Left, NOT_WRITTEN, ONLY_OUTSIDE, PlainRun};
use crate::check::options::Options;
use crate::check::plain;
use crate::check::summary::CheckedBuild;

/// Runs the named program for real, since it writes files.
pub(in crate::check) fn leave_files(options: &Options, named: &mut CheckedBuild, observer: Observer<'_>) {
    let always_fails = plain::never_passes(&named.explored);
    if options.job.is_some() {
        return;
    }
    match PlainRun::new(&options.program, &options.arguments).leave_files(options.step_timeout, options.stop) {
        Left::Nothing => observer(Event::Warning(NOT_WRITTEN)),
        Left::PassesOnlyOutside if always_fails => named.result.notes.insert(0, ONLY_OUTSIDE.to_owned()),
        _ => {}
    }
}
