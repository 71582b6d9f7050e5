//! Tells which build system a folder belongs to, and asks it for its tests.

use std::path::Path;

use super::case::Case;
use super::{automake, ctest, meson};
use crate::base::error::Failure;
use crate::base::event::Observer;
use crate::suite::options::Options;

const CTEST: &str = "CTestTestfile.cmake";

/// Whether a folder is a build directory with tests.
pub(super) fn is_build(folder: &Path) -> bool {
    folder.join(CTEST).is_file() || folder.join(meson::LISTING).is_file() || automake::is_build(folder)
}

/// Whether a program lies in a build directory of CTest, the only system with fixtures.
pub(crate) fn may_have_fixtures(program: &Path) -> bool {
    program.canonicalize().is_ok_and(|program| program.ancestors().any(|folder| folder.join(CTEST).is_file()))
}

/// The commands of a suite; of a program, that program alone.
pub(crate) fn commands(options: &Options, observer: Observer<'_>) -> Result<Vec<Case>, Failure> {
    let name = options.target.display();
    let target = std::path::absolute(&options.target)
        .and_then(|target| target.metadata().map(|_| target))
        .map_err(|error| Failure::usage(format!("{name}: {error}"), "name a build directory or a test program"))?;
    let mut cases = if !target.is_dir() {
        let name = target.file_name().unwrap_or_default().to_string_lossy().into_owned();
        vec![Case { program: target, excluded: None, ..Case::new(name, &std::env::current_dir().unwrap_or_default(), Vec::new()) }]
    } else if target.join(CTEST).is_file() {
        ctest::commands(&target, options.stop)?
    } else if target.join(meson::LISTING).is_file() {
        meson::commands(&target, options.stop, observer)?
    } else if automake::is_build(&target) {
        automake::commands(&target, options.stop)?
    } else {
        let what = format!("{name}: not a build directory with tests of CTest, Meson or Automake");
        return Err(Failure::usage(what, "configure the project with its tests enabled, or name one test program"));
    };
    cases.iter_mut().for_each(|case| case.arguments.extend_from_slice(&options.arguments));
    Ok(cases)
}
