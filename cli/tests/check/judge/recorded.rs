//! The judge's rules on one recorded trace of the program, in place of `fix --try`, which searches the test and all generated clients
//! for each patch. A test that [`both_ways`] lists runs so in CI, and through `fix --try` as a long test.
//!
//! Not here: what only a run of the patched program shows, and functions that the compiler leaves out.

use std::cell::Cell;
use std::ffi::OsString;
use std::fs;

use capture::Unit;
use judge::{Edit, Findings, Judge, Linked, Outcome, Refusal, Rule, Witness};
use model::pass::PassError;
use model::program::Program;

use crate::check::sandbox::{Said, Sandbox, check};

thread_local! {
    /// Whether this test judges by a recorded trace.
    pub(super) static IS_ON: Cell<bool> = const { Cell::new(false) };
}

/// Makes the tests `recorded::NAME` and `whole::NAME` of each function.
macro_rules! both_ways {
    ($($name:ident,)*) => {
        mod recorded {
            $(#[test] fn $name() { crate::check::judge::recorded::IS_ON.set(true); super::$name(); })*
        }
        mod whole {
            $(#[test] fn $name() { super::$name(); })*
        }
    };
}
pub(super) use both_ways;

/// What `fix --try` says of the edited files in the folder `b`, if all its searches pass.
pub(super) fn judged(sandbox: &Sandbox) -> Said {
    let Findings { mut faults, suspicions, unresolved } = findings(sandbox);
    faults.extend(unresolved);
    let said = |weight: &str, refusal: &Refusal| {
        let lines: Vec<String> = refusal.lines.iter().map(ToString::to_string).collect();
        format!("{weight}{}: the patch {}\n  at {}\n", refusal.rule, refusal.message, lines.join("\n  called from "))
    };
    let mut out = format!("my.patch: {}\n", if faults.is_empty() { "verified" } else { "not verified" });
    out.extend(faults.iter().map(|fault| said("", fault)).chain(suspicions.iter().map(|suspicion| said("warning: ", suspicion))));
    // Whether one of these refuses the patch depends on the lines that clients run.
    assert!(
        !faults.is_empty() || suspicions.iter().all(|own| !matches!(own.rule, Rule::Coverage | Rule::Order)),
        "this needs a whole run:\n{out}"
    );
    Said { code: (!faults.is_empty()).into(), out, err: String::new() }
}

fn findings(sandbox: &Sandbox) -> Findings {
    let units = capture::open(&sandbox.path("app")).expect("a captured program").units;
    let files = fs::read_dir(sandbox.path("b")).expect("edited files").map(|file| file.expect("a file").file_name().display().to_string());
    let files: Vec<_> = files.map(|file| (sandbox.read(&file), sandbox.read(format!("b/{file}")), file)).collect();
    let edits: Vec<_> = files.iter().map(|(old, new, file)| Edit { file, old, new }).collect();
    let versions = [outlines(&units, &[]), outlines(&units, &edits)];
    let [before, after] = versions.each_ref().map(|units| Vec::from_iter(units.iter().map(|unit| Linked { unit, is_shared: false })));
    Judge::new([&before, &after], &is_project, &edits, &witness(sandbox, &units)).findings()
}

fn outlines(units: &[Unit], edits: &[Edit<'_>]) -> Vec<outline::Unit> {
    let mut more = Vec::from(["-debug-info-kind=standalone", "-dwarf-version=5"].map(OsString::from));
    more.extend(edits.iter().flat_map(|edit| ["-remap-file".into(), format!("{0};b/{0}", edit.file).into()]));
    let scratch = tempfile::tempdir().expect("a folder");
    let bitcode: Vec<_> =
        units.iter().map(|unit| capture::recompile(unit, &unit.module, &more, scratch.path()).expect("it compiles")).collect();
    let answer = passes::serve(&[outline::ORDER, &postcard::to_vec(&bitcode).expect("an order")].concat()).expect("an answer");
    postcard::from_bytes::<Vec<Result<_, PassError>>>(&answer)
        .expect("outlines")
        .into_iter()
        .map(|unit| unit.expect("an outline"))
        .collect()
}

/// The first schedule stands in for the failing one. In these programs the same accesses conflict in both.
fn witness(sandbox: &Sandbox, units: &[Unit]) -> Witness {
    if !sandbox.path("trace").exists() {
        check(sandbox, "--strategy predict --save-trace trace --max-schedules 2");
    }
    let (stored, mut trace, mut witness) = (fs::read(sandbox.path("trace")).expect("a trace"), Vec::new(), Witness::default());
    let add = |record| {
        trace.push(record);
        Some(())
    };
    model::trace::read(stored.as_chunks().0.iter().copied(), add).expect("a whole trace");
    let modules: Vec<_> = units.iter().map(|unit| passes::extract::extract(&unit.bitcode).expect("a module")).collect();
    witness.add(&Program::link(modules), &is_project, &trace, Outcome::Failed);
    witness
}

fn is_project(file: &str) -> bool {
    !file.is_empty() && !model::site::is_system_header(file)
}
