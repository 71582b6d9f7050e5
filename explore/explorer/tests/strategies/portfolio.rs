//! The portfolio ends once it has covered a program, and claims no more than that.

use std::collections::BTreeSet;

use explorer::interface::budget::Budget;
use explorer::interface::strategy::Strategy;
use explorer::select::portfolio::Portfolio;
use explorer::systematic::iterative::Preemptions;
use model::report::Coverage;
use simulator::explore::explore;
use simulator::generate::{Flavor, program};
use simulator::oracle::{self, Within};

#[test]
fn a_small_program_is_explored_completely() {
    for seed in 0..40 {
        let program = program(seed, Flavor::Everything);
        let (expected, _) = oracle::outcomes(&program, Within::Everything);
        let mut portfolio = Portfolio::new(seed, Preemptions::Unlimited);
        let found: BTreeSet<_> = explore(&program, &mut portfolio).outcomes.into_keys().collect();
        assert_eq!((portfolio.coverage(), found), (Coverage::All, expected), "seed {seed}");
    }
}

#[test]
fn within_a_bound_it_ends_when_all_up_to_the_bound_is_explored() {
    for (seed, bound) in (0..20).flat_map(|seed| [(seed, 0), (seed, 1), (seed, 4)]) {
        let program = program(seed, Flavor::Everything);
        let (expected, _) = oracle::outcomes(&program, Within::Preemptions(bound));
        let mut portfolio = Portfolio::new(seed, Preemptions::AtMost(bound));
        let found: BTreeSet<_> = explore(&program, &mut portfolio).outcomes.into_keys().collect();
        assert!(matches!(portfolio.coverage(), Coverage::All | Coverage::Preemptions(_)), "seed {seed}, bound {bound}");
        assert!(found.is_superset(&expected), "seed {seed}, bound {bound}");
    }
}

#[test]
fn what_is_not_explored_completely_is_not_said_to_be() {
    let program = program(7, Flavor::Everything);
    let mut portfolio = Budget::new(Box::new(Portfolio::new(1, Preemptions::Unlimited)), 3);
    explore(&program, &mut portfolio);
    assert!(!portfolio.coverage().is_complete(), "{:?}", portfolio.coverage());
}
