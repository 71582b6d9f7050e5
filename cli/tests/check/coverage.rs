//! `--coverage`. In the projects of `coverage/`, each line with a point has its kind and state behind `//=`, and no other line has one.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::check::cargo::{shell, unpacked};
use crate::check::reports::browse;
use crate::check::sandbox::{Said, Sandbox};

const TEST: &str = "sh build.sh; atomfix test ./app";

/// Each suspect is its kind, its calls and those of its conflict.
fn check(files: &str, command: &str, suspects: &[&str]) -> (Sandbox, Said) {
    let sandbox = unpacked(files);
    let said = shell(&sandbox, &format!("{command} --max-schedules 300 --json out.json")).has(0, &["1 passed"]);
    let coverage = serde_json::from_str::<Value>(&sandbox.read("out.json")).expect("JSON")["coverage"].take();
    let list = |value: &Value| value.as_array().expect("a list").clone();
    let name = |path: &str| path.rsplit('/').next().expect("a name").to_owned();
    let (mut expected, mut found) = (BTreeSet::new(), BTreeSet::new());
    for (path, text) in files.split("--- ").filter_map(|file| file.split_once('\n')) {
        expected.extend((1..).zip(text.lines()).filter_map(|(n, line)| Some(format!("{}:{n} {}", name(path), line.split_once("//= ")?.1))));
    }
    for file in list(&coverage["files"]) {
        let point = |own: &Value| format!("{}:{} {} {}", name(&file["file"].to_string()), own["line"], own["kind"], own["state"]);
        found.extend(list(&file["points"]).iter().map(|own| point(own).replace('"', "")));
    }
    assert_eq!(&found - &expected, &expected - &found);
    let suspect = |own: &Value| format!("{} {} {}", own["kind"], own["calls"], own["conflict"]["calls"]).replace('"', "");
    assert_eq!(list(&coverage["suspects"]).iter().map(suspect).collect::<Vec<_>>(), suspects);
    (sandbox, said)
}

#[test]
fn a_library_is_covered_through_its_wrappers_with_its_unlinked_code_in_every_format() {
    let suspects = [
        "split-section [pop] [put]",
        "unguarded-notification [shut] [drain]",
        "unguarded-access [init] [pop]",
        "split-atomic [count] [count_well]",
    ];
    let (sandbox, said) = check(include_str!("coverage/library.txt"), &format!("{TEST} --lcov out.info --html page.html"), &suspects);
    said.has(0, &["4       5       2      36%  store.c", "1. unlinked.c:5,6: take releases store::mutex", "store::size (never ran)"]);
    let lcov = sandbox.read("out.info");
    for part in [
        "/store.c\nBRDA:2,0,0,1\nBRDA:2,0,1,1\n",
        "BRDA:11,0,0,1\nBRDA:11,0,1,0\nBRDA:13,0,0,-\n",
        "BRF:22\nBRH:13\n",
        "\nDA:11,1\nDA:13,0\n",
        "LF:11\nLH:9\n",
    ] {
        assert!(lcov.contains(part), "{part}: {lcov}");
    }
    let script = "'colors=' + new Set([9, 10, 11, 13].map(n => getComputedStyle(document.getElementById('f1-' + n)).backgroundColor)).size,
        'dead=' + [...document.links].filter(link => !document.querySelector(link.hash)).length";
    for said in browse(&sandbox, script) {
        said.has(0, &["colors=4 dead=0", "img src=x", "suspect 1 section: never", "through pop"]);
    }
    shell(&sandbox, "atomfix test ./app --lcov store.c").has(2, &["would overwrite a source file"]);
    shell(&sandbox, "atomfix test ./app --coverage --slurm 2").has(2, &["coverage is not gathered"]);
}

#[test]
fn the_standard_library_counts_for_its_caller_and_a_template_once() {
    let suspects = [
        "unguarded-notification [List::finish] [List::wait]",
        "split-section [List::add_first] [List::add,List::add_first]",
        "unguarded-access [Limit::set] [Limit::get]",
    ];
    check(include_str!("coverage/header.txt"), &format!("{TEST} --coverage"), &suspects);
}

#[test]
fn only_the_workspace_of_a_rust_test_is_covered() {
    let [double, count] = ["double", "count"].map(|name| format!("[tally::Tally::{name},tally::adds::{{closure#0}},tally::adds]"));
    let suspects = [&*format!("split-section {double} {double}"), &format!("split-atomic {count} {count}")];
    check(include_str!("coverage/crate.txt"), "cargo atomfix test --coverage", &suspects);
}
