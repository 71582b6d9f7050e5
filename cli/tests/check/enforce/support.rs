//! Builds `app`, and from it `safe` with monitors.

use std::fs;
use std::path::Path;

use crate::check::sandbox::{Said, Sandbox};

pub(super) const CLEAN: &str = "safe: no failure found (complete search)";

/// A file of `docs/examples`.
pub(super) fn example(name: &str) -> String {
    fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs/examples").join(name)).expect("an example")
}

pub(super) fn program(name: &str, source: &str) -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.compile(name, source, &[]);
    sandbox
}

pub(super) fn enforce(sandbox: &Sandbox, property: &str, flags: &[&str]) -> Said {
    sandbox.write("p.prop", property);
    sandbox.atomfix(&[&["enforce", "./app", "--property", "p.prop", "-o", "safe"], flags].concat())
}

/// Runs `safe` often enough to meet several schedules.
#[track_caller]
pub(super) fn passes_on_real_threads(sandbox: &Sandbox) {
    assert_eq!(sandbox.shell("for run in $(seq 30); do ./safe; done").has(0, &[]).err, "");
}
