//! The properties of `docs/examples`: each program fails without its property, and never with it.

use super::support::{CLEAN, enforce, example, passes_on_real_threads, program};
use crate::check::sandbox::Sandbox;

fn repairs(name: &str) -> Sandbox {
    let sandbox = program("main.c", &example(&format!("{name}.c")));
    enforce(&sandbox, &example(&format!("{name}.prop")), &[]).has(0, &["enforced"]);
    passes_on_real_threads(&sandbox);
    sandbox.atomfix(&["check", "./safe", "--strategy", "dpor"]).has(0, &[CLEAN, " gone"]);
    sandbox
}

#[test]
fn no_list_changes_during_iteration_under_any_strategy() {
    let sandbox = repairs("iteration");
    let more = driver::check::Method::ALL.map(driver::check::Method::name);
    for strategy in explorer::select::config::NAMES.iter().chain(&more).chain(&["bfs"]).map(|name| name.replace(":D", ":3")) {
        sandbox.atomfix(&["check", "./safe", "--max-schedules", "100", "--strategy", &strategy]).has(0, &["safe: no failure found"]);
    }
}

#[test]
fn hashing_excludes_modifying() {
    repairs("exclusion");
}

#[test]
fn readers_exclude_a_writer_and_a_violation_can_be_replayed() {
    let sandbox = repairs("readers");
    sandbox.shell("rm -r app.atomfix/schedules").has(0, &[]);
    enforce(&sandbox, &example("readers.prop"), &["--report-only"]).has(0, &["report only"]);
    let said = sandbox.atomfix(&["check", "./safe"]).has(1, &["event `write` violates property ReadersOrWriter", "main.c:10"]);
    // The same property gives the same build, so its schedules stay valid.
    enforce(&sandbox, &example("readers.prop"), &["--report-only"]).has(0, &[]);
    let replay = said.out.lines().find_map(|line| Some(&line[line.find("atomfix replay")?..])).expect("a command");
    sandbox.shell(replay).has(1, &["violates property ReadersOrWriter"]);
}

#[test]
fn workers_advance_in_rounds() {
    repairs("rounds");
}

#[test]
fn a_test_schedule_waits_for_a_blocked_thread() {
    let sandbox = repairs("handoff");
    let named = example("handoff.c").replace("int item = 1;", "int item = 1; pthread_setname_np(pthread_self(), \"producer\");");
    sandbox.compile("main.c", &named, &["-D_GNU_SOURCE"]);
    enforce(&sandbox, &example("handoff.prop").replace("(put)", "(\"producer\")"), &[]).has(0, &[]);
    passes_on_real_threads(&sandbox);
    sandbox.atomfix(&["check", "./safe"]).has(0, &[CLEAN]);
    let third = "pthread_t idle; pthread_create(&idle, NULL, (void *(*)(void *))pthread_self, NULL); pthread_t producer;";
    sandbox.compile("main.c", &example("handoff.c").replace("pthread_t producer;", third), &[]);
    enforce(&sandbox, &example("handoff.prop"), &[]).has(0, &[]);
    sandbox.atomfix(&["check", "./safe", "--require-complete"]).has(4, &["explored only at points where all other threads are blocked"]);
}

#[test]
fn philosophers_need_both_properties() {
    let sandbox = program("main.c", &example("philosophers.c"));
    let check = ["check", "./safe", "--strategy", "random", "--seed", "1", "--max-schedules", "2000"];
    enforce(&sandbox, &example("forks.prop"), &[]).has(0, &[]);
    sandbox.atomfix(&check).has(1, &["safe: 1 failure found", "property ExclusiveFork holds event `acquire` and no thread can run"]);
    sandbox.write("seats.prop", example("seats.prop"));
    enforce(&sandbox, &example("forks.prop"), &["--property", "seats.prop"]).has(0, &["2 properties enforced"]);
    passes_on_real_threads(&sandbox);
    sandbox.atomfix(&check).has(0, &["safe: no failure found"]);
}
