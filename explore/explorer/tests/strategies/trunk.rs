//! A DPOR search that is divided again and again finds what the whole one does.

use std::collections::{BTreeMap, VecDeque};

use explorer::interface::budget::Budget;
use explorer::interface::strategy::Strategy;
use explorer::systematic::dpor::Dpor;
use explorer::systematic::dpor::{Asked, Trunk};
use explorer::tree::subtree::Subtree;
use model::report::Coverage;
use simulator::explore::explore;
use simulator::generate::{FLAVORS, Flavor, program};
use simulator::machine::Outcome;
use simulator::program::{Program, parse};

/// A part tells of so many sequences with one first step, at most.
const TOLD: usize = 4;

/// The most leaves of any tree in the text of a forest.
fn most_sequences(text: &str) -> usize {
    let depth = |line: &str| Some(line.strip_prefix("plan ")?.split(' ').next()?.parse().expect("a depth"));
    let depths: Vec<u32> = text.lines().filter_map(depth).collect();
    let leaves = |tree: &[u32]| 1 + tree.windows(2).filter(|pair| pair[1] <= pair[0]).count();
    depths.chunk_by(|_, next| *next > 0).map(leaves).max().unwrap_or(0)
}

/// What is found by searches of a few executions each, which are divided again and again: outcomes, schedules and abandoned executions.
fn divided(program: &Program, executions: u64, most: usize) -> (BTreeMap<Outcome, u64>, u64, u64) {
    let mut trunks: Vec<Trunk> = Vec::new();
    // Each part with the trunks that it may ask, the nearest first.
    let mut parts = VecDeque::from([(Subtree::default(), Vec::new())]);
    let (mut outcomes, mut schedules, mut abandoned) = (BTreeMap::new(), 0, 0);
    while let Some((subtree, above)) = parts.pop_front() {
        let mut text = String::new();
        subtree.write(&mut text);
        let subtree = Subtree::read(&mut text.lines()).expect("a subtree");
        let mut search = Budget::new(Box::new(Dpor::within(subtree)), executions);
        for (outcome, count) in explore(program, &mut search).outcomes {
            *outcomes.entry(outcome).or_insert(0) += count;
        }
        assert_eq!((search.coverage(), search.counts().diverged), (Coverage::All, 0), "{text}");
        schedules += search.counts().schedules;
        abandoned += search.counts().abandoned;
        for asked in search.asked() {
            let mut text = String::new();
            asked.write(&mut text);
            let (first, rest) = text.split_once('\n').expect("lines");
            let asked = Asked::read(first.strip_prefix("asked ").expect("a number"), &mut rest.lines()).expect("sequences");
            assert!(most_sequences(rest) <= TOLD, "{text}");
            let at = above.iter().position(|&trunk: &usize| trunks[trunk].is_asked(&asked)).expect("somebody is asked");
            let more = trunks[above[at]].take_in(&asked);
            parts.extend(more.into_iter().map(|part| (part, above[at..].to_vec())));
        }
        for left in search.left() {
            let (trunk, more) = Trunk::divide(left, most);
            let mut above = above.clone();
            if let Some(trunk) = trunk {
                let mut text = String::new();
                trunk.write(&mut text);
                let trunk = Trunk::read(&mut text.lines()).expect("a trunk");
                above.insert(0, trunks.len());
                trunks.push(trunk);
            }
            parts.extend(more.into_iter().map(|part| (part, above.clone())));
        }
    }
    (outcomes, schedules, abandoned)
}

#[test]
fn a_divided_search_is_the_whole() {
    let (mut all, mut given_up) = (0, 0);
    for (seed, flavor) in (0..100).flat_map(|seed| FLAVORS.map(|flavor| (seed, flavor))) {
        let program = program(seed, flavor);
        let mut whole = Dpor::new();
        let expected = explore(&program, &mut whole).outcomes;
        for (executions, most) in [(1, 1), (2, 3), (7, 48)] {
            let (outcomes, schedules, abandoned) = divided(&program, executions, most);
            let name = format!("{flavor:?} {seed}, {executions} executions, {most} given away");
            assert!(outcomes.keys().eq(expected.keys()), "{name}:\n{outcomes:?}\n{expected:?}");
            // An execution that a failure ends may stand for several classes, or a class for several such executions.
            let failing = expected.keys().any(|outcome| matches!(outcome, Outcome::Failed(..)));
            if matches!(flavor, Flavor::Accesses | Flavor::Locks | Flavor::Records) && !failing {
                assert_eq!(schedules, whole.counts().schedules, "{name}");
                (all, given_up) = (all + schedules, given_up + abandoned);
            }
        }
    }
    assert!(given_up * 200 < all, "{given_up} executions abandoned beside {all} schedules");
}

#[test]
fn what_begins_with_a_plan_that_turns_out_to_be_impossible_is_explored() {
    for text in [
        "main: create a, create b, create c
         a: put q2 2, get p r
         b: exit
         c: get q2 r, write y 0",
        "main: create a, create b, create c
         a: tryget q2 s, skip 1 unless s == -1, put q2 2
         b: write x r+1, await p q2 s, skip 1 unless s == 1, get p r
         c: put p r+1, store x r+1",
    ] {
        let program = parse(text);
        let expected = explore(&program, &mut Dpor::new()).outcomes;
        let (outcomes, ..) = divided(&program, 1, 1);
        assert!(outcomes.keys().eq(expected.keys()), "{text}:\n{outcomes:?}\n{expected:?}");
    }
}

#[test]
fn readers_are_explored_once_each() {
    let readers = 6;
    let create: Vec<String> = (0..=readers).map(|reader| format!("create t{reader}")).collect();
    let read: Vec<String> = (1..=readers).map(|reader| format!("t{reader}: load x r")).collect();
    let text = ["main: ".to_string() + &create.join(", "), "t0: store x 1".into()].into_iter().chain(read).collect::<Vec<_>>().join("\n");
    let (_, schedules, abandoned) = divided(&parse(&text), 3, 4);
    assert_eq!((schedules, abandoned), (64, 0));
}
