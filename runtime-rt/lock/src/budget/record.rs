//! One precaution's watch record (`model::watch`): whether it is being watched, and what that has shown. Times are in nanoseconds.
//!
//! A *look* is a stretch in which its calls are watched, one at a time. It ends after some number of them, or with the grace period, or at a deadline.

use core::ops::Range;
use core::sync::atomic::Ordering::{Relaxed, SeqCst};
use core::sync::atomic::{AtomicU8, AtomicU32, AtomicU64};

use model::watch::{BYTES, KNOWN};

use super::grace::Grace;

/// The calls of a look, except in the grace period. Each costs about 0.1 ms.
const CALLS: u32 = 16;
/// The longest look, unless it is prolonged. A precaution that stalls the program pauses so much later.
const LONGEST: u64 = 25_000_000;
/// For how long shared data first keeps a lock on. Each further time is four times as long, so many times.
const KEPT: (u64, u32) = (2_000_000_000, 3);

/// Any bytes are one.
#[derive(Debug)]
#[repr(C, align(64))]
pub(crate) struct Record {
    is_watched: AtomicU8,
    is_promoted: AtomicU8,
    /// Whether two threads have locked the same object during the last look.
    has_met: AtomicU8,
    /// Whether the thread that it is on for has yet to get the program's mutex.
    pub(super) awaits_visitor: AtomicU8,
    pub(super) grace: Grace,
    _line: [u8; 16],
    /// When the last look began.
    began: AtomicU64,
    /// When it ended, or will at the latest.
    pub(super) ends: AtomicU64,
    /// Until when a newcomer needs the lock; 0 unless it is on for that.
    pub(super) visited: AtomicU64,
    /// A bit for each thread that has come to the lock during that look, by its number.
    seen: AtomicU64,
    /// Until when it stays on because threads share data under it.
    kept: AtomicU64,
    /// The calls that it has yet to watch.
    left: AtomicU32,
    /// How many there have been.
    pub(super) looks: AtomicU32,
    /// How often it has been kept on.
    keeps: AtomicU32,
    /// A hash of the collision that was logged last.
    logged: AtomicU32,
    /// Whether a writer has been watched, or has got a grace period.
    has_had_writer: AtomicU8,
    _unused: [u8; 7],
    known: [AtomicU64; (BYTES - KNOWN) / 8],
}

const _: () = assert!(size_of::<Record>() == BYTES && core::mem::offset_of!(Record, known) == KNOWN);

impl Record {
    #[cfg(test)]
    pub(super) fn new() -> Self {
        // SAFETY: any bytes are one.
        unsafe { core::mem::zeroed() }
    }

    pub(super) fn is_promoted(&self) -> bool {
        self.is_promoted.load(SeqCst) != 0
    }

    /// Returns whether that is news.
    pub(super) fn promote(&self) -> bool {
        self.is_watched.store(0, Relaxed);
        self.is_promoted.swap(1, SeqCst) == 0
    }

    pub(crate) fn has_logged(&self) -> bool {
        self.logged.load(Relaxed) != 0
    }

    /// Notes the hash of a collision, and returns whether that is another than the last.
    pub(crate) fn logs(&self, hash: u32) -> bool {
        self.logged.swap(hash.max(1), Relaxed) != hash.max(1)
    }

    /// Threads share data under the lock. It stays on for a time, and gets a grace period again before it pauses.
    pub(super) fn keep(&self, now: u64) {
        if !self.is_kept(now) {
            self.kept.store(now + (KEPT.0 << (2 * self.keeps.fetch_add(1, Relaxed).min(KEPT.1))), Relaxed);
            self.grace.renew();
            self.visited.store(0, Relaxed);
        }
    }

    pub(super) fn is_kept(&self, now: u64) -> bool {
        now < self.kept.load(Relaxed)
    }

    pub(crate) fn keeps(&self) -> u32 {
        self.keeps.load(Relaxed)
    }

    /// Begins a look.
    #[inline(never)]
    pub(super) fn look(&self, now: u64) {
        self.began.store(now, Relaxed);
        self.seen.store(0, Relaxed);
        self.has_met.store(0, Relaxed);
        self.looks.fetch_add(1, Relaxed);
        self.left.store(CALLS, Relaxed);
        self.prolong(now);
    }

    /// The last look goes on.
    #[inline(never)]
    pub(super) fn prolong(&self, now: u64) {
        self.ends.store(now + LONGEST, Relaxed);
        self.is_watched.store(1, Relaxed);
    }

    /// Counts a watched call, and returns whether it is the last.
    pub(super) fn count(&self) -> bool {
        self.left.fetch_sub(1, Relaxed) <= 1
    }

    pub(super) fn end(&self, now: u64) {
        self.ends.store(now, Relaxed);
        self.is_watched.store(0, Relaxed);
    }

    /// A watched call begins.
    pub(crate) fn expect_call(&self, writes: bool) {
        self.has_had_writer.fetch_or(writes.into(), Relaxed);
        self.grace.expect_call();
    }

    /// Readers alone do not race, so the first writer gets a new grace period. Returns whether this is the first.
    pub(super) fn renew_for_writer(&self) -> bool {
        let is_first = self.has_had_writer.swap(1, Relaxed) == 0;
        if is_first {
            self.grace.renew();
        }
        is_first
    }

    /// The part of this `time` for which a watched call waits for another thread.
    pub(crate) fn patience(&self, time: u64) -> u64 {
        self.grace.patience(time)
    }

    /// A thread has waited, and so made no review. A look that was over meanwhile has just ended, or each review would begin another.
    pub(super) fn outlast(&self, wait: Range<u64>) {
        let ends = self.ends.load(Relaxed);
        _ = wait.contains(&ends) && self.ends.compare_exchange(ends, wait.end, Relaxed, Relaxed).is_ok();
    }

    /// Whether a pause has to wait.
    #[inline(never)]
    pub(super) fn is_needed(&self, now: u64) -> bool {
        self.is_looking(now) || self.is_kept(now) || now < self.visited.load(Relaxed)
    }

    /// Whether it is on only for a visit, and that is over.
    pub(super) fn ends_visit(&self, now: u64) -> bool {
        self.visited.load(Relaxed) != 0 && !self.is_needed(now)
    }

    fn is_looking(&self, now: u64) -> bool {
        now < self.ends.load(Relaxed) && self.is_watched.load(Relaxed) != 0
    }

    /// Whether a call is to be watched. If not, hardened code stops asking.
    pub(crate) fn wants(&self, now: u64) -> bool {
        let wants = self.is_looking(now) && !self.is_promoted();
        if !wants {
            self.is_watched.store(0, Relaxed);
        }
        wants
    }

    pub(crate) fn see(&self, thread: u32) {
        if !self.has_seen(thread) {
            self.seen.fetch_or(1 << (thread % 64), Relaxed);
        }
    }

    /// What tells its last look from all others, of any lock.
    pub(crate) fn look_key(&self) -> u64 {
        self.began.load(Relaxed) ^ (core::ptr::from_ref(self).addr() as u64).rotate_left(16)
    }

    pub(crate) fn note_meeting(&self) {
        self.has_met.store(1, Relaxed);
    }

    pub(crate) fn has_met(&self) -> bool {
        self.has_met.load(Relaxed) != 0
    }

    pub(crate) fn has_seen_several(&self) -> bool {
        self.seen.load(Relaxed).count_ones() > 1
    }

    pub(crate) fn has_seen(&self, thread: u32) -> bool {
        self.seen.load(Relaxed) & 1 << (thread % 64) != 0
    }

    /// At a pause: makes every thread a newcomer at every place.
    pub(super) fn forget_threads(&self) {
        self.visited.store(0, Relaxed);
        self.awaits_visitor.store(0, Relaxed);
        self.known.iter().for_each(|word| word.store(0, Relaxed));
    }
}
