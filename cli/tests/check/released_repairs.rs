//! What the releases stored of repairs, and what users wrote for them, still removes its bug. Never regenerate these files.

use std::fs;

use model::plan::{Class, Plan};

use crate::check::released::GOLDEN;
use crate::check::sandbox::{Sandbox, check, compiled, report};

const GONE: &[&str] = &["no failure found (complete search)", " gone"];

pub(super) fn golden(name: &str) -> String {
    fs::read_to_string(format!("{GOLDEN}/{name}")).expect("a golden file")
}

/// The plan that a hardened file in the sandbox carries.
pub(crate) fn plan_in(sandbox: &Sandbox, file: &str) -> Plan {
    toml::from_str(&capture::open_any(&sandbox.path(file)).expect("a linked file").record.hardened.expect("a plan").plan).expect("a plan")
}

/// A stored plan for a linked file in the sandbox, since the identity of a build depends on its paths.
pub(super) fn plan_for(sandbox: &Sandbox, file: &str, name: &str) -> String {
    let plan = golden(name);
    let old = plan.parse::<toml::Table>().expect("TOML")["build"].as_str().expect("a build").to_owned();
    plan.replace(&old, &capture::open_any(&sandbox.path(file)).expect("a linked file").build)
}

#[test]
fn implicated_pairs_are_repaired() {
    let sandbox = compiled(include_str!("golden/app.c"));
    sandbox.shell("atomfix profile ./app --runs 2 --seed 1 --no-experiments").has(0, &[]);
    let script = format!("cp -r '{GOLDEN}/74368fe/implicated' app.atomfix; atomfix harden ./app -o hard --max-overhead 0 -v");
    sandbox.shell(&script).has(0, &["implicated by failing runs"]);
    sandbox.shell("atomfix check ./hard --strategy dpor --until-failure").has(0, GONE);
}

#[test]
fn a_plan_keeps_its_uses_and_the_refused_pairs_beside_it() {
    let sandbox = Sandbox::new();
    sandbox.write("app.c", golden("refused.c"));
    sandbox.shell("atomfix cc -g -O2 -pthread app.c -o app; mkdir app.atomfix").good();
    for name in ["plan.toml", "plan.refused.toml"] {
        sandbox.write(&format!("app.atomfix/{name}"), plan_for(&sandbox, "app", &format!("1371c31b/{name}")));
    }
    sandbox.shell("atomfix harden ./app -o hard --plan app.atomfix/plan.toml; ./hard").good();
    let plan = plan_in(&sandbox, "hard");
    assert_eq!((plan.refused.len(), &*plan.locks[0].variable, plan.locks[0].uses.len()), (102, "total", 2));
}

#[test]
fn memory_orders_are_strengthened_from_their_file_and_from_a_plan() {
    let sandbox = compiled(include_str!("golden/orders.c"));
    sandbox.write("old.toml", plan_for(&sandbox, "app", "6b490c0e/memory-orders.plan.toml"));
    let from_file = format!(
        "atomfix profile ./app --runs 2 --seed 1 --no-experiments
         cp '{GOLDEN}/6b490c0e/memory-orders.toml' app.atomfix; atomfix harden ./app -o hard --max-overhead 0"
    );
    for script in ["atomfix harden ./app -o hard --plan old.toml", &from_file] {
        sandbox.shell(&format!("rm -f hard; {script}")).has(0, &[]);
        sandbox.shell("atomfix check ./hard --memory-model c11 --strategy dpor").has(0, GONE);
    }
}

#[test]
fn a_stored_patch_is_reported_and_removes_its_bug() {
    let (sandbox, source) = (Sandbox::new(), include_str!("../harden/golden/main.c"));
    sandbox.compile("main.c", source, &[]);
    let failing = check(&sandbox, "--strategy dpor").failures.pop().expect("a failure").schedule;
    let build = model::schedule::parse(&sandbox.read(failing)).expect("a schedule").build;
    // It names the folder in which it was made.
    let folder = sandbox.path("").canonicalize().expect("a folder");
    let bugs = golden("6b490c0e/bugs.json").replace("/tmp/golden", &folder.to_string_lossy());
    sandbox.write(&format!("app.atomfix/build/bugs-{build}.json"), bugs);
    // This format runs no search, so its patch is the stored one.
    sandbox.shell("atomfix report ./app -o out.sarif; cat out.sarif").has(0, &["Keep mutex in add", "artifactChanges", "may refuse it"]);
    sandbox.shell("atomfix report ./app -o out.html; cat out.html").has(0, &["Keep mutex in add", "may refuse it"]);
    sandbox.shell("atomfix report ./app -o app.patch; patch -p1 <app.patch").has(0, &[]);
    sandbox.compile("main.c", &sandbox.read("main.c"), &[]);
    sandbox.shell("atomfix check ./app --strategy dpor --require-complete").has(0, &[]);
}

#[test]
fn a_stored_patch_is_judged_again_by_another_build() {
    let sandbox = compiled(include_str!("../patches/twin_stores.c"));
    let (patch, stored) =
        ("atomfix fix ./app --patch app.patch --max-schedules 100 >/dev/null; head -1 app.patch", "app.atomfix/build/bugs-*.json");
    let title = sandbox.shell(patch).has(0, &["Notify "]).out;
    sandbox.shell(&format!("sed -i 's/{}/Stale/' {stored}; {patch}", title.trim())).has(0, &["Stale"]);
    let again = sandbox.shell(&format!(r#"sed -i 's/"judged_by":"/&other /' {stored}; {patch}"#));
    assert_eq!(again.out, title);
}

#[test]
fn every_key_of_the_settings_has_its_effect() {
    let sandbox = compiled(include_str!("golden/settings.c"));
    sandbox.shell("atomfix profile ./app --runs 5 --seed 1 --no-experiments").has(0, &[]);
    // For each variable that has a lock, whether it is required.
    let protected = |settings: &str| {
        sandbox.write("atomfix.toml", settings);
        let said = sandbox.shell("atomfix infer ./app").has(0, &[]);
        assert!(!said.err.contains("unused"), "{}", said.err);
        let plan: toml::Table = sandbox.read("app.atomfix/plan.toml").parse().expect("TOML");
        let is_required = |pair: &toml::Value| pair["risk"].as_str() == Some("required");
        ["hits", "misses", "low", "cache.size"].map(|name| {
            let mut locks = plan["lock"].as_array().expect("locks").iter();
            let lock = locks.find(|lock| lock["variable"].as_str().is_some_and(|variables| variables.contains(name)))?;
            Some(lock["pair"].as_array().expect("pairs").iter().any(is_required))
        })
    };
    assert_eq!(protected("max-overhead = 90"), [Some(false); 4]);
    assert_eq!(protected(&golden("74368fe/atomfix.toml")), [None, None, Some(true), Some(true)]);
    assert!(sandbox.read("app.atomfix/plan.toml").contains("max_overhead = 80.0"));
}

/// These examples of 74368fe have one formalism each.
#[test]
fn properties_are_enforced() {
    for name in ["exclusion", "handoff", "iteration", "readers"] {
        let sandbox = compiled(&golden(&format!("74368fe/properties/{name}.c")));
        sandbox.shell(&format!("atomfix enforce ./app --property '{GOLDEN}/74368fe/properties/{name}.prop' -o safe")).has(0, &[]);
        sandbox.shell("atomfix check ./safe --strategy dpor").has(0, GONE);
    }
}

/// The plan keeps one mutex, takes another, and has a lock by type for a reader-writer lock. No failure is behind any of them.
#[test]
fn repairs_of_the_locking_discipline_stay_repairs_in_a_stored_plan() {
    let sandbox = compiled(include_str!("golden/discipline.c"));
    let plan = plan_for(&sandbox, "app", "b2e0a6b0/discipline.plan.toml");
    sandbox.write("old.toml", &plan);
    sandbox.shell("atomfix harden ./app -o hard --plan old.toml; ./hard").has(0, &[]);
    assert_eq!(capture::open(&sandbox.path("hard")).expect("a program").record.hardened.expect("a plan").plan, plan);
    for part in ["stock", "tank", "label"] {
        sandbox.shell(&format!("./hard {part}; atomfix check ./hard --strategy dpor -- {part}")).has(0, GONE);
    }
}

#[test]
fn a_stored_profile_of_one_worker_still_shows_the_breaks_of_the_discipline() {
    let sandbox = compiled(include_str!("golden/discipline.c"));
    let script = format!("mkdir app.atomfix; cp '{GOLDEN}/b2e0a6b0/discipline.profile' app.atomfix/profile; atomfix infer -v ./app");
    sandbox.shell(&script).has(0, &["(take)", "(refill)", "(retitle)"]);
}

#[test]
fn constraints_that_profile_stored_are_repairs_and_a_schedule_replays() {
    let sandbox = compiled(include_str!("golden/constrained.c"));
    let script = format!(
        "mkdir app.atomfix; cp '{GOLDEN}/b2e0a6b0/constrained.profile' app.atomfix/profile
         cp '{GOLDEN}/b2e0a6b0/constraints.toml' app.atomfix; atomfix harden ./app -o hard --max-overhead 0 --no-experiments"
    );
    sandbox.shell(&script).has(0, &["2 repairs"]);
    sandbox.shell("atomfix check ./hard --strategy dpor").has(0, GONE);
    let replay = format!("atomfix replay '{GOLDEN}/b2e0a6b0/deadlock.schedule' --program ./app");
    sandbox.shell(&replay).has(1, &["the same failure", "deadlock-lock"]);
}

#[test]
fn a_constraint_that_was_stored_as_a_precaution_is_one() {
    let sandbox = compiled(include_str!("golden/free_order.c"));
    let script = format!(
        "mkdir app.atomfix; cp '{GOLDEN}/a3378e9c/free_order.profile' app.atomfix/profile
         cp '{GOLDEN}/a3378e9c/constraints.toml' app.atomfix; atomfix harden ./app -o hard --no-experiments
         atomfix check ./hard --strategy dpor --outcomes --json out.json"
    );
    sandbox.shell(&script).has(0, &[]);
    let plan = plan_in(&sandbox, "hard");
    assert_eq!([Class::Repair, Class::Precaution].map(|class| plan.of_class(class).count()), [0, 1]);
    // The original has two.
    assert_eq!(report(&sandbox, "out.json").outcomes.len(), 1);
}
