//! What 66f883db stored for the library in `golden/shelf`: a log of collisions in `drain` and `refill`, a load that fails in `ticket`, and
//! the plan and the export that have both. Never regenerate these files.

use std::collections::BTreeSet;
use std::fs;

use model::evidence::Evidence;
use model::plan::{Class, Plan};

use crate::check::released::GOLDEN;
use crate::check::released_repairs::{golden, plan_for, plan_in};
use crate::check::sandbox::Sandbox;

const HARDEN: &str = "atomfix harden build/libshelf.so -o hard/libshelf.so --no-experiments";

/// The library and its host, and the release's files in `old`.
fn shelf() -> Sandbox {
    let sandbox = Sandbox::new();
    let script = format!(
        "cp '{GOLDEN}'/shelf/* .; cp -r '{GOLDEN}/66f883db' old; mkdir -p hard build/libshelf.so.atomfix
         atomfix cc -g -O1 -shared -fPIC shelf.c -o build/libshelf.so; cc -pthread host.c -Lbuild -lshelf -o host"
    );
    sandbox.shell(&script).good();
    sandbox
}

/// Each repair with its evidence, and the pairs that it covers.
fn repairs(plan: &Plan) -> BTreeSet<(Vec<Evidence>, Vec<String>)> {
    let pairs = |lock: &model::plan::Lock| lock.pairs.iter().map(|pair| format!("{} {} {}", pair.from, pair.head, pair.tail)).collect();
    plan.of_class(Class::Repair).map(|lock| (lock.evidence.iter().copied().collect(), pairs(lock))).collect()
}

/// The plan has the release's repairs with this evidence and no others, and the hardened library passes these loads.
#[track_caller]
fn assert_repaired(sandbox: &Sandbox, plan: &Plan, evidence: &[Evidence], loads: &str) {
    let mut expected = repairs(&toml::from_str(&golden("66f883db/evidence.plan.toml")).expect("a plan"));
    expected.retain(|(own, _)| evidence.contains(&own[0]));
    assert!(!expected.is_empty());
    assert_eq!(repairs(plan), expected);
    sandbox.shell(&format!("for load in {loads}; do ATOMFIX_OPTIONS=max_overhead=0 LD_LIBRARY_PATH=hard ./host $load; done")).good();
}

#[test]
fn each_line_of_a_log_is_read_and_its_collisions_are_repaired() {
    let sandbox = shelf();
    let script = format!("cp old/export/profile build/libshelf.so.atomfix; {HARDEN} --race-report old/collisions.log -v");
    let said = sandbox.shell(&script).has(0, &["2 of 2 collisions in this file got a repair"]).out;
    assert_eq!(said.matches("(logged 8 times)").count(), 2, "{said}");
    assert_repaired(&sandbox, &plan_in(&sandbox, "hard/libshelf.so"), &[Evidence::Collision], "shelf");
}

#[test]
fn a_recorded_load_loses_nothing_and_keeps_its_repair() {
    let (sandbox, load) = (shelf(), fs::read(format!("{GOLDEN}/66f883db/load")).expect("a golden file"));
    assert_eq!(profiler::stored::encode(&profiler::stored::decode(&load).expect("it opens")), load);
    sandbox.shell(&format!("cp old/load old/witnesses.toml build/libshelf.so.atomfix; {HARDEN}")).good();
    assert_repaired(&sandbox, &plan_in(&sandbox, "hard/libshelf.so"), &[Evidence::Witness], "tickets");
}

#[test]
fn a_plan_with_evidence_is_applied_unchanged() {
    let sandbox = shelf();
    let text = plan_for(&sandbox, "build/libshelf.so", "66f883db/evidence.plan.toml");
    sandbox.write("old.toml", &text);
    sandbox.shell(&format!("{HARDEN} --plan old.toml")).good();
    assert_eq!(capture::open_any(&sandbox.path("hard/libshelf.so")).expect("a library").record.hardened.expect("a plan").plan, text);
    assert_repaired(&sandbox, &plan_in(&sandbox, "hard/libshelf.so"), &[Evidence::Collision, Evidence::Witness], "shelf tickets");
}

#[test]
fn a_plan_that_names_followed_functions_opens_as_one_without_them() {
    let text = golden("66f883db/evidence.plan.toml");
    let [with, without] = [text.replacen("evidence = ", "followed = [\"f0123456789abcdef\"]\nevidence = ", 1), text]
        .map(|text| toml::from_str::<Plan>(&text).expect("a plan"));
    assert_eq!(with.locks[0].followed.len(), 1);
    assert_eq!(toml::to_string(&with).expect("a text"), toml::to_string(&without).expect("a text"));
}

#[test]
fn an_export_gives_the_repairs_of_its_collisions_and_of_its_load() {
    let sandbox = shelf();
    sandbox.shell("cp build/libshelf.so hard; atomfix harden --project build --profile old/export --require-unchanged hard").good();
    let plan = plan_in(&sandbox, "build/build-tree.atomfix/installed/libshelf.so");
    assert_repaired(&sandbox, &plan, &[Evidence::Collision, Evidence::Witness], "shelf tickets");
}
