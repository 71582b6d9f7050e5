//! A strict replay says where it diverges.

use explorer::interface::replay::{Discipline, Expected, Replay, What};
use explorer::interface::strategy::Strategy;
use model::event::KindCode;
use model::ids::ThreadId;
use simulator::explore::explore;
use simulator::program::parse;

#[test]
fn where_it_differed_is_known_when_all_is_over() {
    let program = parse("main: read x r");
    let expected = Expected {
        thread: ThreadId(0),
        what: Some(What { kind: KindCode::from_number(0).expect("a kind"), site: None }),
        picks: Vec::new(),
    };
    let start = Expected { what: None, ..expected.clone() };
    let mut replay = Replay::new([start, expected.clone(), expected].to_vec(), Discipline::Strict);
    explore(&program, &mut replay);
    assert!(!replay.begin());
    let divergence = replay.divergence().expect("it differs");
    assert_eq!((divergence.step, divergence.enabled, replay.counts().diverged), (1, true, 1));
}
