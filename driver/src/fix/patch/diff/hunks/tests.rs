//! Tests of `hunks`.

use super::*;

#[test]
fn hunks_without_context_go_where_their_old_lines_say() {
    let applied = |hunks: &str| {
        let text = format!("--- a\n+++ b\n{hunks}");
        apply(b"x\nlock\nx\nend\n", &Patch::from_bytes(text.as_bytes()).unwrap()).map(|new| String::from_utf8(new).unwrap())
    };
    assert_eq!(applied("@@ -3 +2,0 @@\n-x\n").unwrap(), "x\nlock\nend\n");
    assert_eq!(applied("@@ -0,0 +1 @@\n+top\n@@ -2,0 +4 @@\n+y\n").unwrap(), "top\nx\nlock\ny\nx\nend\n");
    assert_eq!(applied("@@ -1 +0,0 @@\n-lock\n@@ -2,0 +2 @@\n+y\n").unwrap(), "x\nx\ny\nend\n");
    assert_eq!(applied("@@ -3 +2,0 @@\n-z\n").unwrap_err(), "hunk 1 matches no lines");
}

#[test]
fn lines_that_stay_keep_their_ends() {
    let patch = Patch::from_bytes(b"--- a\n+++ b\n@@ -2,2 +2,2 @@\n b\n-c\n+x\n").unwrap();
    assert_eq!(apply(b"a\r\nb\r\nc\r\nd\r\n", &patch).unwrap(), b"a\r\nb\r\nx\nd\r\n");
}
