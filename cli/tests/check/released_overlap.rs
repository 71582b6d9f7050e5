//! What a3378e9c stored for the library in `golden/overlapped`: witnesses, their schedules, and a plan. Never regenerate these files.
//!
//! Both the witnesses and the plan ask for a copy for each thread of two variables. That is right for the scratch array of `commonest`, and
//! wrong for the table that `decode` builds once.

use model::plan::{Class, Mechanism};
use model::report::Report;

use crate::check::released::GOLDEN;
use crate::check::released_repairs::{golden, plan_for, plan_in};
use crate::check::sandbox::Sandbox;

const HARDENED: &str = "dist/libpart.so";

fn library() -> Sandbox {
    let sandbox = Sandbox::new();
    let script = format!(
        "cp '{GOLDEN}'/overlapped/* .; mkdir build dist
         atomfix cc -O1 -g -pthread -fPIC -shared part.c -o build/libpart.so
         atomfix cc -O1 -g -pthread client.c -o client -Lbuild -lpart"
    );
    sandbox.shell(&script).has(0, &[]);
    sandbox
}

fn with_test() -> Sandbox {
    let sandbox = library();
    sandbox.shell("atomfix cc -O1 -g -pthread test.c -o build/test -Lbuild -lpart -Wl,-rpath,$PWD/build").has(0, &[]);
    sandbox
}

fn with_witnesses() -> Sandbox {
    let sandbox = library();
    let script = format!(
        "mkdir build/build-tree.atomfix; cd build/build-tree.atomfix
         cp '{GOLDEN}/a3378e9c/overlapped.profile' profile; cp '{GOLDEN}/a3378e9c/witnesses.toml' ."
    );
    sandbox.shell(&script).has(0, &[]);
    sandbox
}

fn hardened_by_witnesses() -> Sandbox {
    let sandbox = with_witnesses();
    sandbox.shell(&format!("atomfix harden build/libpart.so -o {HARDENED}")).has(0, &[]);
    sandbox
}

fn hardened_by_plan() -> Sandbox {
    let sandbox = library();
    sandbox.write("old.toml", plan_for(&sandbox, "build/libpart.so", "a3378e9c/overlapped.plan.toml"));
    sandbox.shell(&format!("atomfix harden build/libpart.so -o {HARDENED} --plan old.toml")).has(0, &[]);
    sandbox
}

/// Two calls of the function fail in some schedule of the original, and in none of the hardened build.
#[track_caller]
fn is_repaired(sandbox: &Sandbox, libraries: &str, program: &str, function: &str) {
    let check = format!("LD_LIBRARY_PATH={libraries} atomfix check {program} --strategy dpor --json out.json -- {function} 1");
    sandbox.shell(&check).has(0, &[]);
    let results = serde_json::from_str::<Report>(&sandbox.read("out.json")).expect("a report").results;
    assert!(matches!(&results[..], [old, new] if !old.failures.is_empty() && new.failures.is_empty() && new.complete), "{results:?}");
}

fn has_every_repair(sandbox: &Sandbox) {
    for function in ["commonest", "ticket", "deposit", "visit", "cursor_next"] {
        is_repaired(sandbox, "dist", "./client", function);
    }
    // The search takes copies for a lock, so only a plain run tries them.
    sandbox.shell("LD_LIBRARY_PATH=dist ./client commonest 200000").has(0, &[]);
    let plan = plan_in(sandbox, HARDENED);
    let lock = |variable| plan.locks.iter().find(|lock| lock.variable.contains(variable)).expect("a lock").id;
    assert_eq!(plan.locks[lock("commonest.counts").index()].copies(), ["commonest.counts@part.c"]);
    assert_eq!(plan.mechanism(lock("ticket.last")), Mechanism::Atomic);
    assert_eq!(plan.class(lock("look_up.table")), Class::Precaution);
}

fn decodes(sandbox: &Sandbox) {
    sandbox.shell("LD_LIBRARY_PATH=dist ./client decode 200000").has(0, &[]);
}

#[test]
fn stored_witnesses_are_repaired() {
    has_every_repair(&hardened_by_witnesses());
}

#[test]
fn a_stored_plan_keeps_its_repairs_and_its_sound_copies() {
    has_every_repair(&hardened_by_plan());
}

#[test]
fn a_witness_that_asks_for_copies_of_a_lazy_table_changes_no_result() {
    decodes(&hardened_by_witnesses());
}

#[test]
fn a_plan_with_copies_of_a_lazy_table_changes_no_result() {
    decodes(&hardened_by_plan());
}

#[test]
fn a_witness_in_a_header_repairs_another_program() {
    let sandbox = with_witnesses();
    sandbox.shell("LD_LIBRARY_PATH=build atomfix harden ./client --profile build -o hard").has(0, &[]);
    is_repaired(&sandbox, "build", "./hard", "tally_add");
}

#[test]
fn schedules_of_witnesses_replay_to_their_failures() {
    let sandbox = with_test();
    for (name, failure) in [("assert", "decode(bytes"), ("result", "output-mismatch")] {
        let replay = format!("atomfix replay '{GOLDEN}/a3378e9c/overlapped-{name}.schedule' --program build/test");
        sandbox.shell(&replay).has(1, &["the same failure", failure]);
    }
}

#[test]
fn both_forms_of_the_rule_concurrent_allow_an_overlap() {
    let sandbox = with_test();
    let failing = |settings: &str| {
        sandbox.write("atomfix.toml", settings);
        sandbox.shell("rm -rf build/*.atomfix; atomfix test --overlap build/test --timeout 200 --json out.json").has(1, &[]);
        let report: serde_json::Value = serde_json::from_str(&sandbox.read("out.json")).expect("JSON");
        let failed = report["tests"].as_array().expect("tests").iter().filter(|test| test["status"] == "failed");
        ["cursor_next", "ticket"].map(|function| failed.clone().any(|test| test["name"].as_str().expect("a name").contains(function)))
    };
    assert_eq!(failing(""), [false; 2]);
    assert_eq!(failing(&golden("a3378e9c/atomfix.toml")), [true; 2]);
}
