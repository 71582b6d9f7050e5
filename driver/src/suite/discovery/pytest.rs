//! Lists the tests of a pytest command that loads a library. Our plugin selects one by an environment variable, so the command's options
//! need no change.

use std::path::Path;
use std::process::{Command, Stdio};

use super::case::{Case, LISTING};
use crate::base::child;

/// `build/support/atomfix_pytest.py` reads it.
const ONLY: &str = "ATOMFIX_PYTEST_ONLY";

/// One case for each test; the command itself if it is not pytest, has one test, or does not list them.
pub(in crate::suite) fn split(command: Case, stop: fn() -> bool) -> Vec<Case> {
    let Some(names) = list(&command, stop).filter(|names| names.len() > 1) else { return vec![command] };
    let case = |name: String| {
        let mut case = Case { name: format!("{} {name}", command.name), ..command.clone() };
        case.set(ONLY, name);
        case
    };
    names.into_iter().map(case).collect()
}

fn list(command: &Case, stop: fn() -> bool) -> Option<Vec<String>> {
    let (host, arguments) = command.arguments.split_first()?;
    if !Path::new(host).ends_with("pytest") && !arguments.windows(2).any(|two| two == ["-m", "pytest"]) {
        return None;
    }
    let mut listing = Command::new(host);
    listing.args(arguments).args(["--collect-only", "--verbosity=-1"]).stdin(Stdio::null());
    let ran = child::run_in(&command.surroundings, &mut listing, LISTING, stop).ok()?;
    let names = ran.output.lines().skip_while(|line| !line.contains("::")).take_while(|line| !line.is_empty());
    ran.status?.success().then(|| names.map(str::to_owned).collect())
}
