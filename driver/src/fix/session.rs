//! What lies around all the searches of one `fix`: the test's fixtures, and the one real run that leaves its files.

use std::ffi::OsString;

use explorer::target::surroundings::observe;

use super::options::Options;
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::plain_run::{Left, NOT_WRITTEN, PlainRun};
use crate::check::STEP_TIMEOUT;
use crate::replay;
use crate::suite::with_fixtures;

/// Calls `work`, which repairs the program of these options or judges a patch of it, with the fixtures that its suite gives it.
/// If the program has written files in the sandbox, one plain run outside of it follows.
pub fn as_its_test<T>(options: &Options, observer: Observer<'_>, work: impl FnOnce() -> T) -> Result<T, Failure> {
    let given = options.schedule.as_deref().filter(|_| options.arguments.is_empty()).and_then(|path| replay::read(path).ok());
    let arguments = given.map_or_else(|| options.arguments.clone(), |schedule| schedule.arguments.iter().map(OsString::from).collect());
    let program = &options.infer.program;
    with_fixtures((program, &arguments), options.stop, observer, || {
        let (result, found) = observe(work);
        if found.leaves_files && PlainRun::new(program, &arguments).leave_files(STEP_TIMEOUT, options.stop) == Left::Nothing {
            observer(Event::Warning(NOT_WRITTEN));
        }
        result
    })
}
