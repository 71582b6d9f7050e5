//! Tests of `pool`.

use super::*;

#[test]
fn the_caller_gets_ticks_while_a_job_runs() {
    let ((tick, ticks), mut results) = (mpsc::channel(), Vec::new());
    let job = Job { item: ticks, weight: 1.0, is_serial: false };
    let done = |result| match result {
        Some(result) => results.push(result),
        None => _ = tick.send(()),
    };
    run(vec![job], 1, || Duration::ZERO, |ticks, _| ticks.recv_timeout(Duration::from_secs(60)), done);
    assert_eq!(results, [Ok(())]);
}

#[test]
fn a_slow_job_takes_at_most_half_of_the_weight_of_the_others() {
    for (seconds, expected) in [([0, 1, 3], vec![1.0, 1.75, 3.25]), ([0; 3], vec![2.0; 3])] {
        let mut weights = vec![2.0; 3];
        favor_slow(seconds.map(Duration::from_secs).into_iter().zip(&mut weights).collect());
        assert_eq!(weights, expected);
    }
}
