//! Tests of the budget of a check.

use super::*;

const SHARES: [Share; 5] =
    [Share::Opening, Share::Guided, Share::Prediction, Share::OnTop { used: Duration::from_secs(20) }, Share::Recheck { schedules: 300 }];

/// The executions and seconds of each stage; 0 for no limit.
fn shares(executions: Option<u64>, seconds: Option<u64>) -> [(u64, u64); 5] {
    let whole = Budget { executions, time: seconds.map(Duration::from_secs) };
    SHARES.map(|stage| whole.share(stage)).map(|share| (share.executions.unwrap_or(0), share.time.unwrap_or_default().as_secs()))
}

#[test]
fn without_a_bound_on_executions_the_time_is_divided() {
    assert_eq!(shares(None, Some(80)), [(100, 40), (0, 40), (0, 60), (0, 20), (1200, 80)]);
    assert_eq!(shares(None, None), [(100, 0), (0, 0), (0, 0), (50_000, 10), (1200, 10)]);
}

#[test]
fn a_race_gets_time_for_a_few_schedules_and_keeps_to_the_bound() {
    let aimed = |executions, each| {
        Budget { executions, time: Some(Duration::from_secs(20)) }.share(Share::Aim { races: 4, execution: Duration::from_secs(each) })
    };
    let expected = [(64, 5), (64, 9), (64, 20), (10, 20)].map(|(most, seconds)| Budget::new(most, Duration::from_secs(seconds)));
    assert_eq!([aimed(None, 1), aimed(None, 3), aimed(None, 9), aimed(Some(10), 1)], expected);
}

#[test]
fn with_a_bound_on_executions_a_stage_has_all_the_time_that_is_left() {
    assert_eq!(shares(Some(400), Some(80)), [(100, 80), (200, 80), (300, 80), (100, 60 + 8), (400, 80)]);
    assert_eq!(shares(Some(400), None), [(100, 0), (200, 0), (300, 0), (100, 0), (400, 0)]);
}
