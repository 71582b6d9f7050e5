//! Tests of `counts`.

use model::plan::{Key, Lock};

use super::*;

#[test]
fn a_repair_is_idle_only_if_no_process_engaged_it_and_only_waits_are_stalls() {
    let locks = (0..3).map(|n| Lock { variable: format!("a::v{n}"), ..Lock::empty(LockId::new(n), Key::Mutex) }).collect();
    let plan = Plan { locks, ..Plan::default() };
    let log = "atomfix: 7: 3 locks, 6 events\n\
               atomfix: 7: lock0 a::v0: blocked 2\n\
               atomfix: 7: lock0 a::v0: condition 4\n\
               atomfix: 7: lock0 at l1: blocked 2\n\
               atomfix: 7: repair lock1 never-entered (a::v1)\n\
               atomfix: 7: repair lock2 never-entered (a::v2)\n\
               atomfix: 8: 3 locks, 0 events\n\
               atomfix: 8: repair lock2 never-reserved (a::v2)\n\
               atomfix: 8: 1 lock, 1 event\n\
               atomfix: 8: lock0 other: timeout 1\n";
    let (stalls, idle) = ([(LockId::new(0), 2)].into(), [(LockId::new(2), Pending::Reservation)].into());
    let causes = [Cause::Blocked, Cause::Condition].map(|cause| (LockId::new(0), cause)).into();
    assert_eq!(Counts::read(log, &plan), Counts { processes: 2, stalls, causes, idle });
}
