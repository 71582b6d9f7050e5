//! Files that releases wrote for `golden/main.c`: profiles, plans, a certificate and constraints. Never regenerate them.

use std::fs;
use std::path::Path;

use model::observation::{OBSERVATIONS, Observations};
use model::wire::{PROFILE, unframe};
use tempfile::TempDir;

use crate::harden::sandbox::succeed;

const OLD_PROFILE: &[u8] = include_bytes!("golden/profile-6");
const OLD_PLAN: &str = include_str!("golden/plan-1.toml");
const OLD_CERTIFICATE: &str = include_str!("golden/certificate-1.json");

/// The program with its old profile.
fn project() -> TempDir {
    let folder = crate::fixture::folder();
    fs::write(folder.path().join("main.c"), include_str!("golden/main.c")).expect("a file");
    succeed(folder.path(), "cc -g main.c -o app -pthread");
    fs::create_dir(folder.path().join("app.atomfix")).expect("a folder");
    fs::write(folder.path().join("app.atomfix/profile"), OLD_PROFILE).expect("a file");
    folder
}

/// An old text for the program in this folder: the identity of a build depends on its paths.
fn for_build(folder: &Path, text: &str) -> String {
    let plan: toml::Table = text.parse().or_else(|_| OLD_PLAN.parse()).expect("TOML");
    text.replace(plan["build"].as_str().expect("a build"), &capture::open(&folder.join("app")).expect("a program").build)
}

/// The original fails, and no schedule of `hard` does.
#[track_caller]
fn assert_repaired(folder: &Path) {
    let said = succeed(folder, "check ./hard --require-complete");
    assert!(said.contains("1 failure gone"), "{said}");
}

#[test]
fn an_old_profile_gives_the_same_plan_and_is_kept_whole_when_extended() {
    let project = project();
    let folder = project.path();
    succeed(folder, "infer ./app");
    assert_eq!(fs::read_to_string(folder.join("app.atomfix/plan.toml")).expect("a plan"), for_build(folder, OLD_PLAN));

    succeed(folder, "profile ./app --runs 6 --seed 1");
    let bytes = fs::read(folder.join("app.atomfix/profile")).expect("a profile");
    let extended: Observations = postcard::from_bytes(unframe(OBSERVATIONS, &bytes).expect("framed")).expect("a profile");
    assert_eq!(extended.runs.len(), 6);
    assert_eq!(postcard::to_vec(&extended.paper).expect("it encodes"), unframe(PROFILE, OLD_PROFILE).expect("framed"));
    succeed(folder, "harden ./app -o hard");
    assert_repaired(folder);
}

#[test]
fn an_old_plan_is_applied_and_its_certificate_keeps_every_field() {
    let project = project();
    let folder = project.path();
    fs::write(folder.join("old.toml"), for_build(folder, OLD_PLAN)).expect("a file");
    succeed(folder, "harden ./app -o hard --plan old.toml");
    let [old, new] = [for_build(folder, OLD_CERTIFICATE), fs::read_to_string(folder.join("app.atomfix/certificate.json")).expect("a file")]
        .map(|text| serde_json::from_str::<serde_json::Value>(&text).expect("JSON"));
    assert_eq!(new["schema"], old["schema"]);
    for (field, value) in old["results"][0].as_object().expect("a certificate") {
        assert_eq!(&new["results"][0][field], value, "{field}");
    }
    assert_repaired(folder);
}

/// A plan of schema 2 has no classes, so its locks are repairs. That of schema 3 has one lock of each class.
#[test]
fn plans_of_the_default_engine_are_applied_unchanged() {
    for plan in [include_str!("golden/plan-2.toml"), include_str!("golden/plan-3.toml")] {
        let project = project();
        let (folder, text) = (project.path(), for_build(project.path(), plan));
        fs::write(folder.join("old.toml"), &text).expect("a file");
        succeed(folder, "harden ./app -o hard --plan old.toml");
        assert_eq!(capture::open(&folder.join("hard")).expect("a program").record.hardened.expect("a plan").plan, text);
        assert!(fs::read_to_string(folder.join("app.atomfix/certificate.txt")).expect("a file").contains("as a repair"));
        assert_repaired(folder);
    }
}

#[test]
fn a_profile_by_operation_and_its_constraints_are_still_enforced() {
    let project = project();
    let folder = project.path();
    fs::write(folder.join("app.atomfix/profile"), include_bytes!("golden/profile-7")).expect("a file");
    assert!(succeed(folder, "infer -v ./app").contains("race-free, can be interleaved: 3 enforced"));
    fs::write(folder.join("app.atomfix/constraints.toml"), include_str!("golden/constraints-1.toml")).expect("a file");
    assert!(succeed(folder, "harden ./app -o hard --support 100000 -v").contains("required: 2 enforced"));
    assert_repaired(folder);
}

#[test]
fn a_constraint_of_an_experiment_is_still_a_repair() {
    let project = project();
    let folder = project.path();
    fs::write(folder.join("app.atomfix/profile"), include_bytes!("golden/profile-7")).expect("a file");
    fs::write(folder.join("app.atomfix/constraints.toml"), include_str!("golden/constraints-1-as-pairs.toml")).expect("a file");
    assert!(succeed(folder, "harden ./app -o hard --max-overhead 0 -v").contains("implicated by failing runs"));
    assert_repaired(folder);
}

/// This plan is for `golden/forgotten.c`.
#[test]
fn a_plan_that_takes_a_mutex_is_applied_unchanged() {
    let project = crate::fixture::folder();
    let folder = project.path();
    fs::write(folder.join("main.c"), include_str!("golden/forgotten.c")).expect("a file");
    succeed(folder, "cc -g main.c -o app -pthread");
    let text = for_build(folder, include_str!("golden/plan-3-address.toml"));
    fs::write(folder.join("old.toml"), &text).expect("a file");
    succeed(folder, "harden ./app -o hard --plan old.toml");
    assert_eq!(capture::open(&folder.join("hard")).expect("a program").record.hardened.expect("a plan").plan, text);
    assert_repaired(folder);
}

/// These plans take a mutex that the code does not show alive. The first has two locks, which must go on excluding each other.
#[test]
fn a_plan_that_takes_a_mutex_without_a_proof_gets_injected_locks() {
    for (source, plan) in [
        (include_str!("golden/pointed.c"), include_str!("golden/plan-3-pointer.toml")),
        (include_str!("golden/pointed_loop.c"), include_str!("golden/plan-3-pointer-loop.toml")),
    ] {
        let sandbox = crate::check::sandbox::Sandbox::new();
        sandbox.write("main.c", source);
        sandbox.shell("atomfix cc -g main.c -o app -pthread; mkdir app.atomfix").has(0, &[]);
        sandbox.write("app.atomfix/plan.toml", for_build(&sandbox.path(""), plan));
        let warning = ["lock1 is an injected lock", "in take_two"];
        sandbox.shell("atomfix report ./app -o report.html").has(0, &warning);
        sandbox.shell("atomfix harden ./app -o hard --plan app.atomfix/plan.toml").has(0, &warning);
        let said = sandbox.shell("atomfix check ./hard --require-complete").has(0, &["assert at main.c", "hard: no failure found"]);
        assert!(!said.err.contains(warning[0]), "{}", said.err);
    }
}
