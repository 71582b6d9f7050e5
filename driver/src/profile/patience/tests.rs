//! Tests of `patience`.

use super::*;

#[test]
fn the_limit_follows_the_longest_passing_run() {
    let after = |milliseconds: &[u64]| {
        let mut patience = Patience::default();
        milliseconds.iter().for_each(|&time| patience.passed_in(Duration::from_millis(time)));
        patience.limit().as_secs()
    };
    assert_eq!([after(&[]), after(&[1]), after(&[500, 1]), after(&[10_000])], [60, 5, 15, 60]);
}

#[test]
fn a_command_has_a_limit_once_it_has_passed() {
    let mut patience = Patience::default();
    assert_eq!(patience.limit_of_command(), None);
    patience.passed_in(Duration::from_secs(10));
    assert_eq!(patience.limit_of_command(), Some(Duration::from_secs(205)));
}
