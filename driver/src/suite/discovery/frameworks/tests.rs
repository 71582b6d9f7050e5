//! Tests of `frameworks`.

use super::*;

fn check(framework: Framework, listing: &str, expected: &[&str]) {
    assert_eq!(framework.names(listing).iter().map(|name| framework.selector(name)).collect::<Vec<_>>(), expected);
}

#[test]
fn googletest_cases_lose_their_comments_and_disabled_ones_are_left_out() {
    let listing = "Running main() from gtest_main.cc\nA.\n  b\n  DISABLED_c\nAll/P.  # TypeParam = int\n  d/0  # GetParam() = 1\n";
    check(Framework::GoogleTest, listing, &["--gtest_filter=A.b", "--gtest_filter=All/P.d/0"]);
}

#[test]
fn googletest_names_may_have_spaces_and_separators() {
    let listing = "A/unsigned int.  # TypeParam = unsigned int\n  b\nA/x-y::z.\n  b\n";
    check(Framework::GoogleTest, listing, &["--gtest_filter=A/unsigned int.b", "--gtest_filter=A/x?y??z.b"]);
}

#[test]
fn glib_cases_are_paths() {
    check(Framework::GLib, "TAP version 13\n# random seed: R0\n1..2\n# Start of a tests\n/a/b\n# /a/c\n", &["/a/b", "/a/c"]);
}

#[test]
fn acutest_cases_follow_a_heading() {
    check(Framework::Acutest, "Unit tests:\n  sends twice\n  closes\n", &["sends twice", "closes"]);
}

#[test]
fn names_of_catch2_and_doctest_are_escaped() {
    check(Framework::Catch2, "a, [b]\n\"#1\"\n-1\n", &[r"a\, \[b\]", "#1", r"\-1"]);
    check(Framework::Doctest, "[doctest] listing\n======\na, b\n======\n[doctest] unskipped: 1\n", &[r"--test-case=a\, b"]);
}
