//! Every rule of instrumentation and injection, and what must not change, pinned by FileCheck on small files.
//!
//! A file of `tests/passes/rules` names its runs in comments (`//` or `;`):
//!
//! - `COMPILE: FLAGS`: compiler flags (once, optional);
//! - `RUN: WHAT PREFIX`: `extract`, `record`, `inline`, `gate`, `plan`, `plan+gate`, `plan+record`, `plan+O2`, and the prefix of its checks;
//!   `harden`, `harden+gate` and `harden+O2` apply a plan of schema 3, with `PRECAUTION: lock0` and `ATOMIC: lock0 FUNCTION HEAD TAIL`;
//!   `unit+gate` is what `check` makes of a unit;
//! - `PLAN: lock0 FUNCTION PLACE: ACTION`, in the plan's own words;
//! - `LOCK: lock0 object`, `mutex` or `resumes`, and `ACCESS: lock0 FUNCTION NODE read` or `write`;
//! - `ENDINGS: NAME ..`: functions that never come back, as calls name them.
//!
//! An `extract` run checks the listing of the model, any other the textual IR.

use std::path::Path;

use model::pass::{Answer, Order, Work};
use passes::{Hooks, Transform, extract::extract, transform};

use crate::passes::directives::{directives, hardening, plan};
use crate::passes::support;

#[test]
fn every_file_has_the_code_that_it_says() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/passes/rules");
    let mut files: Vec<String> = std::fs::read_dir(&folder)
        .expect("the folder of tests")
        .map(|entry| entry.expect("an entry").file_name().into_string().expect("a name in UTF-8"))
        .collect();
    files.sort();
    let mut failures = Vec::new();
    let mut runs = 0;
    for file in files {
        let text = std::fs::read_to_string(folder.join(&file)).expect("readable");
        let flags: Vec<&str> = directives(&text, "COMPILE:").flat_map(str::split_whitespace).collect();
        let bitcode = support::bitcode(&folder, &file, &flags);
        for run in directives(&text, "RUN:") {
            let (what, prefix) = run.split_once(' ').expect("RUN: WHAT PREFIX");
            if let Err(why) = check(&folder, &file, &text, &bitcode, what, prefix) {
                failures.push(format!("{file}: {run}\n{why}"));
            }
            runs += 1;
        }
    }
    assert!(runs > 20, "only {runs} runs were found");
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

fn check(folder: &Path, file: &str, text: &str, bitcode: &[u8], what: &str, prefix: &str) -> Result<(), String> {
    let output = if what == "extract" {
        extract(bitcode).map_err(|error| error.to_string())?.to_string().into_bytes()
    } else if what == "unit+gate" {
        support::run("llvm-dis-22", &["-", "-o", "-"], folder, &gated_unit(bitcode))
    } else {
        let plan =
            if what.starts_with("harden") { Some(hardening(text, bitcode)) } else { what.starts_with("plan").then(|| plan(text, bitcode)) };
        let hooks = match what {
            "record" | "plan+record" => Some(Hooks::Record),
            "inline" => Some(Hooks::RecordInline),
            "gate" | "plan+gate" | "harden+gate" => Some(Hooks::Gate),
            "plan" | "plan+O2" | "harden" | "harden+O2" => None,
            other => panic!("RUN: {other}?"),
        };
        let transform = || transform(bitcode, &Transform { plan: plan.as_ref(), hooks, own: &std::collections::BTreeSet::new() });
        let done = transform().map_err(|error| error.to_string())?;
        // The order of a hash table must not show, not even in debug information.
        if (0..7).any(|_| !transform().is_ok_and(|again| again.bitcode == done.bitcode)) {
            return Err("another run gives other bitcode".to_owned());
        }
        let bitcode = if what.ends_with("+O2") { support::run("opt-22", &["-O2"], folder, &done.bitcode) } else { done.bitcode };
        support::run("llvm-dis-22", &["-", "-o", "-"], folder, &bitcode)
    };
    let result = support::try_run("FileCheck-22", &[file, "--check-prefix", prefix, "--dump-input-context=12"], folder, &output);
    if result.status.success() { Ok(()) } else { Err(String::from_utf8_lossy(&result.stderr).into_owned()) }
}

fn gated_unit(bitcode: &[u8]) -> Vec<u8> {
    let order = Order { work: Work::Transform { plan: None, hooks: Some(Hooks::Gate) }, units: vec![serde_bytes::Bytes::new(bitcode)] };
    let answer = passes::serve(&postcard::to_vec(&(order, None::<()>)).expect("an order")).expect("an answer");
    let Ok(Answer::Transformed(mut units, _)) = postcard::from_bytes(&answer) else { panic!("no transformed units") };
    units.remove(0).expect("the unit").bitcode
}
