//! `atomfix api --scenario`, and the drafts for it.

use super::generated::{api, bugs, libraries};

#[test]
fn each_call_of_a_scenario_is_a_step_and_its_test_judges_a_patch() {
    let sandbox = libraries();
    let said = api(&sandbox, 1, "routes.h --scenario routes_scenario.c -- routes.c");
    said.has(1, &["routes_add is not atomic", "| int result = routes_add(x, out) -> 1 | routes_add(x, \"/home\") -> 1 |"]);
    sandbox.shell(&bugs(&sandbox, "replay")[0]).has(1, &["the same failure as recorded", "no sequential order gives"]);
    let edit = "sed '/#ifndef FIXED/,/#endif/d' routes.c | diff -u --label a/routes.c --label b/routes.c routes.c - >my.patch || true";
    let test = bugs(&sandbox, "source")[0].trim_end_matches(".c").to_owned();
    sandbox.shell(&format!("{edit}\natomfix fix {test} --try my.patch")).has(0, &["verified", "generated scenarios of routes "]);
    api(&sandbox, 1, "routes.h --scenario routes_scenario.c -- -DFIXED routes.c").has(0, &["PASS"]);
}

#[test]
fn a_statement_with_several_calls_need_not_be_atomic_and_a_misuse_is_no_bug() {
    let sandbox = libraries();
    let start = "#include \"routes.h\"\nroutes *r = routes_new();\nvoid thread_1() { routes_count(r); }\nvoid thread_2() { ";
    sandbox.write(
        "routes.h",
        format!("#ifdef __cplusplus\nextern \"C\" {{\n#endif\n{}#ifdef __cplusplus\n}}\n#endif\n", sandbox.read("routes.h")),
    );
    sandbox.write("loop.cpp", format!("{start} for (int n = 0; n < 2; n++) routes_add(r, n ? \"/a\" : \"/b\"); }}"));
    sandbox.write("misuse.cpp", format!("{start} r = nullptr; }}"));
    let said = api(&sandbox, 1, "routes.h --scenario loop.cpp --scenario misuse.cpp -- -DFIXED routes.c");
    said.has(0, &["PASS", "loop.cpp:4: this statement makes several calls", "misuse.cpp:3 fails (", "make their calls in the order 2, 1"]);
}

#[test]
fn a_type_whose_locks_never_ran_is_inconclusive_and_gets_a_draft_that_stays() {
    let sandbox = libraries();
    sandbox.shell("sed -i /index/d routes.h; mkdir build; atomfix cc -g -shared -fPIC routes.c -o build/libroutes.so").has(0, &[]);
    let draft = "build/api.atomfix/drafts/routes_add-routes_add.c";
    api(&sandbox, 20, "build").has(4, &["no mutating call used a lock", "or other arguments: routes_add", draft]);
    let completed = sandbox.read(draft).replace("\"a\"", "\"/a\"");
    api(&sandbox, 1, &format!("build --scenario {draft}")).has(4, &["no mutating call used a lock"]);
    sandbox.write(draft, &completed);
    api(&sandbox, 1, "build").has(4, &[draft]);
    api(&sandbox, 1, &format!("build --scenario {draft}")).has(1, &["routes_add(x, \"/a\") -> 1 | routes_add(x, \"/a\") -> 1"]);
}

#[test]
fn a_file_that_is_no_scenario_gets_one_message() {
    let sandbox = libraries();
    let calls = "f(); ".repeat(7);
    for (text, message) in [
        ("void set_up(void) {}", "it has no thread"),
        ("\nint thread_1(void) { return 0; }", "s.c:2: `thread_1` has a parameter or a result"),
        ("void thread_4(void) {}", "`thread_4` would never run"),
        ("int main(void) {}", "atomfix check"),
        ("void thread_1(void) { gone; }", "s.c:1: use of undeclared identifier"),
        (&format!("void f(void); void thread_1(void) {{ {calls} }} void thread_2(void) {{ {calls} }}"), "too many calls"),
    ] {
        sandbox.write("s.c", text);
        api(&sandbox, 1, "routes.h --scenario s.c").has(2, &[message]);
    }
}
