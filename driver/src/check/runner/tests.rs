//! Tests of `runner`.

use super::*;

#[test]
fn a_run_gets_no_more_than_is_left_and_does_not_begin_after_the_end() {
    let given = |whole: Option<u64>, left| {
        let limits = Limits { whole: whole.map(Duration::from_secs), step: Duration::MAX, stop: || false };
        within(limits, Duration::from_secs(left)).map(|limits| limits.whole.unwrap().as_secs())
    };
    assert_eq!([given(Some(5), 9), given(Some(5), 2), given(None, 3), given(Some(5), 0)], [Some(5), Some(2), Some(3), None]);
}
