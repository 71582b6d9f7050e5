//! Tests of `filter`.

use super::*;

#[test]
fn tests_are_selected_as_by_libtest() {
    let tests = [("a::b", false), ("a::bc", false), ("slow", true)].map(|(name, is_ignored)| Test { name: name.into(), is_ignored });
    for (arguments, expected) in [
        ("", "a::b a::bc"),
        ("bc slow --include-ignored", "a::bc slow"),
        ("--exact a::b", "a::b"),
        ("--skip a::b", ""),
        ("--exact --skip=a::b", "a::bc"),
        ("--ignored", "slow"),
    ] {
        let filter = Filter::parse(arguments.split_whitespace().map(String::from)).expect("known arguments");
        let run: Vec<_> = tests.iter().filter(|test| filter.selects(test) && !filter.ignores(test)).map(|test| &*test.name).collect();
        assert_eq!(run.join(" "), expected, "{arguments}");
    }
    for wrong in ["--skip", "--ignored --include-ignored", "--bench"] {
        assert!(Filter::parse(wrong.split(' ').map(String::from)).is_err(), "{wrong}");
    }
}
