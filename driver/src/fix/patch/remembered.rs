//! Patches a program or a library under the tests that earlier commands have run.

mod library;

use report::bugs::Diagnosed;

use super::stage::{Failures, Options, open, write, write_bugs};
use super::stored::{Stored, failing_arguments, known};
use crate::base::error::Failure;
use crate::base::event::Observer;
use crate::base::wording::pasted;
use crate::build::gated::Subject;
use crate::fix;

/// Writes a verified source patch for each bug of a program. The arguments and the timeout are those of the last `fix`; without one, the
/// arguments are those of the last failure that `check` found, or else those of the profile.
///
/// A library is patched under the tests whose failures led to its repairs. If nothing is known to run, no file is written.
pub fn patch(options: &Options, observer: Observer<'_>) -> Result<Diagnosed, Failure> {
    let named = open(options, observer)?;
    if Stored::read(&named).is_some_and(|stored| stored.is_of_load) {
        return write_bugs(options, known(&named), observer);
    }
    if is_without_host(&named) {
        return write_bugs(options, library::search(options, &named, observer)?, observer);
    }
    if !knows_arguments(&named) {
        return Err(Failure::usage(
            format!("{}: no patch was written, since the arguments to verify one with are not known", options.program.display()),
            format!("run `atomfix fix {} --patch FILE -- ARGS`", pasted(&options.program)),
        ));
    }
    let profiled = || Stored::new(named.project.profiled_arguments().unwrap_or_default(), fix::Options::TIMEOUT);
    let mut stored = Stored::read(&named).unwrap_or_else(profiled);
    if stored.bugs.is_empty() {
        stored.arguments = failing_arguments(&named).unwrap_or(stored.arguments);
    }
    write(options, &named, options.settings.into_iter().fold(stored, Stored::searching), Failures::NotFound, observer)
}

/// Whether it is a library that no `fix` has run in a prebuilt host.
fn is_without_host(subject: &Subject) -> bool {
    subject.own().is_library() && Stored::read(subject).is_none_or(|stored| stored.arguments.is_empty())
}

/// A profile whose arguments are unknown suggests that the program needs some.
fn knows_arguments(subject: &Subject) -> bool {
    let project = &subject.project;
    !project.is_profiled()
        || project.profiled_arguments().is_some()
        || Stored::read(subject).is_some()
        || failing_arguments(subject).is_some()
}
