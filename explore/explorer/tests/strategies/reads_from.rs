//! The numbers of reads-from classes.

use explorer::interface::reads_from::ReadsFrom;
use explorer::interface::strategy::Strategy;
use explorer::systematic::depth_first::{DepthFirst, Extent};
use explorer::systematic::dpor::Dpor;
use simulator::explore::explore;
use simulator::program::parse;

fn check(program: &str, executions: u64, classes: u64) {
    let program = parse(program);
    let mut optimal = ReadsFrom::new(Box::new(Dpor::new()));
    explore(&program, &mut optimal);
    assert_eq!((optimal.counts().schedules, optimal.reads_from()), (executions, Some(classes)));
    let mut plain = ReadsFrom::new(Box::new(DepthFirst::new(Extent::Unpruned)));
    explore(&program, &mut plain);
    assert_eq!(plain.reads_from(), Some(classes), "whichever schedules stand for the classes");
}

#[test]
fn the_order_of_writes_that_nobody_reads_makes_no_difference() {
    // Nidhugg, n_writers_a_reader: N + 1 classes; n_writes_a_read_two_threads: 2 N + 1.
    check("main: create a, create b, create c\n a: store x 1\n b: store x 2\n c: load x r", 6, 3);
    check("main: create a, create b\n a: store x 1, store x 1, load x r\n b: store x 2, store x 2, load x r", 14, 5);
    check("main: create a, create b\n a: store x 1\n b: store x 2", 2, 1);
}

#[test]
fn updates_and_locks_keep_their_order() {
    check("main: create a, create b, create c\n a: add x 1\n b: add x 1\n c: load x r", 6, 6);
    check("main: create a, create b\n a: lock m, unlock m\n b: lock m, unlock m", 2, 2);
    check("main: create a, create b\n a: lock m, write x 1, unlock m\n b: lock m, read x r, unlock m", 2, 2);
}
