//! Tells a holder that keeps sleeping from one that is only descheduled, by its clock alone.
//!
//! The clock of either stands still. But a thread loses its processor only after a good part of a time slice, whereas one that sleeps in each
//! of its holds hardly runs between them. A sleeper that also computes is not found, so a crowded machine makes no repair step back.
//!
//! All holders share one row, since each may be a new thread. Their clocks are found by the kernel's number of a thread, since the owner of a
//! mutex may have no record. A collision only ends a row.

use core::sync::atomic::Ordering::Relaxed;
use core::sync::atomic::{AtomicU32, AtomicU64};

use crate::sys::clock::cpu_of;

/// In nanoseconds: a small part of the shortest time slice.
const HARDLY: u64 = 250_000;
/// Sleepers have run for less than that before so many standstills in a row.
const ROW: u32 = 3;

struct Note {
    tid: AtomicU32,
    /// The thread's clock when it last stood still.
    clock: AtomicU64,
}

static NOTES: [Note; 64] = [const { Note { tid: AtomicU32::new(0), clock: AtomicU64::new(0) } }; _];
static STANDSTILLS: AtomicU32 = AtomicU32::new(0);

/// Asked about a thread that keeps another one waiting. No if the kernel may not be asked.
#[cold]
pub(crate) fn keeps_sleeping(tid: u32) -> bool {
    let Some(clock) = cpu_of(tid).filter(|&first| cpu_of(tid) == Some(first)) else { return false };
    let note = &NOTES[tid as usize % NOTES.len()];
    let (is_known, last) = (note.tid.swap(tid, Relaxed) == tid, note.clock.swap(clock.0, Relaxed));
    match clock.0.wrapping_sub(if is_known { last } else { 0 }) {
        0 => {}
        1..HARDLY => _ = STANDSTILLS.fetch_add(1, Relaxed),
        _ => STANDSTILLS.store(0, Relaxed),
    }
    STANDSTILLS.load(Relaxed) >= ROW
}
