//! The call stacks that `atomfix test` shows, and how they tell bugs apart.

use serde_json::{Value, json};

use crate::check::sandbox::Sandbox;

/// The report on these cases of `os_layer.c`.
#[track_caller]
fn report(names: &[&str], code: i32, texts: &[&str]) -> Value {
    let sandbox = Sandbox::new();
    for file in ["lib.c", "test.c"] {
        sandbox.write(file, include_str!("../verdicts/os_layer.c"));
    }
    sandbox.write("prebuilt.c", "void call_both(void (*first)(void), void (*second)(void)) { first(); second(); }");
    let tests: Vec<_> = names.iter().map(|name| format!("add_test({name} app {name})")).collect();
    sandbox.write("CTestTestfile.cmake", tests.join("\n"));
    let script = "cc -c prebuilt.c; atomfix cc -g -c lib.c; ar rc lib.a lib.o; atomfix cc -g -DTEST test.c lib.a prebuilt.o -o app
        atomfix test . --json out.json";
    sandbox.shell(script).has(code, texts);
    serde_json::from_str(&sandbox.read("out.json")).expect("JSON")
}

fn each(list: &Value, field: &str) -> Value {
    list.as_array().expect("a list").iter().map(|item| item[field].clone()).collect()
}

#[test]
fn hangs_in_one_wrapper_differ_by_the_calls_within_the_library() {
    let bugs = &report(&["a", "b", "stop"], 1, &["stack of t0", "in flush at lib.c:15", "in stop at lib.c:16"])["bugs"];
    assert_eq!(each(bugs, "tests"), json!([["a", "b"], ["stop"]]));
    assert_eq!(each(&bugs[1]["stacks"][0]["stack"], "function"), json!(["os_wait", "await", "stop", "main"]));
}

#[test]
fn a_use_after_free_has_the_stack_that_freed_its_own_block() {
    let stacks = &report(&["use"], 1, &["stack of t1 when it freed the memory", "in drop at lib.c:20"])["bugs"][0]["stacks"];
    assert_eq!(each(stacks, "role"), json!(["fails", "freed"]));
    assert_eq!(each(&stacks[0]["stack"], "function"), json!(["peek", "main"]));
}

#[test]
fn a_function_that_has_returned_to_prebuilt_code_is_no_caller() {
    let report = report(&["race"], 0, &["data race on raced"]);
    let accesses = report["tests"][0]["races"][0]["accesses"].as_array().expect("a race");
    let initial = accesses.iter().find(|access| access["thread"] == 0).expect("an access");
    assert_eq!(each(&initial["stack"], "function"), json!(["races", "main"]));
}
