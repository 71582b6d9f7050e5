//! A sampler that is aimed at a data race.

use std::rc::Rc;

use explorer::guided::{Guidance, Stacks};
use explorer::select::config::{Config, Name};
use explorer::systematic::iterative::Preemptions;
use model::ids::SiteKey;
use simulator::explore::explore;
use simulator::machine::Outcome;
use simulator::program::parse;

fn failures(sites: &[SiteKey]) -> u64 {
    let padding = "lock m, unlock m, ".repeat(40);
    let program = format!(
        "main: create a, create b, join a, join b, read x r, assert r == 2
         a: read x r, write x r+1
         b: {padding} read x r, write x r+1"
    );
    let guidance = Guidance::aimed_at(sites);
    let config = Config { name: Name::Random, preemptions: Preemptions::Unlimited, executions: Some(20), seed: 1 };
    let seen = explore(&parse(&program), &mut *guidance.build(&config, Rc::new(Stacks::new(guidance.sites.clone()))));
    seen.outcomes.iter().filter(|(outcome, _)| matches!(outcome, Outcome::Failed(..))).map(|(_, count)| count).sum()
}

#[test]
fn accesses_that_lie_far_apart_meet() {
    assert_eq!(failures(&[]), 0);
    assert!(failures(&[SiteKey(1 << 32 | 1), SiteKey(2 << 32 | 80)]) >= 5);
}
