//! Set-up and clean-up for one `fix`: the test's arguments, profile and fixtures, and a final plain run that writes its files.

use std::ffi::OsString;
use std::path::Path;

use explorer::runner::surroundings::Surroundings;

use super::options::Options;
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::plain_run::{Left, PlainRun};
use crate::base::wording::pasted;
use crate::build::gated::Subject;
use crate::check::STEP_TIMEOUT;
use crate::project::Project;
use crate::suite::with_fixtures;
use crate::{profile, replay};

/// Calls `work`, which repairs the program of these options or judges a patch of it, with the fixtures that its suite gives it.
/// It gets the surroundings for its options. If the program has written files in the sandbox, one plain run outside of it follows.
pub fn as_its_test<T>(options: &Options, observer: Observer<'_>, work: impl FnOnce(Surroundings) -> T) -> Result<T, Failure> {
    let (program, arguments) = (&options.infer.program, options.test_arguments().unwrap_or_default());
    with_fixtures((program, &arguments), options.stop, observer, || {
        let (result, found) = options.surroundings.observe(work);
        let left =
            found.leaves_files.then(|| PlainRun::new(program, &arguments, &options.surroundings).leave_files(STEP_TIMEOUT, options.stop));
        left.and_then(Left::warning).into_iter().for_each(|warning| observer(Event::Warning(&warning)));
        result
    })
}

impl Options {
    /// Their own, or else those of their schedule.
    pub(crate) fn test_arguments(&self) -> Result<Vec<OsString>, Failure> {
        match self.schedule.as_deref().filter(|_| self.arguments.is_empty()) {
            Some(path) => Ok(replay::read(path)?.arguments.iter().map(OsString::from).collect()),
            None => Ok(self.arguments.clone()),
        }
    }

    /// Profiles a test, unless the project that is repaired has a profile or these options name one.
    pub(crate) fn profile_unless_known(
        &self,
        repaired: &Project,
        test: &Subject,
        arguments: &[OsString],
        observer: Observer<'_>,
    ) -> Result<(), Failure> {
        if repaired.is_profiled() || !self.infer.profiles.is_empty() {
            return Ok(());
        }
        if crate::base::starts::recording(arguments).is_some() {
            // Only the gate can run it, and repairs need no passing run.
            return repaired.add_to_profile(&model::observation::Observations::default()).map(drop);
        }
        let (arguments, interrupt) = (arguments.to_vec(), self.interrupt.clone());
        let runs = profile::Options { arguments, interrupt, seed: Some(self.settings.seed), ..profile::Options::new(&test.program) };
        profile::profile_for_repair(&runs, &self.surroundings, self.timeout / 2, observer).map(drop)
    }
}

pub(crate) fn hardened_already(name: &Path, original: &Path) -> Failure {
    Failure::usage(format!("{}: it is hardened already", name.display()), format!("name its original, {}", pasted(original)))
}
