//! Tests of `summary`.

use super::*;

fn shown(detail: Detail, entries: u32) -> String {
    let mut summary = Summary::new(detail);
    summary.add(Rank::Remark, "remark");
    summary.extend(Rank::Entry, 1..=entries);
    summary.add(Rank::Verbose, "hash");
    summary.add(Rank::Warning, "left");
    summary.add(Rank::Result, "next");
    summary.shown().join(" ")
}

#[test]
fn a_long_result_loses_its_remarks_and_then_its_last_entries() {
    assert_eq!(shown(Detail::Brief, 7), "remark 1 2 3 4 5 6 7 left next");
    assert_eq!(shown(Detail::Brief, 9), "1 2 3 4 5 6 7 left (-v shows 3 more lines) next");
    assert_eq!(shown(Detail::Full, 9), "remark 1 2 3 4 5 6 7 8 9 hash left next");
}

#[test]
fn a_heading_without_its_list_has_no_colon() {
    let mut summary = Summary::new(Detail::Brief);
    for _ in 0..5 {
        summary.extend(Rank::Result, ["a:", "b:"]);
        summary.add(Rank::Entry, "entry");
    }
    assert_eq!(summary.shown()[..3], ["a:", "b", "a:"]);
}
