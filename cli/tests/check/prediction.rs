//! The strategies that predict from traces: what they find, that it replays, and what they refuse.

use std::collections::BTreeSet;
use std::path::Path;

use benchmarks::prediction::equivalents;

use crate::check::sandbox::{LOST_UPDATE, Sandbox, check, compiled};

/// A C++ equivalent of a paper's subject, without the lines that end in `marker`.
pub(crate) fn equivalent(file: &str, marker: &str) -> Sandbox {
    let sandbox = Sandbox::new();
    equivalents::build(Path::new(env!("CARGO_BIN_EXE_atomfix")), &sandbox.path(""), file, marker).unwrap();
    sandbox
}

/// The strategies whose first directed runs find a failure. Its schedule must replay.
fn finders(sandbox: &Sandbox) -> BTreeSet<&'static str> {
    let finds = |strategy: &&str| {
        let result = check(sandbox, &format!("--strategy {strategy} --max-schedules 5"));
        assert_eq!((result.strategy.as_str(), result.complete), (*strategy, false));
        result.failures.first().map(|failure| sandbox.atomfix(&["replay", &failure.schedule]).has(1, &["assert"])).is_some()
    };
    ["penelope", "assetfuzzer", "racefuzzer", "predict"].into_iter().filter(finds).collect()
}

#[test]
fn each_strategy_finds_the_bugs_of_its_criterion() {
    assert_eq!(finders(&equivalent("copied_account", "// old")), ["assetfuzzer", "predict"].into());
    assert_eq!(finders(&equivalent("checksum", "// old")), ["penelope", "assetfuzzer", "racefuzzer", "predict"].into());
    equivalent("allocation", "// old").shell("atomfix check ./app --strategy predict --until-failure").has(1, &["implicate 1 pair"]);
    let vector = equivalent("add_all", "// old");
    assert_eq!(finders(&vector), ["penelope", "assetfuzzer", "predict"].into());
    for baseline in ["atomfuzzer", "passive"] {
        let said = vector.atomfix(&["check", "./app", "--strategy", baseline]).has(1, &["of 100 runs had an atomicity violation"]);
        assert!(!said.out.contains("note: 0 of"), "{}", said.out);
    }
}

#[test]
fn a_harmless_violation_is_no_failure_and_no_proof() {
    let sandbox = compiled(&LOST_UPDATE.replace("fill == 2", "fill > 0"));
    sandbox
        .shell("atomfix check ./app --strategy penelope --require-complete")
        .has(4, &["no failure found (incomplete search)", "tried 2 of 2"]);
}

#[test]
fn the_result_depends_neither_on_the_driver_nor_on_the_workers() {
    let sandbox = compiled(include_str!("predicted/long.c"));
    let counts = |options: &str| {
        let result = check(&sandbox, &format!("--strategy assetfuzzer {options} -- 20"));
        (result.schedules, result.failures[0].count)
    };
    assert_eq!(["-j 3", "--driver fork", "--driver exec"].map(counts), [counts(""); 3]);
}

#[test]
fn the_default_search_predicts_on_long_executions_and_harden_protects_what_it_found() {
    let sandbox = compiled(include_str!("predicted/long.c"));
    assert!(check(&sandbox, "--strategy pct --max-schedules 20 -- 6000").failures.is_empty());
    sandbox.shell("atomfix check ./app --until-failure --max-schedules 20 -- 6000").has(1, &["executions are long", "implicate 1 pair"]);
    sandbox.atomfix(&["replay", &sandbox.schedules()[0]]).has(1, &["tickets == 2"]);
    sandbox
        .shell("atomfix profile ./app --seed 1 -- 6000; atomfix harden ./app -o hard --max-overhead 0; cat app.atomfix/plan.toml")
        .has(0, &["implicated"]);
    sandbox.shell("atomfix check ./hard --strategy predict -- 100").has(0, &["1 failure no longer found"]);
}

#[test]
fn units_can_come_from_the_profile() {
    let sandbox = compiled(LOST_UPDATE);
    let command = "atomfix check ./app --strategy penelope --units profile";
    sandbox.shell(command).has(2, &["atomfix profile"]);
    sandbox.shell(&format!("atomfix profile ./app --seed 1 --runs 2; {command}")).has(1, &["implicate 1 pair"]);
}

#[test]
fn a_saved_trace_predicts_and_a_bad_one_is_refused() {
    let sandbox = compiled(LOST_UPDATE);
    let penelope = |before: &str, options: &str| sandbox.shell(&format!("{before}\natomfix check ./app --strategy penelope {options}"));
    penelope("", "--save-trace saved --max-schedules 1").has(0, &["saved was not written"]);
    penelope("", "--save-trace saved --max-schedules 2").has(0, &[]);
    penelope("", "--trace saved").has(1, &["fill == 2"]);
    penelope("head -c 200 saved >cut", "--trace cut").has(2, &["cut: it is truncated at byte 192", "--save-trace"]);
    penelope("", "--trace app.c").has(2, &["app.c: it is not a file of atomfix"]);
    penelope("", "--trace saved -- other").has(2, &["saved: it is a trace of another build, or of other arguments"]);
    penelope("", "--trace absent").has(2, &["absent: No such file"]);
    assert_eq!(sandbox.schedules().len(), 1, "what was found is kept");
    sandbox.shell("grep -h '^strategy' app.atomfix/schedules/*").has(0, &["strategy penelope"]);
}

#[test]
fn options_that_would_be_ignored_are_refused() {
    let sandbox = compiled(LOST_UPDATE);
    for (options, message) in [
        ("--trace saved", "--trace: this strategy does not use it"),
        ("--strategy penelope --solver-timeout 1", "this strategy has no solver"),
        ("--strategy penelope --preemptions 1", "--preemptions: penelope"),
        ("--strategy mcr --checkpoint saved", "--checkpoint: mcr"),
        ("--swap -- true", "add `--strategy assetfuzzer`"),
    ] {
        sandbox.shell(&format!("atomfix check ./app {options}")).has(2, &[message]);
    }
}

#[test]
fn real_threads_are_paused_until_an_outside_client_interleaves_them() {
    let sandbox = compiled(include_str!("predicted/server.c"));
    let clients = "for i in $(seq 12); do printf x >&3; sleep 0.01; printf x >&4; sleep 0.01; done 3>a 4>b";
    sandbox.write("test.sh", format!("./app >count & {clients}; wait; test $(cat count) = 24"));
    sandbox
        .shell("mkfifo a b; cp app before; atomfix check ./app --strategy assetfuzzer --swap --json out.json --junit out.xml -- sh test.sh")
        .has(1, &["a directed run failed", "between app.c:12 (increment) and app.c:15 (increment) to let another thread run at app.c:15"]);
    let result = crate::check::sandbox::report(&sandbox, "out.json");
    assert!(!result.complete && result.failures[0].message == "the command failed (exit status 1)", "{result:?}");
    assert!(sandbox.read("out.json").contains(r#""memory_model": "sc""#));
    assert!(sandbox.read("out.xml").contains("a thread was paused between app.c:12"));
    sandbox.shell("cmp app before; atomfix harden ./app -o hard; cat app.atomfix/plan.toml").has(0, &["counter"]);
}
