//! What atomfix stores of a test's input is closed to other users, and it prints none of a test's variables.

use crate::check::sandbox::{LOST_UPDATE, Sandbox, compiled};

/// The files that have a secret, and then those of them that other users can read.
fn secrets(sandbox: &Sandbox) -> [String; 2] {
    let grep = "-exec grep -laE 'hunter2|104,117,110,116,101,114,50' {} +";
    ["", "-type d ! -perm /011 -prune -o -perm /044"]
        .map(|open| sandbox.shell(&format!("find app.atomfix {open} -type f {grep} || true")).good().out)
}

#[test]
fn the_files_input_arguments_and_variables_of_a_profiled_command_are_private() {
    let sandbox = compiled(LOST_UPDATE);
    sandbox.write("key", "hunter2");
    sandbox.write("test.sh", "TOKEN=hunter2 ./app key hunter2 <key");
    let profile = "atomfix profile ./app --seed 1 --runs 3 --no-experiments";
    sandbox.shell(&format!("umask 022; {profile} --swap -- sh test.sh; {profile} -- hunter2")).good();
    let [all, open] = secrets(&sandbox);
    assert!(["/input", "/key", "/arguments", ".json"].iter().all(|name| all.contains(name)), "{all}");
    assert_eq!(open, "");

    // Earlier releases left all of it open.
    sandbox.shell("chmod -R go+rX app.atomfix; atomfix infer ./app").good();
    assert_eq!(secrets(&sandbox), [all, String::new()]);
    // A program that has dropped its rights still loads its instrumented libraries.
    assert_eq!(sandbox.shell("stat -c %a app.atomfix app.atomfix/build").good().out, "755\n755\n");
}

#[test]
fn no_report_has_a_tests_variables_and_its_failure_still_replays_with_them() {
    let needs = "if (!getenv(\"TOKEN\") || !getenv(\"odd.name\") || strlen(getenv(\"TOKEN\")) != 10) return 0;\n  pthread_t t;";
    let sandbox = compiled(&format!("#include <stdlib.h>\n#include <string.h>\n{}", LOST_UPDATE.replace("pthread_t t;", needs)));
    let variables = "set_tests_properties(one PROPERTIES ENVIRONMENT \"TOKEN=hunter2 '$;odd.name=hunter2\")";
    sandbox.write("CTestTestfile.cmake", format!("add_test(one ./app)\n{variables}"));
    let said =
        sandbox.test(". -v --fail-on-timing --json out.json --junit out.xml --sarif out.sarif --html out.html").has(1, &["fill == 2"]);
    let reports = ["json", "xml", "sarif", "html"].map(|format| sandbox.read(format!("out.{format}")));
    assert!(reports.iter().chain([&said.out, &said.err]).all(|text| !text.contains("hunter2")), "{said:?}");
    assert_eq!(secrets(&sandbox)[1], "");
    let replay = said.out.lines().find_map(|line| line.strip_prefix("  to reproduce: ")).expect("a command");
    sandbox.shell(replay).has(1, &["the same failure"]);
}
