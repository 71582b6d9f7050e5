//! Tests of `adapt`.

use super::*;

/// How many of 20 runs have each level.
fn levels(passes: impl Fn(Delays) -> bool) -> [usize; 4] {
    let mut adaptation = Adaptation::default();
    let run = |_| {
        let delays = adaptation.delays();
        adaptation.record(if passes(delays) { Ending::Passed } else { Ending::Status(1) });
        delays
    };
    let all: Vec<Delays> = (0..20).map(run).collect();
    LEVELS.map(|level| all.iter().filter(|delays| **delays == level).count())
}

#[test]
fn runs_are_serial_once_a_head_start_has_failed_too() {
    let mut adaptation = Adaptation::default();
    let run = |_| {
        let is_serial = adaptation.is_serial();
        adaptation.record(if is_serial { Ending::Passed } else { Ending::Status(1) });
        is_serial
    };
    let serial: Vec<bool> = (0..20).map(run).collect();
    assert_eq!((serial.iter().position(|&one| one), serial.iter().filter(|&&one| one).count()), (Some(3), 10));
}

#[test]
fn delays_shrink_until_runs_pass() {
    assert_eq!(levels(|_| true), [15, 0, 5, 0]);
    assert_eq!(levels(|delays| delays != Delays::Full), [3, 12, 5, 0]);
    assert_eq!(levels(|delays| delays == Delays::Staggered), [3, 3, 3, 11]);
}
