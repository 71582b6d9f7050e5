//! The classes of schedules that a sampler counts, and its estimate of the rest.

use explorer::interface::budget::Budget;
use explorer::interface::strategy::Strategy;
use explorer::sampling::random::RandomWalk;
use explorer::systematic::dpor::Dpor;
use model::report::Estimate;
use simulator::explore::explore;
use simulator::program::parse;

#[test]
fn there_are_as_many_classes_as_an_optimal_search_has_executions() {
    for program in [
        "main: create a, create b\n a: write x 1, read y r\n b: write y 1, read x r",
        "main: create a, create b, create c\n a: add x 1\n b: add x 1\n c: read x r",
        "main: create a, create b, create c\n a: read x r\n b: write x 1\n c: read x r",
        "main: create a, create b\n a: load x r, store x r+1\n b: load x r, store x r+1",
        "main: create a, create b\n a: lock m, write x 1, unlock m\n b: lock m, read x r, unlock m",
        "main: create a, write x 1, join a, read x r\n a: read x r, write x r+1",
        "main: create a, create b\n a: write x 1, write x 2\n b: write y 1, read y r",
    ] {
        let parsed = parse(program);
        let mut walk = Budget::new(Box::new(RandomWalk::new(1)), 5000);
        explore(&parsed, &mut walk);
        assert_eq!(walk.counts().executions(), 5000);
        let mut optimal = Dpor::new();
        explore(&parsed, &mut optimal);
        // A sketch that is not full has every class.
        assert_eq!(walk.sketch().len() as u64, optimal.counts().schedules, "{program}");
        assert_eq!(walk.estimate(), Some(Estimate::Unseen(0.0)), "{program}");
    }
}

#[test]
fn what_is_large_is_mostly_unseen() {
    let body = "load x r, store x r+1, load y r, store y r+1, load z r, store z r+1, ".repeat(3);
    let program = parse(&format!("main: create a, create b, create c\n a: {body}\n b: {body}\n c: {body}"));
    let mut walk = Budget::new(Box::new(RandomWalk::new(1)), 300);
    explore(&program, &mut walk);
    assert!(matches!(walk.estimate(), Some(Estimate::Unseen(unseen)) if unseen > 0.95), "{:?}", walk.estimate());
}
