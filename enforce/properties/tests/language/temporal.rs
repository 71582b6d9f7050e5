//! Both temporal logics, evaluated by their definitions on a trace whose end repeats for ever.

use monitors::monitor::Verdict::{Fail, Match, Open};

use crate::support::{Tree, agree, machine, traces, verdict};

const BOOLEAN: [&str; 6] = ["true", "false", "not _", "_ and _", "_ or _", "_ implies _"];

/// Whether a formula holds at a position of a trace that goes back to `again` after its end.
fn holds(formula: &Tree, trace: &str, again: usize, at: usize) -> bool {
    let part = |index: usize, at| holds(&formula.operands[index], trace, again, at);
    let mut future = (at..trace.len()).chain(again..=at);
    match formula.operator {
        "true" => true,
        "false" => false,
        "not _" => !part(0, at),
        "_ and _" => part(0, at) && part(1, at),
        "_ or _" => part(0, at) || part(1, at),
        "_ implies _" => !part(0, at) || part(1, at),
        "next _" => part(0, future.nth(1).expect("a successor")),
        "always _" => future.all(|then| part(0, then)),
        "eventually _" => future.any(|then| part(0, then)),
        "_ until _" => future.find(|&then| part(1, then) || !part(0, then)).is_some_and(|then| part(1, then)),
        "_ unless _" => future.find(|&then| part(1, then) || !part(0, then)).is_none_or(|then| part(1, then)),
        "_ releases _" => future.find(|&then| part(0, then) || !part(1, then)).is_none_or(|then| part(1, then)),
        "previously _" => at > 0 && part(0, at - 1),
        "once _" => (0..=at).any(|then| part(0, then)),
        "historically _" => (0..=at).all(|then| part(0, then)),
        "_ since _" => (0..=at).any(|then| part(1, then) && (then + 1..=at).all(|later| part(0, later))),
        event => trace[at..].starts_with(event),
    }
}

#[test]
fn a_future_formula_is_violated_when_no_continuation_satisfies_it() {
    let forms = [BOOLEAN, ["next _", "always _", "eventually _", "_ until _", "_ unless _", "_ releases _"]].concat();
    agree(5, &[Open, Fail], |random| {
        let formula = Tree::random(random, &forms, 3);
        (format!("ltl {{ {} }}", formula.text()), move |trace: &str| {
            let satisfies = |whole: String| (trace.len()..whole.len()).any(|again| holds(&formula, &whole, again, 0));
            if traces(4).map(|rest| [trace, &rest].concat()).any(satisfies) { Open } else { Fail }
        })
    });
}

#[test]
fn a_promise_that_cannot_be_kept_is_a_violation_at_once() {
    let monitor = machine("ltl { always eventually b and always (a implies eventually always c) }").expect("a formula");
    assert_eq!([verdict(&monitor, "cbc"), verdict(&monitor, "cba")], [Open, Fail]);
}

#[test]
fn a_past_formula_is_evaluated_at_the_last_event() {
    let forms = [&BOOLEAN[..], &["previously _", "once _", "historically _", "_ since _"]].concat();
    agree(10, &[Match, Open], |random| {
        let formula = Tree::random(random, &forms, 4);
        (
            format!("ptltl {{ {} }}", formula.text()),
            move |trace: &str| if holds(&formula, trace, 0, trace.len() - 1) { Match } else { Open },
        )
    });
}
