//! `atomfix api`, on the libraries of `tests/libraries`. Searches end at a number of scenarios, so they do not depend on the machine's load.

use serde_json::Value;

use crate::check::sandbox::{Said, Sandbox};

pub(super) fn libraries() -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.shell(concat!("cp '", env!("CARGO_MANIFEST_DIR"), "'/tests/libraries/* .")).has(0, &[]);
    sandbox
}

pub(super) fn api(sandbox: &Sandbox, scenarios: u32, rest: &str) -> Said {
    sandbox.shell(&format!("atomfix api --timeout 250 --max-scenarios {scenarios} --json out.json {rest}"))
}

/// One field of each bug in the last report.
pub(super) fn bugs(sandbox: &Sandbox, field: &str) -> Vec<String> {
    let report: Value = serde_json::from_str(&sandbox.read("out.json")).expect("JSON");
    report["bugs"].as_array().expect("a list").iter().map(|bug| bug[field].as_str().expect("a text").to_owned()).collect()
}

#[test]
fn a_wrong_result_gets_a_table_a_plain_test_and_every_report() {
    let sandbox = libraries();
    let said = api(&sandbox, 1000, "name_table.h --junit out.xml --sarif out.sarif --html out.html -- name_table.c");
    said.has(
        1,
        &["bug: name_table_drop is not atomic with respect to name_table_retain", "| thread 1 ", "name_table_free: it destroys the object"],
    );
    assert_eq!(bugs(&sandbox, "kind"), ["output-mismatch"]);
    sandbox.shell(&bugs(&sandbox, "replay")[0]).has(1, &["the same failure as recorded", "no sequential order gives"]);
    assert!(sandbox.read(&bugs(&sandbox, "source")[0]).lines().count() < 35);
    for file in ["out.xml", "out.sarif", "out.html"] {
        assert!(sandbox.read(file).contains("name_table_drop is not atomic"), "{file}");
    }
    api(&sandbox, 1000, "name_table.h -j 2 -- -DFIXED name_table.c").has(0, &["PASS", "0 distinct bugs"]);
}

#[test]
fn a_lost_wake_up_is_a_bug_and_a_call_that_rightly_blocks_is_none() {
    let sandbox = libraries();
    api(&sandbox, 1000, "work_gate.h -- work_gate.c").has(1, &["work_gate_take(x, out) never returns", "1 distinct bug"]);
    api(&sandbox, 1000, "work_gate.h -- -DFIXED work_gate.c").has(0, &["PASS"]);
}

#[test]
fn a_bug_of_a_class_is_patched_at_once() {
    let sandbox = libraries();
    let said = api(&sandbox, 200, "lease_pool.h --class LeasePool --fix -- lease_pool.cpp");
    said.has(1, &["LeasePool::acquire is not atomic with respect to acquire", "x = new LeasePool(1)", " PATCHED LeasePool::acquire"]);
    assert!(sandbox.shell("cat lease_pool.h.atomfix/LeasePool/*.patch").out.contains("+++ b/lease_pool."));
}

#[test]
fn a_template_is_instantiated_and_called_with_callbacks_handles_and_operators() {
    let sandbox = libraries();
    let said = api(&sandbox, 600, "hub.hpp");
    said.has(
        1,
        &[
            "hubs::Hub<void(int)>",
            "{sum=",
            "left out begin: it uses iterators",
            "left out never_instantiated: no call of it compiles",
            "left out never_defined: no code that atomfix built defines it",
        ],
    );
    let mut functions = bugs(&sandbox, "function");
    functions.sort();
    assert_eq!(functions, ["hubs::Hub::emit", "hubs::Hub::totals"]);
    let said = api(&sandbox, 600, "hub.hpp -- -DFIXED").has(0, &["PASS"]);
    assert!(!said.out.contains("connect"), "{}", said.out);
}

#[test]
fn calls_are_contained_and_a_worker_or_a_failed_try_is_no_bug() {
    let sandbox = libraries();
    sandbox.write("victim", "precious");
    api(&sandbox, 30, r#"spool.h -- -DHERE="\"$PWD\"" spool.c"#).has(
        0,
        &[
            "left out spool_purge: it may reach a removal of files (unlink)",
            "left out spool_notify: it may reach a process (system)",
            "left out spool_listen: it may reach the network (socket)",
            "left out spool_attach: no value of `struct printer *` can be made",
            "left out spool_start: it constructs the object",
            "left out spool_stop: it destroys the object",
        ],
    );
    assert_eq!(sandbox.read("victim"), "precious");
    assert_eq!(["notified", "a", "b", "c"].map(|name| sandbox.path(name).exists()), [false; 4]);
    assert!(!sandbox.path("escaped").exists(), "the library has written to a path of its own choice");
}

#[test]
fn the_printed_rule_and_the_others_change_the_scenarios() {
    let sandbox = libraries();
    let with = |rules: &str| {
        sandbox.write("atomfix.toml", format!("[api]\n{rules}\n"));
        api(&sandbox, 1000, "name_table.h -- name_table.c")
    };
    with("").has(1, &[]);
    with(&bugs(&sandbox, "rule")[0]).has(0, &["PASS"]);
    with("name_table_drop = 'not-concurrent'").has(0, &["name_table_drop: atomfix.toml says that it is not concurrent"]);
    with("name_table_drop = { thread = 'owner' }\nname_table_retain = { thread = 'owner' }").has(0, &["PASS"]);
    with("'*_drop' = 'skip'").has(0, &["name_table_drop: atomfix.toml skips it"]);
    with("name_table_drop = 'racy'").has(2, &["atomfix.toml:2: unknown variant `racy`"]);
}

#[test]
fn a_factory_and_values_reach_what_small_arguments_do_not() {
    let sandbox = Sandbox::new();
    sandbox.write(
        "safe.h",
        "#include <stdlib.h>
         struct safe { _Atomic int opened; };
         static struct safe *safe_new(int key) { return key == 4711 ? calloc(1, sizeof(struct safe)) : 0; }
         static int safe_open(struct safe *s, int code) { if (code != 99 || s->opened) return 0; return s->opened = 1; }",
    );
    api(&sandbox, 50, "safe.h").has(2, &["safe: it cannot be constructed", "\"safe\" = { factory = "]);
    sandbox.write("atomfix.toml", "[api]\nsafe = { factory = 'safe_new(4711)' }\nsafe_open = { values = [99] }");
    api(&sandbox, 50, "safe.h").has(1, &["x = safe_new(4711)", "safe_open(x, 99) -> 1 | safe_open(x, 99) -> 1"]);
}

#[test]
fn bad_input_gets_one_message_with_what_to_give() {
    let sandbox = libraries();
    sandbox.write("needy.h", "#include <missing_header.h>\n");
    sandbox.write("plain.h", "struct point { int x; };\nint norm(struct point *);\n");
    sandbox.write("broken.c", "int f(void) { return }\n");
    for (arguments, texts) in [
        ("gone.h", ["gone.h: No such file", "name a header or a build directory"]),
        ("needy.h", ["'missing_header.h' file not found", "give the flags that it needs"]),
        ("plain.h", ["no type in it has a mutex or an atomic", "--class: point"]),
        ("work_gate.h --class gate -- work_gate.c", ["declares no class or structure `gate`", "--class: work_gate"]),
        ("work_gate.h", ["none of its functions can be called", "name its sources after `--`"]),
        ("work_gate.h -- broken.c", ["broken.c: it does not compile", "expected expression"]),
        (".", ["nothing in it was built with `atomfix cc`", "CC=atomfix-cc"]),
    ] {
        let said = api(&sandbox, 1, arguments).has(2, &texts);
        assert_eq!(said.err.matches("atomfix: ").count(), 1, "{}", said.err);
    }
}

#[test]
fn a_build_directory_needs_no_hint() {
    let sandbox = libraries();
    let build = "mkdir include build; mv name_table.h work_gate.h include; cd build
        atomfix cc -I../include -c ../name_table.c; ar rc libnames.a name_table.o
        atomfix cc -I../include -DFIXED -shared -fPIC ../work_gate.c -o libgate.so";
    sandbox.shell(build).has(0, &[]);
    api(&sandbox, 1000, "build").has(1, &["name_table: 1 bug", "PASS", "2 types"]);
    assert_eq!(bugs(&sandbox, "function"), ["name_table_drop"]);
}

#[test]
fn the_set_up_of_a_c_test_is_copied_with_what_it_depends_on() {
    let sandbox = libraries();
    api(&sandbox, 20, "tickets.h").has(2, &["tickets: it cannot be constructed"]);
    sandbox.shell("mkdir build; atomfix cc tickets_test.c -o build/test").has(0, &[]);
    let copied = ["tickets_startup();", "defaults.version = 0x107;", "defaults.count = x_;", "tickets_create(&t_, store, &defaults);"];
    let said = api(&sandbox, 20, "build --class tickets").has(1, &copied).has(1, &["tickets_take(x) -> 1 | tickets_take(x) -> 1"]);
    assert!(!said.out.contains("unrelated"), "{}", said.out);
    sandbox.shell(&bugs(&sandbox, "replay")[0]).has(1, &["the same failure as recorded"]);
}

#[test]
fn a_class_is_opened_as_its_test_does_and_called_with_flags_and_callbacks_that_write() {
    let sandbox = libraries();
    sandbox.shell("mkdir build; atomfix c++ meter_test.cpp -o build/test").has(0, &[]);
    let said = api(&sandbox, 150, "build --class Meter").has(
        1,
        &[
            "Meter meter(unit);",
            "x.update(g, 1)",
            "left out open: the project's tests set up the object with it",
            "left out flush: it may reach a removal of files",
        ],
    );
    assert_eq!(bugs(&sandbox, "function"), ["meters::Meter::update"], "{}", said.out);
}

#[test]
fn a_wake_up_that_an_order_loses_is_a_bug_and_arguments_may_differ() {
    api(&libraries(), 100, "shapes.h --class door").has(1, &["door_init(x, wall_new(...), 1, 2)", "door_pass(x) never returns"]);
}

#[test]
fn one_assertion_or_one_wrong_result_is_one_cause_and_a_helper_is_none() {
    let sandbox = libraries();
    let said = api(&sandbox, 60, "shapes.h --class lane --class stock --class crew");
    said.has(1, &["assumed internal (called by the library, and not synchronized with its threads): crew_drop"]);
    let rules = bugs(&sandbox, "rule");
    assert!(rules.len() == 2 && rules[0].contains("lane_push") && rules[0].contains("lane_emplace"), "{rules:?}");
    assert_eq!(rules[1], r#""stock_peek" = "not-atomic""#);
    sandbox.write("atomfix.toml", "[api]\n'*_push|*_emplace' = { thread = 'writer' }");
    api(&sandbox, 60, "shapes.h --class lane").has(0, &["PASS"]);
}

#[test]
fn slurm_jobs_search_with_seeds_of_their_own() {
    let sandbox = libraries();
    sandbox.write("slurm.sh", include_str!("slurm.sh"));
    let said = sandbox.shell("exec sh slurm.sh 'atomfix api name_table.h --slurm 2 --max-scenarios 1000 --json out.json -- name_table.c'");
    said.has(1, &["1 distinct bug"]);
    let report: Value = serde_json::from_str(&sandbox.read("out.json")).expect("JSON");
    assert!(report["tests"][0]["scenarios"].as_u64() > Some(1000), "{report}");
}

#[test]
fn a_patch_that_breaks_a_generated_scenario_is_refused() {
    let sandbox = libraries();
    sandbox.write(
        "main.c",
        r#"#include <assert.h>
           #include <pthread.h>
           #include "name_table.h"
           static void *drop(void *table) { name_table_drop(table, "a"); return 0; }
           int main(void) {
             name_table *table = name_table_new();
             pthread_t t;
             name_table_retain(table, "a");
             pthread_create(&t, 0, drop, table);
             name_table_retain(table, "a");
             pthread_join(t, 0);
             assert(name_table_references(table, "a") == 1);
           }"#,
    );
    sandbox.shell("atomfix cc -g -pthread main.c name_table.c -o app").has(0, &[]);
    let tried = |more: &str| {
        let edit = format!(
            "sed -e '/#ifndef FIXED/,/#endif/d' {more} name_table.c | diff -u --label a/name_table.c --label b/name_table.c name_table.c - > my.patch || true"
        );
        sandbox.shell(&format!("{edit}\natomfix fix ./app --try my.patch"))
    };
    tried("").has(0, &["verified"]);
    // Every access keeps its lock, but the count is no longer of one instant.
    let recount = "-e 's/return count;/pthread_mutex_lock(\\&table->mutex); count += !table->first \\&\\& count; pthread_mutex_unlock(\\&table->mutex); return count;/'";
    tried(recount).has(1, &["breaks a generated scenario that passes without it: name_table_count is not atomic"]);
}

#[test]
fn the_scenarios_are_a_workload_that_hardens_a_library_without_tests() {
    let sandbox = libraries();
    sandbox.shell("atomfix cc -g -O1 -shared -fPIC name_table.c -o libnames.so").has(0, &[]);
    api(&sandbox, 1000, "name_table.h -- libnames.so").has(1, &[]);
    let workload = "name_table.h.atomfix/name_table/interpreter name_table.h.atomfix/name_table/workload";
    sandbox
        .shell(&format!("atomfix profile libnames.so --seed 1 --no-experiments -- {workload}; atomfix infer libnames.so -v"))
        .has(0, &["name_table_drop"]);
}

#[test]
fn mocks_identities_references_and_shared_handles_each_show_a_bug() {
    let sandbox = libraries();
    let said = api(&sandbox, 500, "depot.hpp --class Depot").has(1, &["x.claim() -> pointer #1 | x.claim() -> pointer #1"]);
    let mut functions = bugs(&sandbox, "function");
    functions.sort();
    assert_eq!(functions, ["Depot::claim", "Depot::deliver", "Depot::label", "Depot::redeem"], "{}", said.out);
    api(&sandbox, 500, "depot.hpp --class Depot -- -DFIXED").has(0, &["PASS"]);
}

#[test]
fn a_header_without_a_type_is_a_module() {
    api(&libraries(), 1, "ids.h -- ids.c").has(1, &["ids.h: 1 bug", "| colour_"]);
}

#[test]
fn strings_come_from_comments_and_tests_but_no_path_if_files_are_opened() {
    let sandbox = libraries();
    api(&sandbox, 30, "routes.h -- routes.c").has(1, &[r#"routes_add(x, "/index") -> 1"#]);
    sandbox.write("test.c", "#include \"routes.h\"\nint main(void) { return routes_add(routes_new(), \"/tested\"); }");
    sandbox
        .shell("mkdir build; atomfix cc -g -shared -fPIC routes.c -o build/libr.so; atomfix cc test.c build/libr.so -o build/test")
        .has(0, &[]);
    api(&sandbox, 30, "build").has(1, &[r#"routes_add(x, "/tested") -> 1"#]);
    sandbox.shell(r#"sed -i 's/int is_new = 1;/int open(const char *, int), is_new = open(route, 0) < 0;/' routes.c"#).has(0, &[]);
    api(&sandbox, 5, "routes.h -- routes.c").has(4, &["INCONCLUSIVE"]);
}

#[test]
fn a_build_directory_is_searched_by_its_suspects_with_the_includes_of_its_units() {
    let sandbox = libraries();
    sandbox.shell("sh -e kit.sh").has(0, &[]);
    let said = api(&sandbox, 40, "build --coverage");
    let said = said.has(1, &["ids.h: 40 scenarios", "left out ring_init: it constructs the object", "(--class reports them): tally_note"]);
    assert_eq!(bugs(&sandbox, "function"), ["tally_next"], "{}", said.out);
    let report: Value = serde_json::from_str(&sandbox.read("out.json")).expect("JSON");
    assert_eq!(report["tests"][0]["name"], "struct tally");
    assert!(report["coverage"]["files"].to_string().contains("kit.c"), "{report}");
    assert_eq!(sandbox.shell("atomfix api build --timeout 0.001").out.matches("the search budget ran out before this type").count(), 2);
}

#[test]
fn a_type_may_lock_through_wrappers_or_a_hook() {
    for (mutex, lock) in [("void *", "lock_counter(c)"), ("pthread_mutex_t *", "hook(c->mutex)")] {
        let sandbox = Sandbox::new();
        let functions = "struct counter *counter_new(void);\nint counter_next(struct counter *c);";
        sandbox.write("counter.h", format!("#include <pthread.h>\nstruct counter {{ {mutex}mutex; int last; }};\n{functions}\n"));
        let source = r#"#include <stdlib.h>
            #include "counter.h"
            static void lock(void *mutex) { pthread_mutex_lock(mutex); }
            static void unlock(void *mutex, int unused) { pthread_mutex_unlock(mutex); }
            static void lock_counter(struct counter *c) { lock(c->mutex); }
            void (*hook)(void *) = lock, (*unhook)(void *, int) = unlock;
            struct counter *counter_new(void) { struct counter *c = calloc(1, sizeof *c); c->mutex = calloc(1, 64); return c; }
            int counter_next(struct counter *c) { LOCK; c->last++; unhook(c->mutex, 0); return c->last; }"#;
        sandbox.write("counter.c", source.replace("LOCK", lock));
        sandbox.shell("mkdir build; atomfix cc -g -shared -fPIC counter.c -o build/libcounter.so").has(0, &[]);
        api(&sandbox, 20, "build").has(1, &["counter_next is not atomic"]);
    }
}

#[test]
fn a_forgotten_lock_is_a_bug_in_a_build_directory() {
    let sandbox = Sandbox::new();
    sandbox.write("c.h", "#include <pthread.h>\nclass Counter { pthread_mutex_t mutex{}; int count = 0; public: int up(); int now(); };");
    let now = "int Counter::now() { pthread_mutex_lock(&mutex); int seen = count; pthread_mutex_unlock(&mutex); return seen; }";
    sandbox.write("c.cpp", format!("#include \"c.h\"\nint Counter::up() {{ return ++count; }}\n{now}"));
    sandbox.shell("mkdir build; atomfix c++ -g -shared -fPIC c.cpp -o build/libc1.so").has(0, &[]);
    api(&sandbox, 25, "build").has(1, &["Counter::up is not atomic"]);
}
