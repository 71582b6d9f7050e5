//! The proposer on the traces of the unpatched program, in place of a whole run, which also builds, judges and explores each candidate.
//!
//! Not here: cases whose first candidate is refused, or whose patch joins several.

use std::ffi::OsString;
use std::os::unix::fs::symlink;

use report::bugs::Verified;

use crate::check::sandbox::Sandbox;

/// Makes a test of each case. One under `further` is `proposed::NAME` in CI, and `whole::NAME` as a long test.
macro_rules! cases {
    ($check:ident, whole { $($test:ident: $case:expr,)* } further { $($further:ident: $other:expr,)* }) => {
        $(#[test] fn $test() { $check($case, crate::check::patches::repaired); })*
        mod proposed {
            $(#[test] fn $further() { super::$check($other, crate::check::proposed::first_candidate); })*
        }
        mod whole {
            $(#[test] fn $further() { super::$check($other, crate::check::patches::repaired); })*
        }
    };
}
pub(super) use cases;

/// The patch that a whole run writes if it verifies its first candidate, without the words on that verification.
pub(super) fn first_candidate(sandbox: &Sandbox, compile: &str, arguments: &str) -> String {
    // The driver looks for the passes beside this executable. Another test may have made the link.
    let _ = symlink(env!("CARGO_BIN_EXE_atomfix-passes"), std::env::current_exe().expect("a path").with_file_name("atomfix-passes"));
    sandbox.shell(&format!("atomfix {compile} -g -O1 -pthread -o app")).has(0, &[]);
    let arguments: Vec<OsString> = arguments.split_whitespace().map(OsString::from).collect();
    let candidate = driver::patch::first_candidate(&sandbox.path("app"), &arguments, &|_| ()).expect("a search").expect("a candidate");
    let mut patch = Verified::default();
    (patch.title, patch.paragraphs, patch.changes) = (candidate.title, vec![candidate.explanation], candidate.changes);
    format!("{}\n{}", patch.message(), patch.diff(&sandbox.path("").canonicalize().expect("a folder")))
}
