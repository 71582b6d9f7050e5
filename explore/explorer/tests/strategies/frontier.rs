//! The subtrees below a frontier are together the whole tree.

use std::collections::BTreeSet;

use explorer::interface::strategy::Strategy;
use explorer::systematic::depth_first::Extent;
use explorer::systematic::dpor::Bounded;
use explorer::systematic::frontier::Frontier;
use explorer::tree::subtree::Subtree;
use simulator::explore::explore;
use simulator::generate::{Flavor, program};
use simulator::oracle::{self, Within};

#[test]
fn bounded_reduction_of_the_parts_finds_what_is_within_the_bound() {
    for (seed, bound) in (100..140).flat_map(|seed| [(seed, 0), (seed, 1), (seed, 2)]) {
        let program = program(seed, Flavor::Everything);
        let (expected, _) = oracle::outcomes(&program, Within::Preemptions(bound));
        let mut frontier = Frontier::new(Extent::Preemptions(bound), Subtree::default(), 3);
        let mut outcomes: BTreeSet<_> = explore(&program, &mut frontier).outcomes.into_keys().collect();
        for subtree in frontier.left() {
            outcomes.extend(explore(&program, &mut Bounded::below(bound, subtree)).outcomes.into_keys());
        }
        assert_eq!(outcomes, expected, "seed {seed}, bound {bound}");
    }
}
