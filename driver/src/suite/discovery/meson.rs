//! Reads the tests of a Meson build from its introspection file. That file lacks the default test setup and the expected failures, so those
//! are read from Meson's private data.

use std::collections::BTreeMap;
use std::path::Path;

use explorer::expectations::ENV_TAP;
use serde::Deserialize;

use super::case::{Case, ask};
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::input;

/// Where the file is in a build directory.
pub(super) const LISTING: &str = "meson-info/intro-tests.json";

/// Prints a [`Private`]. Meson has renamed `should_fail`.
const PRIVATE: &str = "import json, os, pickle
from mesonbuild import build
data = build.load('.')
setup = data.test_setups.get(data.test_setup_default_name)
tests = pickle.load(open('meson-private/meson_test_setup.dat', 'rb'))
print(json.dumps(dict(
    failing=[test.name for test in tests if getattr(test, 'should_fail', False) or getattr(test, 'expected_fail', False)],
    env=dict(setup.env.get_env(dict(os.environ)).items() - os.environ.items()) if setup else {},
    exclude_suites=getattr(setup, 'exclude_suites', []),
    timeout_multiplier=getattr(setup, 'timeout_multiplier', None))))";

const NO_PRIVATE: &str = "Meson's own data cannot be read, so `should_fail` and the default test setup are ignored\n  \
                          help: put the `meson` that configured this folder on PATH";

#[derive(Default, Deserialize)]
struct Private {
    failing: Vec<String>,
    env: BTreeMap<String, String>,
    exclude_suites: Vec<String>,
    timeout_multiplier: Option<f64>,
}

#[derive(Deserialize)]
struct Test {
    name: String,
    #[serde(default)]
    suite: Vec<String>,
    cmd: Vec<String>,
    env: BTreeMap<String, String>,
    workdir: Option<String>,
    is_parallel: bool,
    timeout: Option<f64>,
    protocol: Option<String>,
}

pub(super) fn commands(folder: &Path, stop: fn() -> bool, observer: Observer<'_>) -> Result<Vec<Case>, Failure> {
    let path = folder.join(LISTING);
    let tests: Vec<Test> = input::read(&path)
        .and_then(|bytes| Ok(serde_json::from_slice(&bytes)?))
        .map_err(|error| Failure::usage(format!("{}: {error}", path.display()), "write it anew with `meson setup --reconfigure`"))?;

    let printed = ask("meson", &["runpython", "-c", PRIVATE], folder, stop).unwrap_or_default();
    let private: Private = printed.lines().find_map(|line| serde_json::from_str(line).ok()).unwrap_or_else(|| {
        observer(Event::Warning(&format!("{}: {NO_PRIVATE}", folder.display())));
        Private::default()
    });
    let case = |test: Test| {
        let mut case = Case { is_serial: !test.is_parallel, ..Case::new(test.name, folder, test.cmd) };
        case.surroundings.folder = Some(test.workdir.map_or_else(|| folder.to_owned(), |own| folder.join(own)));
        case.surroundings.variables =
            BTreeMap::from_iter(private.env.iter().chain(&test.env)).into_iter().map(|(name, value)| (name.into(), value.into())).collect();
        case.limit_time(test.timeout.unwrap_or_default() * private.timeout_multiplier.unwrap_or(1.0));
        if test.protocol.as_deref() == Some("tap") {
            case.set(ENV_TAP, "1");
        }
        if case.program.starts_with(std::path::absolute(folder).unwrap_or_default()) && !case.program.exists() {
            case.excluded = Some("its program is not built");
        }
        if private.exclude_suites.iter().any(|wanted| test.suite.iter().any(|suite| names_suite(wanted, suite))) {
            case.excluded = Some("the default test setup excludes its suite");
        }
        if private.failing.contains(&case.name) {
            case.excluded = Some("it is expected to fail");
        }
        case
    };
    Ok(tests.into_iter().map(case).collect())
}

/// A test's suite is `PROJECT:SUITE`. Either part names it, and so does `:SUITE`.
fn names_suite(wanted: &str, suite: &str) -> bool {
    wanted == suite || suite.split(':').any(|part| part == wanted) || (wanted.starts_with(':') && suite.ends_with(wanted))
}
