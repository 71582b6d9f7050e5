//! The examples of Weeratunge et al., with exact expectations. Where a drawing did not survive in our copy of the paper, the graph is rebuilt
//! from its prose, and the test says so.

use crate::support::{constraint_sets, infer_checked, infer_without, operations, parse};
use inference::Optimization;

#[track_caller]
fn check(text: &str, expected: &[&str]) {
    let case = parse(text);
    let inferred = infer_checked(&case);
    assert_eq!(operations(&case, &inferred.plan), expected, "refused: {:?}", inferred.plan.refused);
}

#[test]
fn figure_1_both_branches_are_locked_though_one_never_ran() {
    check(
        "fn foo
           1: - -> 2 3
           2: write P -> 3
           3: read P -> 4 5
           4: read P -> 5
           5: return
         pair foo 3 4 X",
        &[
            "foo before 2: P acquire X",
            "foo before 3: P acquire X",
            "foo 2->3: P release 2",
            "foo 3->5: P release 3",
            "foo 4->5: P release 3",
        ],
    );
}

/// Rebuilt from the prose: x is accessed at 2, 7, 9, 12; lc(4) = lc(2) ∪ lc(3); 5 is on no path from 2 to 7; 7 is on all paths from 6.
const FIGURE_7: &str = "
    fn foo
      1: - -> 2 3
      2: read x -> 4
      3: - -> 4
      4: - -> 5 6
      5: - -> 11
      6: - -> 7
      7: read x -> 8
      8: - -> 9 10
      9: read x -> 13
      10: - -> 11
      11: - -> 12
      12: read x -> 13
      13: return
    pair foo 2 12 X
    pair foo 2 7 R
    pair foo 7 12 R";

#[test]
fn figure_7_constraint_sets() {
    let case = parse(FIGURE_7);
    let inferred = infer_checked(&case);
    let expected = [
        "0: N",
        "1: N",
        "2: X(2,12) R(2,7)",
        "3: N",
        "4: X(2,12) R(2,7) N",
        "5: X(2,12) N",
        "6: R(2,7) N",
        "7: R(2,7) R(7,12)",
        "8: R(7,12)",
        "9: N",
        "10: R(7,12)",
        "11: X(2,12) R(7,12) N",
        "12: X(2,12) R(7,12) N",
        "13: N",
    ];
    assert_eq!(constraint_sets(&case, &inferred, "foo", "x"), expected);
}

#[test]
fn figure_7_operations_and_the_two_releases_that_are_left_out() {
    // Left out: the release of R(2,7) on 4->5, where X(2,12) stays, and on 7->8, since 7 has acquired anew.
    check(
        FIGURE_7,
        &[
            "foo before 2: x acquire X",
            "foo before 7: x acquire R",
            "foo before 9: x acquire R",
            "foo before 12: x acquire R",
            "foo 4->6: x degrade 2",
            "foo 8->9: x release 7",
            "foo 9->13: x release 9",
            "foo 12->13: x release 12",
        ],
    );
}

#[test]
fn figure_7_without_optimizations_has_the_second_of_these_releases_again() {
    let case = parse(FIGURE_7);
    let all = infer_without(&case, &Optimization::ALL);
    assert!(all.certificate.checked, "{:?}", all.certificate.wrong);
    let with = operations(&case, &infer_checked(&case).plan);
    let without = operations(&case, &all.plan);
    let more: Vec<&String> = without.iter().filter(|line| !with.contains(line)).collect();
    // At 7 and at 12 the lock is acquired anew, so no hold of 2 or 7 is left behind them. On 4->5 the hold of 2 stays, and an operation of
    // ours names no mode, so there is nothing to place.
    assert_eq!(more, ["foo 7->8: x release 2", "foo 12->13: x release 2", "foo 12->13: x release 7"]);
    assert_eq!(without.len(), with.len() + more.len());
    let saved = |plan: &model::plan::Plan| plan.savings.iter().map(|saving| saving.operations).collect::<Vec<_>>();
    assert_eq!(saved(&infer_checked(&case).plan), [3, 0, 0, 0]);
    assert_eq!(saved(&all.plan), [0; 4]);
}

#[test]
fn a_may_access_between_does_not_end_a_pair() {
    // x is read at 2, log() at 6 may touch x, and x is written at 9: the paper's `conflict` would drop (2, 9) at 6.
    check(
        "fn foo
           2: read x -> 6
           6: call log -> 9
           9: write x -> 10
           10: return
         fn log
           1: - -> 2 3
           2: read x -> 3
           3: return
         pair foo 2 9 X",
        &["foo before 2: x acquire X", "foo 9->10: x release 2", "log before 2: x acquire R", "log 2->3: x release 2"],
    );
}

#[test]
fn figure_2_the_read_region_is_released_on_the_false_branch_and_upgraded_at_867() {
    // Without LOCK_log, whose hoist is a test of deadlock resolution.
    check(
        "fn new_file
           805: call is_open -> 806
           806: - -> 830 900
           830: read log_type -> 834
           834: call is_open -> 867
           867: call close -> 870
           870: call open -> 900
           900: return
         fn insert
           311: call is_open -> 312
           312: - -> 1922 1930
           1922: call is_open -> 1930
           1930: return
         fn is_open
           150: read log_type -> 151
           151: return
         fn close
           1496: write log_type -> 1497
           1497: return
         fn open
           143: write log_type -> 144
           144: return
         pair new_file 805 830 R via @is_open 150 @new_file 830
         pair new_file 830 834 R via @new_file 830 @is_open 150
         pair new_file 834 867 R via @is_open 150 @close 1496
         pair new_file 867 870 X via @close 1496 @open 143
         pair insert 311 1922 R via @is_open 150 @is_open 150",
        &[
            "new_file before 805: log_type acquire U",
            "new_file before 867: log_type acquire X",
            "new_file 806->900: log_type release 805",
            "new_file 870->900: log_type release 867",
            "insert before 311: log_type acquire R",
            "insert 312->1930: log_type release 311",
            "insert 1922->1930: log_type release 311",
            "is_open before 150: log_type acquire R",
            "is_open 150->151: log_type release 150",
            "close before 1496: log_type acquire X",
            "close 1496->1497: log_type release 1496",
            "open before 143: log_type acquire X",
            "open 143->144: log_type release 143",
        ],
    );
}
