//! Tests of `timers`.

use super::*;

/// Each timer is when it is set, when it ends, and its span and stall in milliseconds. Returns when those end that are crossed.
fn crossed_of(timers: &[[u64; 4]]) -> Vec<u64> {
    let timer = |&[since, step, span, stall]: &[u64; 4]| Timer { step, since, span: span * 1_000_000, stall: stall * 1_000_000 };
    crossed(&timers.iter().map(timer).collect()).iter().map(|timer| timer.step).collect()
}

#[test]
fn only_a_long_stall_crosses_timers() {
    assert_eq!(crossed_of(&[[1, 2, 50, 4], [3, 4, 50, 5]]), [0_u64; 0]);
    assert_eq!(crossed_of(&[[1, 2, 50, 4], [3, 4, 50, 6]]), [4]);
    assert_eq!(crossed_of(&[[1, 2, 50, 4], [3, 6, 1000, 900], [4, 7, 5, 0], [8, 9, 5, 0], [10, 11, 0, 0]]), [6, 7, 11]);
}
