//! Tests of `shadow`.

use super::*;

const A: ThreadId = ThreadId(0);
const B: ThreadId = ThreadId(1);

fn check(accesses: &[(ThreadId, u64, Rw)], expected: bool) {
    let mut shadow = Shadow::default();
    shadow.begin();
    for &(thread, address, rw) in accesses {
        shadow.touch(thread, Range { address, length: 4 }, rw);
    }
    assert_eq!(shadow.has_grown(), expected, "{accesses:?}");
    shadow.begin();
    let again = accesses.iter().any(|&(_, address, _)| shadow.touch(A, Range { address, length: 4 }, Rw::Read));
    assert_eq!(again, expected, "{accesses:?}");
}

#[test]
fn memory_is_shared_when_two_threads_touch_it_and_one_writes() {
    check(&[(A, 0, Rw::Write), (B, 0, Rw::Read)], true);
    check(&[(A, 0, Rw::Read), (B, 0, Rw::Update)], true);
    check(&[(A, 0, Rw::Write), (A, 0, Rw::Read)], false);
    check(&[(A, 0, Rw::Read), (B, 0, Rw::Read)], false);
    check(&[(A, 0, Rw::Write), (B, 4, Rw::Write)], false);
    check(&[(A, 0, Rw::Write), (B, 3, Rw::Write)], true);
    check(&[(A, 62, Rw::Write), (B, 64, Rw::Write)], true);
}

#[test]
fn who_gives_memory_back_writes_to_it_until_it_is_handed_out_again() {
    let mut shadow = Shadow::default();
    shadow.begin();
    let (block, inside) = (Range { address: 120, length: 100 }, Range { address: 200, length: 4 });
    shadow.touch(A, inside, Rw::Read);
    assert!(shadow.touch_all(B, block), "another thread read it");
    let freed = |shadow: &mut Shadow| [119, 120, 200, 219, 220].map(|address| shadow.is_freed(address));
    assert_eq!(freed(&mut shadow), [false; 5], "only about to be given back");
    shadow.mark(block, true);
    assert_eq!(freed(&mut shadow), [false, true, true, true, false]);
    shadow.mark(Range { address: 100, length: 28 }, false);
    assert_eq!(freed(&mut shadow), [false, false, true, true, false]);
    shadow.begin();
    assert_eq!(freed(&mut shadow), [false; 5], "of this execution only");
}

#[test]
fn of_a_large_block_only_what_was_touched_is_noted() {
    let mut shadow = Shadow::default();
    shadow.begin();
    let block = Range { address: 0, length: 1 << 20 };
    shadow.touch(A, Range { address: 5000, length: 4 }, Rw::Write);
    assert!(shadow.touch_all(B, block));
    shadow.mark(block, true);
    assert_eq!([5000, 9000].map(|address| shadow.is_freed(address)), [true, false]);
    shadow.mark(block, false);
    for (range, freed) in [
        (Range { address: 5001, length: u32::MAX }, [false, true]),
        (Range { address: 5002, length: 1 << 20 }, [false, false]),
        (Range { address: 2000, length: 3002 }, [true, true]),
        (Range { address: 2000, length: 3001 }, [true, false]),
    ] {
        shadow.mark(range, true);
        assert_eq!([5000, 5001].map(|address| shadow.is_freed(address)), freed, "{range:?}");
        shadow.mark(block, false);
    }
    assert_eq!(shadow.pages.len(), 1);
}

#[test]
fn what_one_found_another_takes_for_shared() {
    let mut first = Shadow::default();
    first.begin();
    for (thread, address, length) in [(A, 62, 4), (B, 60, 8), (A, 200, 1), (B, 200, 1)] {
        first.touch(thread, Range { address, length }, Rw::Write);
    }
    let shared = first.shared();
    assert_eq!(shared, [Range { address: 62, length: 4 }, Range { address: 200, length: 1 }]);
    let mut second = Shadow::default();
    second.share(&shared);
    second.begin();
    assert!(second.touch(A, Range { address: 64, length: 1 }, Rw::Read));
    assert!(!second.touch(A, Range { address: 61, length: 1 }, Rw::Read));
    second.touch(B, Range { address: 62, length: 4 }, Rw::Write);
    assert!(!second.has_grown());
    assert_eq!(second.shared(), shared);
}

#[test]
fn touches_of_different_executions_do_not_meet() {
    let mut shadow = Shadow::default();
    let range = Range { address: 128, length: 8 };
    shadow.begin();
    shadow.touch(A, range, Rw::Write);
    shadow.begin();
    shadow.touch(B, range, Rw::Write);
    assert!(!shadow.has_grown());
}

#[test]
fn threads_that_take_turns_in_a_block_keep_their_own_bytes() {
    const C: ThreadId = ThreadId(2);
    let (read, write) = (Rw::Read, Rw::Write);
    check(&[(A, 0, write), (B, 4, write), (C, 8, write), (A, 0, write), (C, 8, read), (B, 4, read)], false);
    check(&[(A, 0, read), (B, 0, read), (C, 8, read), (A, 0, write)], true);
    check(&[(A, 0, read), (B, 4, read), (A, 8, write), (B, 4, write), (C, 8, read)], true);
}

#[test]
fn a_quick_touch_leaves_all_that_matters_to_the_full_one() {
    let mut shadow = Shadow::default();
    shadow.begin();
    let at = |address| Range { address, length: 4 };
    let quickly = |shadow: &Shadow, thread, address, rw| shadow.touch_quickly(thread, at(address), rw, || false).is_some();
    assert!(!quickly(&shadow, A, 0, Rw::Read), "an unknown block");
    shadow.touch(A, at(0), Rw::Read);
    assert!(quickly(&shadow, A, 4, Rw::Write) && !quickly(&shadow, A, 62, Rw::Read) && !quickly(&shadow, B, 0, Rw::Read));
    shadow.touch(B, at(0), Rw::Read);
    assert!(quickly(&shadow, B, 0, Rw::Read) && !quickly(&shadow, B, 0, Rw::Write) && !quickly(&shadow, B, 4, Rw::Read));
    assert!(shadow.touch(B, at(4), Rw::Read), "the quick write counts");
    assert!(!quickly(&shadow, B, 4, Rw::Read) && shadow.touch_quickly(B, at(4), Rw::Read, || true).is_some());
    shadow.mark(at(4), true);
    assert!(shadow.touch_quickly(B, at(4), Rw::Read, || true).is_none());
}

#[test]
fn an_access_repeats_only_those_of_its_kind_since_the_last_step_and_allocation() {
    let mut shadow = Shadow::default();
    let at = |address, length| Range { address, length };
    shadow.begin();
    shadow.touch(A, at(0, 128), Rw::Write);
    let mut are_new = |accesses: [(Range, Rw); 3]| accesses.map(|(range, rw)| shadow.remember(range, rw));
    assert_eq!(are_new([(at(60, 8), Rw::Read), (at(64, 4), Rw::Read), (at(64, 8), Rw::Read)]), [true, false, true]);
    assert_eq!(are_new([(at(64, 4), Rw::Write), (at(64, 4), Rw::Update), (at(60, 8), Rw::Write)]), [true, false, true]);
    let repeats = |shadow: &Shadow| {
        [60, 64].map(|address| shadow.touch_quickly(A, at(address, 4), Rw::Read, || false).is_some_and(|it| it.repeats(Rw::Read)))
    };
    assert_eq!(repeats(&shadow), [true, true]);
    shadow.mark(at(64, 4), false);
    assert_eq!(repeats(&shadow), [true, false]);
    shadow.end_stretch();
    assert_eq!(repeats(&shadow), [false, false]);
}

#[test]
fn each_execution_begins_with_the_touches_of_the_prefix() {
    let mut shadow = Shadow::default();
    let at = |address| Range { address, length: 4 };
    shadow.begin();
    shadow.touch(A, Range { address: 0, length: 16 }, Rw::Write);
    shadow.mark(at(12), true);
    shadow.keep_prefix();
    for address in [0, 4] {
        assert!(shadow.is_freed(12) && shadow.touch(B, at(address), Rw::Read) && shadow.has_grown());
        shadow.mark(at(12), false);
        shadow.touch(if address == 0 { A } else { B }, at(32), Rw::Write);
        shadow.begin();
    }
    shadow.forget_prefix();
    assert!(!shadow.is_freed(12) && !shadow.touch(B, at(8), Rw::Read));
    assert_eq!(shadow.shared(), [Range { address: 0, length: 8 }]);
}
