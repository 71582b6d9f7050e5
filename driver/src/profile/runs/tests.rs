//! Tests of `runs`.

use super::*;

#[test]
fn a_repair_waits_for_few_runs_that_last_until_their_limit() {
    let after = |endings: &[Ending], deadlocked| {
        let mut tally = Tally::default();
        endings.iter().for_each(|ending| tally.count(*ending, Vec::new()));
        tally.deadlocked = deadlocked;
        hangs(&tally)
    };
    assert!(after(&[Ending::Passed, Ending::TimedOut], 0) && after(&[Ending::TimedOut; 3], 0));
    assert!(!after(&[Ending::TimedOut], 0) && !after(&[Ending::Passed, Ending::TimedOut], 1) && !after(&[Ending::Status(1); 3], 0));
}
