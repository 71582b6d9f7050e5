//! A depth-first search in pieces.

use std::collections::BTreeMap;

use explorer::interface::budget::Budget;
use explorer::interface::strategy::Strategy;
use explorer::systematic::depth_first::{DepthFirst, Extent};
use explorer::tree::subtree::Subtree;
use simulator::explore::explore;
use simulator::generate::{Flavor, program};

/// Explores in pieces of a few executions, each of which leaves subtrees.
fn in_pieces(seed: u64, extent: Extent, executions: u64) {
    let program = program(seed, Flavor::Everything);
    let mut whole = DepthFirst::new(extent);
    let expected = explore(&program, &mut whole).outcomes;
    let (mut outcomes, mut schedules, mut abandoned) = (BTreeMap::new(), 0, 0);
    let mut todo = vec![Subtree::default()];
    while let Some(subtree) = todo.pop() {
        let mut text = String::new();
        subtree.write(&mut text);
        let subtree = Subtree::read(&mut text.lines()).expect("a subtree");
        let mut search = Budget::new(Box::new(DepthFirst::within(extent, subtree)), executions);
        for (outcome, count) in explore(&program, &mut search).outcomes {
            *outcomes.entry(outcome).or_insert(0) += count;
        }
        assert_eq!(search.counts().diverged, 0, "seed {seed}, {extent:?}");
        schedules += search.counts().schedules;
        abandoned += search.counts().abandoned;
        todo.extend(search.left().into_iter().flat_map(|left| left.split(3)));
    }
    assert_eq!(outcomes, expected, "seed {seed}, {extent:?}");
    assert_eq!((schedules, abandoned), (whole.counts().schedules, whole.counts().abandoned), "seed {seed}, {extent:?}");
}

#[test]
fn a_piece_that_was_not_begun_is_left_as_it_is() {
    for extent in [Extent::SleepSets, Extent::Preemptions(1)] {
        let mut search = Budget::new(Box::new(DepthFirst::new(extent)), 3);
        explore(&program(1, Flavor::Everything), &mut search);
        for piece in search.left().into_iter().flat_map(|left| left.split(3)) {
            assert_ne!(piece, Subtree::default());
            assert_eq!(DepthFirst::within(extent, piece.clone()).left(), [piece]);
        }
    }
}

#[test]
fn pieces_together_are_the_whole() {
    for seed in 0..25 {
        for extent in [Extent::SleepSets, Extent::Preemptions(1), Extent::Delays(2)] {
            in_pieces(seed, extent, 7);
        }
    }
}
