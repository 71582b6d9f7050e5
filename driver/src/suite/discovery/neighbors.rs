//! The other tests of the suite that a test program belongs to.

use std::ffi::OsString;
use std::path::Path;

use super::case::Case;
use super::frameworks::Framework;
use super::systems::{commands, is_build};
use crate::suite::options::Options;

fn list(target: &Path, stop: fn() -> bool) -> Vec<Case> {
    commands(&Options { stop, ..Options::new(target) }, &|_| ()).unwrap_or_default()
}

/// The commands of the outermost build directory that a program lies in, if one of them runs it. A suite that cannot be listed has none.
pub(crate) fn suite_of(program: &Path, stop: fn() -> bool) -> Vec<Case> {
    let Ok(program) = program.canonicalize() else { return Vec::new() };
    let build = program.ancestors().skip(1).filter(|folder| is_build(folder)).last();
    let is_own = |case: &Case| case.program.canonicalize().is_ok_and(|other| other == program);
    build.map(|build| list(build, stop)).filter(|cases| cases.iter().any(is_own)).unwrap_or_default()
}

/// The other cases of a program that was run with some `arguments`, and then the other `commands` of its suite.
pub(crate) fn neighbors(program: &Path, arguments: &[OsString], mut commands: Vec<Case>, stop: fn() -> bool) -> Vec<Case> {
    let Ok(program) = program.canonicalize() else { return Vec::new() };
    let is_own = |case: &Case| case.program.canonicalize().is_ok_and(|other| other == program);
    // Without a suite, nothing says that the program may run with other arguments, unless a framework does.
    if commands.is_empty() && !arguments.is_empty() && Framework::of(&program).is_some() {
        commands = list(&program, stop);
    }
    commands.retain(|case| case.excluded.is_none());
    commands.sort_by_key(|case| !is_own(case));
    let framework = Framework::of(&program);
    let split = |command: Case| match framework.filter(|_| is_own(&command)) {
        Some(framework) => framework.split(command, stop),
        None => vec![command],
    };
    commands.into_iter().flat_map(split).filter(|case| !is_own(case) || case.arguments != arguments).collect()
}
