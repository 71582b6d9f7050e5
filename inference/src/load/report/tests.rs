//! Tests of `report`.

use super::*;

const LOG: &str = "WARNING: ThreadSanitizer: data race (pid=7)
  Atomic write of size 4 at 0x55 by thread T2 (mutexes: write M0):
    #0 Bag<int>::put(int (*)(int)) const /ci/bag.h:12:7 (app+0x11) (BuildId: 9f)
a line of the test
    #1 main::{lambda()#2}::operator()() ../main.cpp:30 (app+0x22)

  Previous read of size 4 at 0x55 by main thread:
    [failed to restore the stack]

  Location is heap block of size 8 at 0x55 allocated by main thread:
    #0 malloc <null> (app+0x33)
";

#[test]
fn a_report_has_its_two_stacks_only() {
    let frame = |function: &str, file: &str, line, column| Frame { function: function.into(), file: file.into(), line, column };
    let stack = vec![
        frame("Bag<int>::put(int (*)(int)) const", "/ci/bag.h", 12, 7),
        frame("main::{lambda()#2}::operator()()", "../main.cpp", 30, 0),
    ];
    assert_eq!(races(LOG), [[Access { writes: true, stack }, Access { writes: false, stack: Vec::new() }]]);
}

#[test]
fn prefixes_colors_and_repeats_change_nothing() {
    for (before, after) in [("2026-05-01T10:00:00.1Z 12: ", ""), ("> ", "  \r"), ("\x1b[1m\x1b[34m", "\x1b[0m"), ("#14 3.5 ", "\n")] {
        let log: String = LOG.lines().map(|line| format!("{before}{line}{after}\n")).collect();
        assert_eq!(races(&log.repeat(2)), races(LOG), "{before}");
    }
}

#[test]
fn a_copy_from_a_web_page_may_have_other_spaces() {
    assert_eq!(races(&LOG.replace(' ', "\u{a0}")), races(LOG));
}

#[test]
fn a_report_that_is_cut_off_does_not_join_the_next() {
    assert_eq!(races(&format!("  Read of size 1 at 0x1 by thread T1:\n    #0 f a.c:1\n{LOG}")), races(LOG));
}
