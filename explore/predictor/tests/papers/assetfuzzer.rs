//! Lai, Cheung and Chan, "Detecting Atomic-Set Serializability Violations in Multithreaded Programs through Active Randomized Testing".

use predictor::candidates::{Pattern, Scope};
use predictor::fuzzer::direction;

use crate::papers::text::Trace;

/// Figure 3: `isLegal`, the start of the second thread, `creditInterest`, and the copy.
const ACCOUNT: &str = "1: ( ( +x Rc -x ) ( +x Rs -x ) ) create  2: ( +x Rc Wc Rs Ws -x )  1: ( ( +x Rc @copy -x @window ) ( +x Rs -x ) )";

#[test]
fn figure_3_has_one_potential_violation_and_no_race() {
    let trace = Trace::parse(1, ACCOUNT);
    assert_eq!(trace.candidates(Scope::All), ["9: 1Rc 2Wc 2Ws 1Rs"]);
    let candidate = &trace.analyze(Scope::All).candidates[0];
    assert_eq!((candidate.events[0], candidate.pause), (trace.named["copy"], trace.named["window"]));
}

#[test]
fn threads_pause_outside_the_vulnerable_window_lockset() {
    let trace = Trace::parse(1, ACCOUNT);
    let targets = direction(&trace.execution, &trace.analyze(Scope::All).candidates[0]).targets;
    assert_eq!(targets.iter().map(|target| (target.thread.0, target.releases)).collect::<Vec<_>>(), [(1, 1), (2, 0), (2, 1), (1, 1)]);
    assert_eq!(targets[1].entry, targets[1].context - 2, "the second thread waits before its lock");
}

#[test]
fn the_monitor_sees_the_violation_of_figure_4_and_none_in_figure_3() {
    let observed = |threads, text| Vec::from_iter(Trace::parse(threads, text).analyze(Scope::AtomicSets).observed.into_values());
    assert_eq!(observed(2, "1: ( ( +x Rc -x ) 2: ( +x Rc Wc Rs Ws -x ) 1: ( +x Rs -x ) )"), [Pattern::WritesInReads]);
    assert_eq!(observed(1, ACCOUNT), []);
}

#[test]
fn table_1_has_six_patterns_on_two_variables() {
    let check = |text, expected: &[&str]| assert_eq!(Trace::parse(2, text).candidates(Scope::AtomicSets), expected);
    check("1: ( Wx Wy ) 2: ( Wy Wx )", &["6: 1Wx 2Wy 2Wx 1Wy", "6: 2Wy 1Wx 1Wy 2Wx", "7: 1Wx 2Wy 1Wy 2Wx", "7: 2Wy 1Wx 2Wx 1Wy"]);
    check("1: ( Wx Wy ) 2: ( Ry Rx )", &["10: 2Ry 1Wx 2Rx 1Wy", "11: 1Wx 2Ry 1Wy 2Rx", "8: 1Wx 2Ry 2Rx 1Wy", "9: 2Ry 1Wx 1Wy 2Rx"]);
    check("1: ( Rx Ry ) 2: ( Ry Rx )", &[]);
    check("1: ( +l Wx Wy -l ) 2: ( +l Ry Rx -l )", &[]);
}

#[test]
fn variables_of_different_sets_make_no_pattern() {
    let mut trace = Trace::parse(2, "1: ( Wx Wy ) 2: ( Wx Wy )");
    trace.code.sets.clear();
    assert_eq!(trace.candidates(Scope::All), ["0: 2Wx 1Wx", "0: 2Wy 1Wy"]);
}
