//! Sorrentino, Farzan and Madhusudan, "PENELOPE: Weaving Threads to Expose Atomicity Violations".

use predictor::candidates::{Pattern, Scope, Units};
use predictor::penelope::{plan, schedule};

use crate::papers::text::Trace;

#[track_caller]
fn check(text: &str, expected: &[&str]) {
    let trace = Trace::parse(3, text);
    let candidates = trace.analyze(Scope::OneVariable).candidates;
    let schedules: Vec<String> = candidates.iter().map(|one| trace.show(&schedule(&trace.execution, one).unwrap())).collect();
    assert_eq!(schedules, expected, "{text}");
}

#[test]
fn figure_1_clears_the_source_between_its_size_and_its_iteration() {
    check("1: ( +v ( +c Rn -c ) ( +c Rn -c ) -v ) 2: ( +c Wn -c )", &["1+v 1+c 1Rn 1-c 2+c 2Wn"]);
    check("2: ( +c Wn -c ) 1: ( +v ( +c Rn -c ) ( +c Rn -c ) -v )", &["1+v 1+c 1Rn 1-c 2+c 2Wn"]);
}

#[test]
fn five_of_the_eight_triples_are_patterns() {
    for (triple, number) in [("RWW", 1), ("RWR", 2), ("WRW", 3), ("WWR", 4), ("WWW", 5), ("RRR", 0), ("RRW", 0), ("WRR", 0)] {
        let [first, remote, second] = [0, 1, 2].map(|n| &triple[n..=n]);
        let expected = Vec::from_iter((number > 0).then(|| format!("{number}: 1{first}x 2{remote}x 1{second}x")));
        assert_eq!(Trace::parse(2, &format!("1: ( {first}x {second}x ) 2: {remote}x")).candidates(Scope::OneVariable), expected);
    }
}

#[test]
fn a_read_between_two_writes_does_not_hide_their_window() {
    check("1: ( Wx Rx Wx ) 2: Rx", &["1Wx 2Rx"]);
}

#[test]
fn section_3_2_has_these_locksets_and_acquisition_histories() {
    let cases = [("+1", [false; 3]), ("+2", [true, false, true]), ("+3", [true, true, false]), ("+2 +1 -1", [true, false, false])];
    for (other, expected) in cases {
        let trace = Trace::parse(2, &format!("1: +1 Rx @A +2 Rx @B -2 +3 Rx @C -3 -1 2: {other} Rx @F"));
        assert_eq!(["A", "B", "C"].map(|point| trace.execution.are_compatible(trace.named[point], trace.named["F"])), expected, "{other}");
    }
}

#[test]
fn locks_units_and_creation_rule_cut_points_out() {
    check("1: ( +l Rx Wx -l ) 2: +l Wx -l", &[]);
    check("1: ( +l +l Rx -l Wx -l ) 2: +l Wx -l", &[]);
    check("1: ( +a +b -b Rx Wx -a ) 2: +b +a -a Wx -b", &[]);
    check("1: ( Rx ) ( Wx ) 2: Wx", &[]);
    assert!(Trace::parse(1, "1: ( Rx Wx ) create 2: Wx").candidates(Scope::All).is_empty());
}

#[test]
fn a_lock_that_stays_held_is_taken_after_the_other_thread_has_used_it() {
    check("1: ( +a Rx Wx -a ) 2: +b +a -a Wx -b", &["2+b 2+a 2-a 1+a 1Rx 2Wx"]);
}

#[test]
fn hand_over_hand_locking_pauses_where_the_other_lock_is_free() {
    check("1: ( +a Rx +b -a Wx -b ) 2: +b Wx -b", &["1+a 1Rx 2+b 2Wx"]);
}

#[test]
fn the_prefix_keeps_the_observed_order_and_leaves_no_third_thread_in_a_critical_section() {
    check("2: Wp 3: +l Wq 1: ( Rx Wx ) 3: -l Wr 2: +l Wx -l", &["2Wp 3+l 3Wq 1Rx 3-l 2+l 2Wx"]);
}

#[test]
fn a_block_of_reads_has_one_leg_for_each_thread() {
    let text = "2: Ra 1: Rb 2: Rc 1: Rd 2: Re 1: ( Rx Wx ) 2: Wx";
    check(text, &["2Ra 2Rc 2Re 1Rb 1Rd 1Rx 2Wx"]);
    let trace = Trace::parse(2, text);
    let legs = plan(&trace.execution, &trace.analyze(Scope::OneVariable).candidates[0]).unwrap();
    assert_eq!(legs.iter().map(|leg| (leg.thread.0, leg.position)).collect::<Vec<_>>(), [(0, 2), (2, 3), (1, 3), (2, 4)]);
}

#[test]
fn what_the_trace_already_shows_is_not_scheduled_again() {
    let analysis = Trace::parse(2, "1: ( Rx 2: Wx 1: Wx )").analyze(Scope::OneVariable);
    assert_eq!((analysis.candidates, analysis.observed.into_values().collect()), (vec![], vec![Pattern::StaleRead]));
}

#[test]
fn units_can_be_named_pairs() {
    let mut trace = Trace::parse(2, "1: ( Rx Wx Ry Ry ) 2: Wx Wy");
    let candidates = trace.analyze(Scope::OneVariable).candidates;
    trace.code.units = Units::Pairs([candidates[1].frontier(&trace.execution).unwrap()].into());
    assert_eq!(trace.candidates(Scope::OneVariable), ["2: 1Ry 2Wy 1Ry"]);
}
