//! Tells a holder that keeps sleeping from one that is only descheduled, by its clock alone.
//!
//! The clock of either stands still. But a thread loses its processor only after a good part of a time slice, whereas one that sleeps in each
//! of its holds hardly runs between them. A sleeper that also computes is not found, so a crowded machine makes no repair step back.
//!
//! Notes are found by the kernel's number of a thread, since the owner of a mutex may have no record. A collision only ends a row.

use core::sync::atomic::Ordering::Relaxed;
use core::sync::atomic::{AtomicU32, AtomicU64};

use crate::sys::clock::cpu_of;

/// In nanoseconds: a small part of the shortest time slice.
const HARDLY: u64 = 250_000;
/// A sleeper has run for less than that between so many standstills in a row.
const ROW: u32 = 3;

struct Note {
    /// The thread's clock when it last stood still.
    clock: AtomicU64,
    row: AtomicU32,
}

static NOTES: [Note; 64] = [const { Note { clock: AtomicU64::new(0), row: AtomicU32::new(0) } }; _];

/// Asked about a thread that keeps another one waiting. No if the kernel may not be asked.
#[cold]
pub(crate) fn keeps_sleeping(tid: u32) -> bool {
    let Some(clock) = cpu_of(tid).filter(|&first| cpu_of(tid) == Some(first)) else { return false };
    let note = &NOTES[tid as usize % NOTES.len()];
    match clock.0.wrapping_sub(note.clock.swap(clock.0, Relaxed)) {
        0 => {}
        1..HARDLY => _ = note.row.fetch_add(1, Relaxed),
        _ => note.row.store(0, Relaxed),
    }
    note.row.load(Relaxed) >= ROW
}
