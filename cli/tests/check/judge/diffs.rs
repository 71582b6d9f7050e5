//! The diffs that `fix --try` reads or refuses, and what it reports.

use serde_json::Value;

use super::{LOCKED_ADD, LOCKED_IS_EMPTY, cache, tried, write_diff};
use crate::check::sandbox::Sandbox;

pub(super) fn result(sandbox: &Sandbox) -> Value {
    sandbox.shell(concat!("/usr/bin/jsonschema -i out.json '", env!("CARGO_MANIFEST_DIR"), "/../docs/schemas/fix.json'")).has(0, &[]);
    serde_json::from_str::<Value>(&sandbox.read("out.json")).expect("JSON")["results"][0].take()
}

#[test]
fn a_diff_is_read_as_mail_and_editors_leave_it_and_no_source_changes() {
    let sandbox = cache();
    write_diff(&sandbox, &[LOCKED_ADD, LOCKED_IS_EMPTY]);
    let (diff, source) = (sandbox.read("my.patch"), sandbox.read("cache.c"));
    let mail = format!("Subject: [PATCH] Lock the count\n\n---\n cache.c | 4 +++-\n\n{diff}-- \n2.47.0\n\n");
    let windows = format!("\u{feff}{}", diff.replace('\n', "\r\n"));
    let without_prefix = diff.replace("--- a/", "--- ").replace("+++ b/", "+++ ").replace("\n \n", "\n\n").trim_end().to_owned();
    for text in [mail, windows, without_prefix] {
        sandbox.write("my.patch", text);
        sandbox.atomfix(&["fix", "./app", "--try", "my.patch"]).has(0, &["verified"]);
    }
    assert_eq!(sandbox.read("cache.c"), source);
}

#[test]
fn a_diff_that_cannot_be_judged_gets_one_error() {
    let sandbox = cache();
    let elsewhere = Sandbox::new();
    elsewhere.write("notes.c", "old\n");
    std::os::unix::fs::symlink(elsewhere.path("notes.c"), sandbox.path("link.c")).expect("a link");
    let diff = |path: &str| format!("--- {path}\n+++ {path}\n@@ -1 +1 @@\n-old\n+new\n");
    sandbox.write("notes.txt", "old\n");
    for (text, error) in [
        (diff("a/cache.c"), "does not apply to a/cache.c"),
        (diff("a/gone.c"), "a/gone.c, which does not exist"),
        (diff("a/../notes.c"), "lies outside the source tree"),
        (diff(&elsewhere.path("notes.c").display().to_string()), "lies outside the source tree"),
        (diff("a/link.c"), "lies outside the source tree"),
        (diff("a/notes.txt"), "it edits no source of ./app"),
        ("--- a/cache.h\n+++ /dev/null\n@@ -1 +0,0 @@\n-old\n".to_owned(), "does not apply to a/cache.h"),
        ("Lock the count.\n".to_owned(), "not a unified diff"),
    ] {
        sandbox.write("my.patch", text);
        sandbox.atomfix(&["fix", "./app", "--try", "my.patch"]).has(2, &["my.patch: ", error, "help: "]);
    }
    assert_eq!(elsewhere.read("notes.c"), "old\n");
}

#[test]
fn a_failure_that_is_left_comes_with_a_schedule_for_the_patched_program() {
    let sandbox = cache();
    tried(&sandbox, &[("cache.c", "next(cache->count);", "1 + cache->count + 0 * next(0);")])
        .has(1, &["leaves a failure: assert", "tried.schedule"]);
    let replay = "patch -p1 < my.patch; atomfix cc -O1 -pthread cache.c cache_test.c -o app; atomfix replay app.atomfix/tried.schedule";
    sandbox.shell(replay).has(1, &["cache_count(&cache) == 2"]);
}

#[test]
fn json_has_the_interleaving_the_other_uses_and_each_verdict() {
    let sandbox = cache();
    write_diff(&sandbox, &[LOCKED_ADD]);
    sandbox.atomfix(&["fix", "./app", "--try", "my.patch", "--json", "out.json"]).has(1, &[]);
    let judged = result(&sandbox);
    assert_eq!((&judged["tried"]["verified"], &judged["tried"]["refusals"][0]["rule"]), (&false.into(), &"coverage".into()));
    assert_eq!(judged["tried"]["refusals"][0]["lines"][0]["function"], "cache_is_empty");

    sandbox.shell("atomfix cc -g -pthread cache.c cache_test.c -o app; atomfix fix ./app --patch app.patch --json out.json").has(0, &[]);
    let bug = &result(&sandbox)["bugs"][0];
    assert_eq!(bug["interleaving"][0]["stack"][0]["function"], "cache_add");
    let mutexes = |function: &str| {
        bug["uses"].as_array().expect("uses").iter().find(|own| own["function"] == function).map(|own| own["mutexes"].to_string())
    };
    assert_eq!([mutexes("cache_count"), mutexes("cache_is_empty")], [Some(r#"["cache::mutex"]"#.to_owned()), Some("[]".to_owned())]);
    assert_eq!(bug["candidates"].as_array().and_then(|all| all.last()).map(|last| &last["verified"]), Some(&true.into()));
    assert!(sandbox.read("app.patch").ends_with(bug["patch"]["diff"].as_str().expect("a diff")));
    sandbox.atomfix(&["fix", "./app", "--try", "app.patch"]).has(0, &["verified"]);
}
