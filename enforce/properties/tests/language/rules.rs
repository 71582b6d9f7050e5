//! Grammars and rewriting systems.

use std::collections::BTreeSet;

use fastrand::Rng;
use monitors::monitor::Monitor;
use monitors::monitor::Verdict::{self, Fail, Match, Open};

use crate::support::{agree, event, machine, verdict};

fn symbols(random: &mut Rng, from: &[u8], count: std::ops::Range<usize>) -> String {
    (0..random.usize(count)).map(|_| char::from(from[random.usize(..from.len())])).collect()
}

fn spaced(symbols: &str) -> String {
    if symbols.is_empty() { "epsilon".to_owned() } else { symbols.chars().flat_map(|symbol| [symbol, ' ']).collect() }
}

/// Finds all spans that each symbol derives. Position `trace.len() + 1` stands for any continuation.
fn parse(rules: &[(char, String)], trace: &str) -> Verdict {
    let (end, beyond) = (trace.len(), trace.len() + 1);
    let mut spans: BTreeSet<(char, usize, usize)> = trace.char_indices().map(|(at, event)| (event, at, at + 1)).collect();
    spans.extend("abc".chars().flat_map(|event| [(event, end, beyond), (event, beyond, beyond)]));
    let mut known = 0;
    while std::mem::replace(&mut known, spans.len()) < spans.len() {
        for (start, (left, right)) in (0..=beyond).flat_map(|start| rules.iter().map(move |rule| (start, rule))) {
            let step =
                |from: Vec<usize>, symbol| (0..=beyond).filter(|&to| from.iter().any(|&at| spans.contains(&(symbol, at, to)))).collect();
            let ends = right.chars().fold(vec![start], step);
            spans.extend(ends.into_iter().map(|to| (*left, start, to)));
        }
    }
    [(end, Match), (beyond, Open)].into_iter().find(|(to, _)| spans.contains(&('S', 0, *to))).map_or(Fail, |(_, verdict)| verdict)
}

#[test]
fn a_grammar_fails_when_the_trace_is_no_prefix_of_a_sentence() {
    agree(8, &[Match, Open, Fail], |random| {
        let mut rules = vec![('S', symbols(random, b"abc", 0..2))];
        rules.extend("SSSSTTTUU".chars().map(|left| (left, symbols(random, b"abcSTU", 0..4))));
        let text: String = rules.iter().map(|(left, right)| format!("{left} -> {};", spaced(right))).collect();
        (format!("cfg {{ {text} }}"), move |trace: &str| parse(&rules, trace))
    });
}

#[test]
fn the_state_of_a_grammar_depends_only_on_the_nesting() {
    for rules in
        ["S -> a S b S | epsilon", "S -> S a S b | epsilon", "S -> S S | a S b | epsilon", "S -> A S | epsilon; A -> A a A b | epsilon"]
    {
        let monitor = machine(&format!("cfg {{ {rules} }}")).expect("a grammar");
        let round = |state| "aababb".bytes().fold(state, |state, letter| monitor.step(&state, event(letter)).expect("a small state"));
        let settled = round(round(monitor.start()));
        assert!(round(settled.clone()) == settled, "{rules}");
        assert_eq!(verdict(&monitor, &"a".repeat(30_000)), Open);
    }
}

/// Rewrites a string between `^` and `$`, trying every rule at every place each time.
fn rewrite(rules: &[(String, String)], trace: &str) -> Verdict {
    let mut text = "^$".to_owned();
    for event in trace.chars() {
        text.insert(text.len() - 1, event);
        let place = |text: &str, left: &str| {
            text.find(left).map(|at| at + usize::from(left.starts_with('^'))..at + left.trim_end_matches('$').len())
        };
        while let Some((range, right)) =
            rules.iter().filter_map(|(left, right)| Some((place(&text, left)?, right))).min_by_key(|(at, _)| at.end)
        {
            match right.as_str() {
                "#fail" => return Fail,
                "#succeed" => return Match,
                _ => text.replace_range(range, right),
            }
        }
    }
    Open
}

#[test]
fn rewriting_takes_the_match_that_ends_first() {
    agree(14, &[Match, Open, Fail], |random| {
        let mut rule = |verdict: Option<&str>| {
            // Each rule makes the string shorter or alphabetically smaller, so rewriting ends.
            let (left, right) = (symbols(random, b"abc", 2..4), symbols(random, b"abc", 0..4));
            let right = if (right.len(), &right) < (left.len(), &left) { &right } else { "" };
            let [start, end] = ["^", "$"].map(|anchor| if random.u8(..4) == 0 { anchor } else { "" });
            (format!("{start}{left}{end}"), verdict.unwrap_or(right).to_owned())
        };
        let rules = [None, None, Some("#fail"), None, Some("#succeed"), None].map(&mut rule);
        let side = |side: &String| if side.starts_with('#') { side.clone() } else { spaced(side) };
        let text: String = rules.iter().map(|(left, right)| format!("{} -> {};", side(left), side(right))).collect();
        (format!("srs {{ {text} }}"), move |trace: &str| rewrite(&rules, trace))
    });
}
