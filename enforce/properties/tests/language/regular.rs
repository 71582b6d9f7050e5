//! State machines and extended regular expressions.

use monitors::monitor::Verdict::{Fail, Match, Open};

use crate::support::{Tree, agree, machine, traces, verdict};

#[test]
fn a_state_machine_follows_its_table() {
    agree(8, &[Match, Open, Fail], |random| {
        let mut row = || ["a", "b", "c", "default"].into_iter().map(|label| (label, random.usize(..8))).filter(|(_, to)| *to < 4).collect();
        let table: [Vec<_>; 4] = [row(), row(), row(), row()];
        let line = |state: usize| table[state].iter().map(|(label, to)| format!("{label} -> s{to}")).collect::<Vec<_>>().join(", ");
        let states: String = (0..4).map(|state| format!("s{state}: {};", line(state))).collect();
        (format!("fsm {{ {states} group low = s0, s1; group odd = s1, s3 }} keep odd;"), move |trace: &str| {
            let step =
                |state: usize, event: char| table[state].iter().find(|(label, _)| label.starts_with([event, 'd'])).map(|(_, to)| *to);
            trace.chars().try_fold(0, step).map_or(Fail, |state| [Open, Match][state % 2])
        })
    });
}

fn matches(regex: &Tree, trace: &str) -> bool {
    let part = |index: usize, trace| matches(&regex.operands[index], trace);
    let splits = || (0..=trace.len()).map(|at| trace.split_at(at));
    let repeats = || part(0, trace) || splits().skip(1).any(|(first, rest)| part(0, first) && matches(regex, rest));
    match regex.operator {
        "epsilon" => trace.is_empty(),
        "." => trace.len() == 1,
        "_ _" => splits().any(|(first, rest)| part(0, first) && part(1, rest)),
        "_ | _" => part(0, trace) || part(1, trace),
        "_ & _" => part(0, trace) && part(1, trace),
        "~_" => !part(0, trace),
        "_?" => trace.is_empty() || part(0, trace),
        "_*" => trace.is_empty() || repeats(),
        "_+" => repeats(),
        event => trace == event,
    }
}

#[test]
fn a_regular_expression_fails_when_no_continuation_matches() {
    let continuations: &Vec<String> = &traces(5).collect();
    agree(4, &[Match, Open, Fail], |random| {
        let regex = Tree::random(random, &["epsilon", ".", "_ _", "_ _", "_ | _", "_ & _", "~_", "_?", "_*", "_+"], 3);
        (format!("ere {{ {} }}", regex.text()), move |trace: &str| {
            let rest = continuations.iter().find(|rest| matches(&regex, &[trace, rest].concat()));
            rest.map_or(Fail, |rest| if rest.is_empty() { Match } else { Open })
        })
    });
}

#[test]
fn operators_have_their_usual_precedence() {
    for (bare, bracketed) in [
        ("ere { a b* | ~c a & . . }", "ere { (a (b*)) | (((~c) a) & (. .)) }"),
        (
            "ltl { [] (a || !b until c && next a -> b -> c) }",
            "ltl { always ((a or (((not b) until c) and (next a))) implies (b implies c)) }",
        ),
    ] {
        let [one, other] = [bare, bracketed].map(|formula| machine(formula).expect("a formula"));
        traces(4).for_each(|trace| assert_eq!(verdict(&one, &trace), verdict(&other, &trace), "{bare} on {trace}"));
    }
}
