//! The memory model and the race detector against the axioms of RC11, under each complete search.

use explorer::memory::Choices;
use explorer::select::config::{Config, Name};
use explorer::systematic::iterative::Preemptions;
use model::report::Coverage;
use simulator::litmus::{Allowed, Litmus, allowed, catalog, explore, random};

fn search(text: &str, name: Name, choices: Choices, executions: Option<u64>) -> (Allowed, Coverage, u64) {
    let mut strategy = Config { name, preemptions: Preemptions::Unlimited, executions, seed: 1 }.build();
    (explore(&Litmus::parse(text), choices, &mut *strategy), strategy.coverage(), strategy.counts().schedules)
}

fn check(text: &str, searches: &[(Name, Choices)]) -> Allowed {
    let expected = allowed(&Litmus::parse(text));
    for &(name, choices) in searches {
        let (found, coverage, _) = search(text, name, choices, None);
        let differing: Vec<_> =
            found.outcomes.symmetric_difference(&expected.outcomes).map(|one| (one, found.outcomes.contains(one))).collect();
        assert_eq!((differing, found.races, coverage), (Vec::new(), expected.races, Coverage::All), "{name}, {choices:?}: {text}");
    }
    expected
}

const SEARCHES: [(Name, Choices); 4] =
    [(Name::SleepSets, Choices::All), (Name::SleepSets, Choices::Needed), (Name::Dpor, Choices::Needed), (Name::Dpor, Choices::All)];

#[test]
fn litmus_tests_have_the_outcomes_of_the_axioms() {
    assert!(catalog().len() >= 60);
    for test in catalog() {
        let expected = check(test.text, &[&SEARCHES[..], &[(Name::DepthFirst, Choices::All), (Name::Portfolio, Choices::Needed)]].concat());
        assert!(test.agrees_with(&expected), "the oracle is wrong about {}", test.name);
    }
}

#[test]
fn random_programs_have_the_outcomes_of_the_axioms() {
    (0..150).for_each(|seed| drop(check(&random(seed), &SEARCHES)));
}

#[test]
fn samplers_show_what_is_allowed_and_nothing_else() {
    for test in catalog() {
        let (found, ..) = search(test.text, Name::Pos, Choices::Needed, Some(1500));
        assert!(test.agrees_with(&found) && found.outcomes.is_subset(&allowed(&Litmus::parse(test.text)).outcomes), "{}", test.name);
    }
}

#[test]
fn a_program_that_behaves_sequentially_takes_no_more_schedules() {
    for text in ["Wx1 Wy1:rel | Ry:acq Rx", "Ax1 Rx | Ax1 Rx | Ax1", "Wx1:sc Ry:sc | Wy1:sc Rx:sc"] {
        assert_eq!(search(text, Name::Dpor, Choices::Needed, None), search(text, Name::Dpor, Choices::None, None), "{text}");
    }
}
