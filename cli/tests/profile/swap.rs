//! `--swap`: a command with the recording build in the program's place.

use std::process::Stdio;

use crate::sandbox::Sandbox;

const SUITE: &str = "./app; ./app serve fifo & read line < fifo; kill $!; wait $!; ./app fork";

#[test]
fn all_processes_of_a_passing_suite_are_merged_also_servers_that_were_signaled() {
    let sandbox = Sandbox::with_program();
    sandbox.script("mkfifo fifo").good();
    let said = sandbox.atomfix(&["profile", "./app", "--seed", "1", "--swap", "-v", "--", "sh", "-c", SUITE]).good();
    assert!(said.out.contains("1 run passed, 0 failed\n4 processes recorded"), "{}", said.out);
    assert_eq!(sandbox.profile().runs.len(), 4);
    sandbox.check_original();
}

#[test]
fn a_suite_that_starts_the_program_with_an_empty_environment_is_recorded_too() {
    let sandbox = Sandbox::with_program();
    sandbox
        .atomfix(&["profile", "./app", "--seed", "1", "--swap", "--", "sh", "-c", "cd /; env -i $OLDPWD/app; env -i $OLDPWD/app fork"])
        .good();
    assert_eq!(sandbox.profile().runs.len(), 3);
    sandbox.check_original();
}

#[test]
fn nothing_of_a_failing_suite_is_merged() {
    let sandbox = Sandbox::with_program();
    sandbox.atomfix(&["profile", "./app", "--seed", "1", "--swap", "--", "sh", "-c", "./app; exit 4"]).refused("no run passed");
    assert!(!sandbox.has_profile());
    sandbox.check_original();
}

#[test]
fn a_suite_that_fails_at_first_is_repeated_unless_the_runs_are_given() {
    let (sandbox, suite) = (Sandbox::with_program(), "./app; ! mkdir once");
    sandbox
        .atomfix(&["profile", "./app", "--seed", "1", "--no-sandbox", "--swap", "--runs", "1", "--", "sh", "-c", suite])
        .refused("no run passed");
    sandbox.script("rmdir once").good();
    let said = sandbox.atomfix(&["profile", "./app", "--seed", "1", "--no-sandbox", "--swap", "--", "sh", "-c", suite]).good();
    assert!(said.out.contains("1 run passed, 1 failed"), "{}", said.out);
}

#[test]
fn the_suite_passes_its_output_on() {
    let sandbox = Sandbox::with_program();
    let said = sandbox.atomfix(&["profile", "./app", "--seed", "1", "--swap", "--", "sh", "-c", "./app; echo said >&2"]).good();
    assert!(said.out.starts_with("6\n") && said.err.contains("said\n"), "{}{}", said.out, said.err);
}

#[test]
fn a_suite_that_never_starts_the_program_teaches_nothing() {
    let sandbox = Sandbox::with_program();
    sandbox.atomfix(&["profile", "./app", "--seed", "1", "--swap", "--", "true"]).refused("none recorded anything");
    sandbox.atomfix(&["profile", "./app", "--seed", "1", "--swap", "--", "./no-such-suite"]).refused("./no-such-suite: does not start");
    assert!(!sandbox.has_profile());
    sandbox.check_original();
}

#[test]
fn an_interrupt_keeps_the_profile_and_the_original_stays_in_its_place() {
    let sandbox = Sandbox::with_program();
    sandbox.script("mkfifo fifo").good();
    let original = sandbox.bytes("app");
    for signal in ["INT", "TERM"] {
        // Of all named pipes, only this one leads out of the sandbox.
        let output = std::fs::File::options().read(true).write(true).open(sandbox.path("fifo")).expect("a pipe");
        let mut atomfix = sandbox.start(&["profile", "./app", "--seed", "1", "--swap", "--", "./app", "serve", "/dev/stdout"], output);
        sandbox.script("read line < fifo").good();
        assert!(sandbox.bytes("app") == original, "the program was replaced");
        sandbox.script(&format!("kill -{signal} {}", atomfix.id())).good();
        assert_eq!(atomfix.wait().expect("it ended").code(), Some(0), "{signal}");
        assert!(sandbox.has_profile());
        sandbox.check_original();
    }
}

#[test]
fn without_a_sandbox_the_next_command_undoes_what_a_killed_one_left() {
    let sandbox = Sandbox::with_program();
    sandbox.script("mkfifo fifo").good();
    let suite = "./app serve fifo & echo $! > server; wait";
    let mut atomfix = sandbox.start(&["profile", "./app", "--seed", "1", "--no-sandbox", "--swap", "--", "sh", "-c", suite], Stdio::null());
    sandbox.script("read line < fifo").good();
    sandbox.atomfix(&["infer", "./app"]).refused("another atomfix process has temporarily replaced it with an instrumented build");
    sandbox.script(&format!("pkill -KILL -P {} -f atomfix-guardia[n]", atomfix.id())).good();
    atomfix.kill().expect("killed");
    atomfix.wait().expect("it ended");
    sandbox.script("kill $(cat server)").good();
    let said = sandbox.atomfix(&["infer", "./app"]);
    said.refused("there is no profile of this program");
    assert!(said.err.contains("./app: the original was restored"), "{}", said.err);
    sandbox.atomfix(&["profile", "./app", "--seed", "1", "--runs", "1"]).good();
    sandbox.check_original();
}
