//! Tests of `judge`.

use FailureKind::{Assert, DeadlockCondition, Livelock, Signal, UseAfterFree};

use super::*;

fn stalled(kind: FailureKind, owner: Owner) -> Evidence {
    Evidence { needs: Needs::Stall(Some(stall(owner))), ..Evidence::of(kind) }
}

fn stall(owner: Owner) -> Stall {
    Stall { length: Duration::from_secs(1), timer: String::new(), owner, missed_signal: None }
}

#[track_caller]
fn check(evidence: &Evidence, expected: Ruling) {
    assert_eq!(rule(evidence, Policy::ExcusesTiming), expected, "{evidence:?}");
}

#[test]
fn a_complete_search_in_which_no_schedule_ended_has_no_result() {
    let of = |schedules: u64, cut: u64| {
        let result = serde_json::json!({
            "program": "app", "build": model::report::Build::Original, "strategy": "dpor", "schedules": schedules, "cut": cut,
            "complete": true, "coverage": model::report::Coverage::All, "failures": [], "seconds": 1, "schedules_per_second": 1,
        });
        Verdict::of(&serde_json::from_value(result).expect("a result"), false)
    };
    assert_eq!([of(0, 0), of(3, 3), of(1, 0)], [Verdict::NoResult, Verdict::NoResult, Verdict::Complete]);
}

#[test]
fn a_long_stall_excuses_all_but_fatal_failures_at_timers_of_the_code_under_test() {
    check(&Evidence::of(Assert), Ruling::Bug);
    check(&stalled(Assert, Owner::CodeUnderTest), Ruling::Timing);
    for kind in [Signal, UseAfterFree, DeadlockCondition] {
        check(&stalled(kind, Owner::Test), Ruling::Timing);
        check(&stalled(kind, Owner::CodeUnderTest), Ruling::Bug);
    }
    for (kind, ruling) in [(Signal, Ruling::Timing), (DeadlockCondition, Ruling::Timing), (UseAfterFree, Ruling::Bug)] {
        check(&stalled(kind, Owner::Caller), ruling);
    }
    assert_eq!(rule(&stalled(Assert, Owner::Test), Policy::CountsTiming), Ruling::Bug);
}

#[test]
fn no_sleep_of_the_test_excuses_a_missed_signal() {
    let needs = Needs::Stall(Some(Stall { missed_signal: Some(String::new()), ..stall(Owner::Test) }));
    check(&Evidence { needs, ..Evidence::of(DeadlockCondition) }, Ruling::Bug);
}

#[test]
fn nothing_excuses_a_test_whose_plain_runs_fail() {
    check(&Evidence { plain: Plain::Fail, ..stalled(Assert, Owner::Test) }, Ruling::Bug);
    check(&Evidence { plain: Plain::Fail, baseline: Baseline::AllFail, ..Evidence::of(Assert) }, Ruling::Bug);
}

#[test]
fn what_is_not_known_is_no_matter_of_timing() {
    check(&Evidence { needs: Needs::Unknown, ..Evidence::of(Signal) }, Ruling::Doubtful(Doubt::MayBeTiming));
    check(&Evidence { replay: Replay::Differs, ..stalled(Signal, Owner::Test) }, Ruling::Doubtful(Doubt::NotRepeated));
    check(&Evidence { escape: Escape::Unknown, ..stalled(Livelock, Owner::Test) }, Ruling::Timing);
    check(&Evidence { escape: Escape::Unknown, ..Evidence::of(Livelock) }, Ruling::Doubtful(Doubt::MayBeLeft));
    check(&Evidence { escape: Escape::Yes, ..Evidence::of(Livelock) }, Ruling::InStep);
}

#[test]
fn a_memory_error_needs_no_confirmation_and_other_failures_do() {
    check(&Evidence { replay: Replay::Differs, baseline: Baseline::Spoiled, ..Evidence::of(UseAfterFree) }, Ruling::Bug);
    check(&Evidence { replay: Replay::Differs, ..Evidence::of(Assert) }, Ruling::Doubtful(Doubt::NotRepeated));
    check(&Evidence { lacks_signal: true, ..Evidence::of(Assert) }, Ruling::Doubtful(Doubt::LacksSignal));
    check(&Evidence { lacks_signal: true, ..Evidence::of(Signal) }, Ruling::Bug);
    check(&Evidence { replay: Replay::Unknown, ..Evidence::of(Assert) }, Ruling::Bug);
    check(&Evidence { baseline: Baseline::Spoiled, ..Evidence::of(Assert) }, Ruling::Doubtful(Doubt::Leftovers));
    check(&Evidence { baseline: Baseline::AllFail, plain: Plain::Pass, ..Evidence::of(Assert) }, Ruling::Doubtful(Doubt::Model));
    check(&Evidence { baseline: Baseline::AllFail, ..Evidence::of(Assert) }, Ruling::Doubtful(Doubt::Unconfirmed));
}
