//! Correct programs that look as if they broke their locking discipline. They are in `needless/`, and none gets a lock that is always on.

use super::discipline::suspects;
use crate::check::sandbox::Sandbox;

fn sources() -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.shell(concat!("cp '", env!("CARGO_MANIFEST_DIR"), "'/tests/harden/needless/* .")).has(0, &[]);
    sandbox
}

/// With what `harden -v` says.
fn hardened(file: &str) -> (Sandbox, String) {
    let sandbox = sources();
    sandbox.shell(&format!("cp {file} app.c; atomfix cc -g -O2 -pthread app.c -o app; atomfix profile ./app --seed 1")).has(0, &[]);
    let said = sandbox.shell("atomfix harden ./app -v -o app.hard").has(0, &[]);
    (sandbox, said.out)
}

fn takes_no_lock(file: &str, function: &str) {
    let (sandbox, summary) = hardened(file);
    assert_eq!(suspects(&summary), 0, "{summary}");
    let plan = driver::infer::plan_in(&sandbox.path("app.atomfix/plan.toml")).expect("a plan");
    let mut operations = plan.locks.iter().flat_map(|lock| &lock.operations);
    assert!(!operations.any(|operation| operation.source.ends_with(&format!("({function})"))), "{summary}");
}

#[test]
fn published_data_gets_no_lock() {
    takes_no_lock("published.c", "find");
}

#[test]
fn data_that_a_semaphore_hands_over_gets_no_lock() {
    takes_no_lock("handed_over.c", "finish");
}

#[test]
fn an_update_that_only_another_mutex_has_ordered_gets_a_precaution() {
    let (_, summary) = hardened("ordered_by_chance.c");
    assert_eq!(suspects(&summary), 1, "{summary}");
}

#[test]
fn the_owner_of_a_buffer_takes_no_lock() {
    takes_no_lock("owned.c", "encode_back");
}

#[test]
fn the_mutex_in_a_private_copy_is_not_taken() {
    takes_no_lock("snapshot.c", "hit_percent");
}

#[test]
fn private_objects_of_a_locked_type_get_no_lock() {
    takes_no_lock("private.c", "has_route");
}

#[test]
fn a_thread_that_works_for_the_holder_of_a_mutex_gets_only_a_precaution() {
    let (sandbox, summary) = hardened("delegated.c");
    assert_eq!(suspects(&summary), 1, "{summary}");
    sandbox.shell("./app.hard load").has(0, &[]);
}

#[test]
fn a_set_up_function_gets_only_a_precaution() {
    let script = "export LD_LIBRARY_PATH=.
        atomfix cc -g -O2 -pthread -fPIC -shared logger.c logger_lock.c -o libpart.so
        cc -pthread logger_test.c -o host -L. -lpart
        atomfix profile libpart.so --seed 1 -- ./host
        atomfix infer -v libpart.so";
    let summary = sources().shell(script).has(0, &[]).out;
    assert_eq!(suspects(&summary), 1, "{summary}");
}

#[test]
fn a_polling_loop_lets_others_in_even_if_a_plan_joins_its_sections() {
    let (sandbox, summary) = hardened("polling.c");
    assert_eq!(suspects(&summary), 0, "{summary}");
    sandbox.shell("./app.hard poll").has(0, &[]);
    let inferred = driver::infer::plan_in(&sandbox.path("app.atomfix/plan.toml")).expect("a plan");
    sandbox.write("joined.toml", sandbox.read("polling.toml").replace("BUILD", &inferred.build));
    sandbox.shell("atomfix harden ./app --plan joined.toml -o joined; nm joined; ./joined poll").has(0, &["__atomfix_scope_open"]);
}

#[test]
fn an_order_through_a_descriptor_or_assembly_is_no_race() {
    for (by, races) in [('p', false), ('e', false), ('a', false), ('n', true)] {
        let build = format!("atomfix cc -g -O2 -w -pthread -DBY={} unseen_order.c -o app", u32::from(by));
        let said =
            sources().shell(&format!("{build}; atomfix profile ./app --seed 1 --no-experiments >log; atomfix infer ./app")).has(0, &[]);
        assert_eq!(said.out.contains("always on"), races, "{by}: {}", said.out);
    }
}
