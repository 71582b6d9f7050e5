//! The tests of a Meson build, from its introspection file. Only Meson's own test data says which are expected to fail.

use std::collections::BTreeMap;
use std::path::Path;

use explorer::expectations::ENV_TAP;
use serde::Deserialize;

use super::case::{Case, ask};
use crate::base::error::Failure;
use crate::base::input;

/// Where the file is in a build directory.
pub(super) const LISTING: &str = "meson-info/intro-tests.json";

/// Prints the names of those tests, one a line. Meson has renamed the attribute.
const EXPECTED_TO_FAIL: &str = "import pickle\nfor test in pickle.load(open('meson-private/meson_test_setup.dat', 'rb')):\n \
                                if getattr(test, 'should_fail', False) or getattr(test, 'expected_fail', False): print(test.name)";

#[derive(Deserialize)]
struct Test {
    name: String,
    cmd: Vec<String>,
    env: BTreeMap<String, String>,
    workdir: Option<String>,
    is_parallel: bool,
    timeout: Option<f64>,
    protocol: Option<String>,
}

pub(super) fn commands(folder: &Path, stop: fn() -> bool) -> Result<Vec<Case>, Failure> {
    let path = folder.join(LISTING);
    let tests: Vec<Test> = input::read(&path)
        .and_then(|bytes| Ok(serde_json::from_slice(&bytes)?))
        .map_err(|error| Failure::usage(format!("{}: {error}", path.display()), "write it anew with `meson setup --reconfigure`"))?;
    // Without Meson such a test is explored like the others, and fails as it would in a plain run.
    let failing = ask("meson", &["runpython", "-c", EXPECTED_TO_FAIL], folder, stop).unwrap_or_default();
    let case = |test: Test| {
        let mut case = Case { is_serial: !test.is_parallel, ..Case::new(test.name, folder, test.cmd) };
        case.surroundings.folder = Some(test.workdir.map_or_else(|| folder.to_owned(), |own| folder.join(own)));
        case.surroundings.variables = test.env.into_iter().map(|(name, value)| (name.into(), value.into())).collect();
        case.limit_time(test.timeout.unwrap_or_default());
        if test.protocol.as_deref() == Some("tap") {
            case.set(ENV_TAP, "1");
        }
        if case.program.starts_with(std::path::absolute(folder).unwrap_or_default()) && !case.program.exists() {
            case.excluded = Some("its program is not built");
        }
        if failing.lines().any(|name| name == case.name) {
            case.excluded = Some("it is expected to fail");
        }
        case
    };
    Ok(tests.into_iter().map(case).collect())
}
