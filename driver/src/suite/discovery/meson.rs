//! The tests of a Meson build, from its introspection file. That does not say which are expected to fail.

use std::collections::BTreeMap;
use std::path::Path;

use serde::Deserialize;

use super::case::Case;
use crate::base::error::Failure;
use crate::base::input;

/// Where the file is in a build directory.
pub(super) const LISTING: &str = "meson-info/intro-tests.json";

#[derive(Deserialize)]
struct Test {
    name: String,
    cmd: Vec<String>,
    env: BTreeMap<String, String>,
    workdir: Option<String>,
    is_parallel: bool,
}

pub(super) fn commands(folder: &Path) -> Result<Vec<Case>, Failure> {
    let path = folder.join(LISTING);
    let tests: Vec<Test> = input::read(&path)
        .and_then(|bytes| Ok(serde_json::from_slice(&bytes)?))
        .map_err(|error| Failure::usage(format!("{}: {error}", path.display()), "write it anew with `meson setup --reconfigure`"))?;
    let case = |test: Test| {
        let mut case = Case { is_serial: !test.is_parallel, ..Case::new(test.name, folder, test.cmd) };
        case.surroundings.folder = Some(test.workdir.map_or_else(|| folder.to_owned(), |own| folder.join(own)));
        case.surroundings.variables = test.env.into_iter().map(|(name, value)| (name.into(), value.into())).collect();
        case
    };
    Ok(tests.into_iter().map(case).collect())
}
