//! Which calls are repeated beside a turn of the library's own thread, and what their repair covers.

use super::{Contract, all_tried, tried};

const LINK: &str = "open: make; new o.8; set o.16 1
    close: free o.8; drop
    is_up: lock o.0; read o.16; unlock o.0
    send: call is_up; lock o.0; read *o.8; unlock o.0
    forbidden_send: call send
    name: read o.24
    hang_up: lock o.0; set o.8 0; unlock o.0; lock o.0; set o.16 0; unlock o.0";

fn names(library: &str, test: &str) -> Vec<String> {
    all_tried(library, test).into_iter().map(|one| one.name).collect()
}

#[test]
fn a_turn_is_paired_with_the_earlier_calls_that_it_conflicts_with() {
    assert_eq!(names(LINK, "open send(o) name(o) forbidden_send(o) ~hang_up(o)"), ["hang_up beside send"]);
    assert_eq!(names(LINK, "open ~hang_up(o) send(o)"), [""; 0]);
}

#[test]
fn a_call_on_an_object_that_is_gone_is_not_repeated() {
    assert_eq!(names(LINK, "open send(o) close(o) open ~hang_up(o)"), [""; 0]);
}

#[test]
fn a_failure_is_a_bug_if_the_call_and_the_turn_take_one_mutex() {
    let both = tried(LINK, "open send(o) ~hang_up(o)", "hang_up beside send");
    assert_eq!((both.criteria.contract, both.is_precaution, both.criteria.compares), (Contract::Locked, false, false));
    let first = &both.repairs[0][0];
    assert_eq!((first.needs_lock, first.parties.iter().filter(|party| party.at_fault).count()), (false, 2));
}
