//! The other tests of the suite that a test program belongs to.

use std::ffi::OsString;
use std::path::Path;

use super::case::Case;
use super::frameworks::Framework;
use super::systems::{commands, is_build};
use crate::suite::options::Options;

/// The other cases of a program that was run with some `arguments`, and then the other tests of the outermost build directory that
/// runs it. A suite that cannot be listed has none.
pub(crate) fn neighbors(program: &Path, arguments: &[OsString], stop: fn() -> bool) -> Vec<Case> {
    let Ok(program) = program.canonicalize() else { return Vec::new() };
    let is_own = |case: &Case| case.program.canonicalize().is_ok_and(|other| other == program);
    let list = |target: &Path| commands(&Options { stop, ..Options::new(target) }).unwrap_or_default();
    let build = program.ancestors().skip(1).filter(|folder| is_build(folder)).last();
    let suite = build.map(list).filter(|cases| cases.iter().any(is_own));
    // Without a suite, nothing says that the program may run with other arguments, unless a framework does.
    let mut commands =
        suite.unwrap_or_else(|| if arguments.is_empty() || Framework::of(&program).is_none() { Vec::new() } else { list(&program) });
    commands.retain(|case| case.excluded.is_none());
    commands.sort_by_key(|case| !is_own(case));
    let framework = Framework::of(&program);
    let split = |command: Case| match framework.filter(|_| is_own(&command)) {
        Some(framework) => framework.split(command, stop),
        None => vec![command],
    };
    commands.into_iter().flat_map(split).filter(|case| !is_own(case) || case.arguments != arguments).collect()
}
