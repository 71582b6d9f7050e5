//! The strategy of one part of a search.

use explorer::select::part::{Part, Work};
use explorer::tree::subtree::Subtree;
use simulator::explore::explore;
use simulator::program::parse;

#[test]
fn a_reduction_in_a_part_knows_what_writes_overwrite() {
    // GenMC, MPU2: without that, executions are lost or repeated.
    let program = parse(
        "main: create a, create b, create c, create d
         a: store y 1\n b: cas y 2 3 r\n c: cas y 1 2 r\n d: load y r",
    );
    let mut part = Part { work: Work::Reduce(None), subtree: Subtree::default(), steps: u64::MAX }.build();
    explore(&program, &mut *part);
    assert_eq!((part.counts().schedules, part.counts().abandoned), (14, 0));
}
