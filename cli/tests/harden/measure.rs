//! `harden --measure`: what is run and what is written. No test depends on the overhead that it finds.

use std::fs;

use crate::sandbox::Sandbox;

const MEASURE: &str = "harden ./app -o app.hard --measure";

#[test]
fn a_workload_that_cannot_be_timed_changes_nothing() {
    let sandbox = Sandbox::with_project();
    sandbox.succeed("harden ./app -o app.hard");
    fs::copy(sandbox.path("app"), sandbox.path("copy")).expect("a copy");
    let outputs = || ["app.hard", "app.atomfix/certificate.json"].map(|name| fs::read(sandbox.path(name)).expect("an output"));
    let before = outputs();
    for (workload, words) in [
        ("sh -c 'echo broken >&2; exit 3'", "failed on the original build (exit status 3); nothing was written\n  broken"),
        ("sh -c 'sleep 0.06; cmp app copy'", "failed on the hardened build"),
        ("true", "too short to time"),
        ("./nothing", "./nothing: does not start"),
    ] {
        // With `--blocking` a stored plan would differ from the old one.
        let said = sandbox.script(&format!("exec \"$ATOMFIX\" {MEASURE} --blocking printf --swap -- {workload}"));
        assert!(said.code == 2 && said.err.contains(words) && said.err.contains("help: "), "{workload}: {said:?}");
        assert!(outputs() == before, "{workload}: an output has changed");
        sandbox.check_untouched(&["app.hard", "copy", "swap.lock"]);
    }
}

#[test]
fn both_builds_run_in_turn_on_the_same_input() {
    let sandbox = Sandbox::with_project();
    fs::copy(sandbox.path("app"), sandbox.path("copy")).expect("a copy");
    fs::write(sandbox.path("input"), "differs: ").expect("a file");
    let workload = "--swap -- sh -c 'sleep 0.06; exec >> log; cat; cmp -s app copy; echo $?' < input";
    for (flag, is_real) in [("", false), ("--no-sandbox", true)] {
        let out = sandbox.succeed(&format!("{MEASURE} {flag} {workload}"));
        assert!(out.contains("measured overhead: ") && sandbox.path("log").exists() == is_real, "{out}");
    }
    let log = fs::read_to_string(sandbox.path("log")).expect("a log");
    assert!(log.starts_with(&"differs: 0\ndiffers: 1\n".repeat(5)), "{log}");
    assert!(sandbox.succeed("doctor app.hard").contains("certificate "));
}

#[test]
fn the_status_of_a_main_that_returns_nothing_is_no_failure() {
    let sandbox = Sandbox::with_project();
    let source = "#include <unistd.h>\nint x;\nint seven(void) { return 7; }\nvoid main(void) { x = 1; usleep(60000); seven(); }\n";
    fs::write(sandbox.path("old.c"), source).expect("a file");
    sandbox.succeed("cc -g -w old.c -o old");
    sandbox.succeed("profile ./old --seed 1 --runs 2");
    assert!(sandbox.succeed("harden ./old -o old.hard --measure").contains("measured overhead: "));
}
