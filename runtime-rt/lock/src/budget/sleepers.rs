//! Tells a holder that sleeps from one that was only descheduled, without `/proc`: opening a file takes a descriptor from the program.
//!
//! A waiter sees only that the holder's clock stands still, and leaves a note. The holder reads it when it releases, and asks the kernel how
//! often it was preempted. If it never was since its last note, it has slept, and it charges the wait as a stall. So a crowded machine
//! hides some stalls, and makes no repair step back.
//!
//! Notes are found by the kernel's number of a thread, since the owner of a mutex may have no record. A collision loses a note.

use core::sync::atomic::Ordering::Relaxed;
use core::sync::atomic::{AtomicU32, AtomicU64};

use super::stalls;
use crate::protocol::lock::Lock;
use crate::sys::clock::Nanoseconds;
use crate::{sys, table};

const NOTES: usize = 64;
const MILLISECOND: Nanoseconds = Nanoseconds::milliseconds(1);

struct Note {
    /// The thread that has yet to read it; 0: none.
    tid: AtomicU32,
    /// That thread's count when it last read one.
    preemptions: AtomicU32,
    /// From the top: 32 bits of the label, 16 of the lock's number, and 16 of the milliseconds waited.
    wait: AtomicU64,
}

static TABLE: [Note; NOTES] = [const { Note { tid: AtomicU32::new(0), preemptions: AtomicU32::new(0), wait: AtomicU64::new(0) } }; NOTES];

/// A thread that does not run has kept this one waiting for `lock`, which would step back at `label`.
#[inline(never)]
pub(crate) fn suspect(tid: u32, lock: &Lock, label: Option<u32>, lasted: Nanoseconds) {
    let (Some(label), Ok(number)) = (label, u16::try_from(table::number(lock))) else { return };
    let note = &TABLE[tid as usize % NOTES];
    note.wait.store(u64::from(label) << 32 | u64::from(number) << 16 | (lasted.0 / MILLISECOND.0).min(0xffff), Relaxed);
    note.tid.store(tid, Relaxed);
}

#[inline(always)]
pub(crate) fn is_suspected(tid: u32) -> bool {
    TABLE[tid as usize % NOTES].tid.load(Relaxed) == tid && tid != 0
}

/// Withdraws a thread's note, and returns whether it had one.
pub(crate) fn withdraw(tid: u32) -> bool {
    is_suspected(tid) && TABLE[tid as usize % NOTES].tid.compare_exchange(tid, 0, Relaxed, Relaxed).is_ok()
}

/// Reads this thread's note, if it has one, and wakes its waiters. They may preempt it, which must not count.
#[inline(never)]
pub(crate) fn waking(wake: &mut dyn FnMut()) {
    let tid = sys::thread::tid();
    if !withdraw(tid) {
        return wake();
    }
    let note = &TABLE[tid as usize % NOTES];
    let (wait, has_slept) = (note.wait.load(Relaxed), sys::thread::preemptions() == Some(note.preemptions.load(Relaxed)));
    if let Some(lock) = table::locks().get((wait >> 16 & 0xffff) as usize).filter(|_| has_slept) {
        stalls::charge(lock, Some((wait >> 32) as u32), Nanoseconds::milliseconds(wait & 0xffff));
    }
    wake();
    note.preemptions.store(sys::thread::preemptions().unwrap_or(0), Relaxed);
}
