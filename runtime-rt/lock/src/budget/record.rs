//! One precaution's watch record (`model::watch`): whether it is being watched, and what that has shown. Times are in nanoseconds.
//!
//! A *look* is a stretch in which its calls are watched, one at a time. It ends after some number of them, or at a deadline.

use core::ops::Range;
use core::sync::atomic::Ordering::{Relaxed, SeqCst};
use core::sync::atomic::{AtomicU8, AtomicU32, AtomicU64};

use model::watch::{BYTES, KNOWN};

/// The longest look. A precaution that stalls the program pauses so much later.
const LONGEST: u64 = 25_000_000;

/// So many calls of the look before the first pause are waited for, each for so long. Slow regions would get no watch otherwise.
/// The rest of that look may last as long, until the process has run for `LONGEST`: a busy machine leaves it few calls in that time.
const PATIENCE: (u32, u64) = (4, 10 * LONGEST);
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
    /// How often a look was put off.
    put_off: AtomicU8,
    /// Whether the thread that it is on for has yet to get the program's mutex.
    pub(super) awaits_visitor: AtomicU8,
    /// In the look before the first pause: the time and the process's processor time from which it may end. 0 in any other look.
    enough: [AtomicU64; 2],
    /// A bit for each function that has come to the lock during a look, by a hash of its key.
    functions: AtomicU64,
    /// Those after whose watched call no other thread has come.
    lonely: AtomicU64,
    _line: [u8; 24],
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
    /// Whether it has had the look that comes before its first pause.
    pub(super) was_tried: AtomicU32,
    /// How often it has been kept on.
    keeps: AtomicU32,
    /// The calls that this look has yet to wait for.
    awaited: AtomicU32,
    /// A hash of the collision that was logged last.
    logged: AtomicU32,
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

    /// Threads share data under the lock. It stays on for a time, and gets a first look again before it pauses.
    pub(super) fn keep(&self, now: u64) {
        if !self.is_kept(now) {
            self.kept.store(now + (KEPT.0 << (2 * self.keeps.fetch_add(1, Relaxed).min(KEPT.1))), Relaxed);
            self.was_tried.store(0, Relaxed);
            self.visited.store(0, Relaxed);
            self.awaited.store(0, Relaxed);
        }
    }

    pub(super) fn is_kept(&self, now: u64) -> bool {
        now < self.kept.load(Relaxed)
    }

    pub(crate) fn keeps(&self) -> u32 {
        self.keeps.load(Relaxed)
    }

    /// Begins a look at so many calls.
    #[inline(never)]
    pub(super) fn look(&self, calls: u32, now: u64) {
        self.began.store(now, Relaxed);
        self.ends.store(now + LONGEST, Relaxed);
        self.seen.store(0, Relaxed);
        self.has_met.store(0, Relaxed);
        self.awaited.store(0, Relaxed);
        self.enough[0].store(0, Relaxed);
        self.left.store(calls, Relaxed);
        self.looks.fetch_add(1, Relaxed);
        self.is_watched.store(1, Relaxed);
    }

    /// The other threads have left, and may be waiting for the watching one. So this look ends, and the first few do not count.
    pub(super) fn put_off(&self, now: u64) {
        self.awaited.store(0, Relaxed);
        self.ends.store(now, Relaxed);
        if self.can_be_put_off() {
            self.put_off.fetch_add(1, Relaxed);
            self.was_tried.store(0, Relaxed);
        }
    }

    fn can_be_put_off(&self) -> bool {
        u32::from(self.put_off.load(Relaxed)) < PATIENCE.0
    }

    /// No other thread has come after a call of this function. Its callers may hold a mutex, so the last look goes on if there are others.
    pub(crate) fn miss_company(&self, region: u64, now: u64) {
        let lonely = self.lonely.fetch_or(1 << (region % 64), Relaxed) | 1 << (region % 64);
        if self.can_be_put_off() || self.functions.load(Relaxed) & !lonely == 0 {
            self.put_off(now);
        }
    }

    /// Whether it is worth waiting for another thread after a call of this function.
    pub(crate) fn expects_company(&self, region: u64) -> bool {
        let others = self.functions.load(Relaxed) & !self.lonely.load(Relaxed);
        self.has_seen_several() && (self.can_be_put_off() || others == 0 || others & 1 << (region % 64) != 0)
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

    pub(crate) fn see_function(&self, region: u64) {
        self.functions.fetch_or(1 << (region % 64), Relaxed);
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

    /// This is the look before the first pause.
    pub(super) fn be_patient(&self) {
        self.awaited.store(PATIENCE.0, Relaxed);
    }

    /// A call is watched for a lock around this one. That look has an end, and this one goes on after it.
    pub(crate) fn wait_for_turn(&self, now: u64) {
        self.ends.fetch_max(now + LONGEST, Relaxed);
    }

    /// A watched call begins.
    pub(crate) fn await_call(&self, now: u64) {
        if self.awaited.load(Relaxed) != 0 {
            self.ends.store(now + PATIENCE.1, Relaxed);
        }
    }

    /// Counts a watched call, and returns how many are left. The process has `used` so much processor time.
    pub(super) fn count(&self, now: u64, used: impl Fn() -> u64) -> u32 {
        let [time, work] = &self.enough;
        if let Some(awaited) = self.awaited.load(Relaxed).checked_sub(1) {
            self.awaited.store(awaited, Relaxed);
            self.ends.store(now + if awaited == 0 { PATIENCE.1 } else { LONGEST }, Relaxed);
            time.store(now + LONGEST, Relaxed);
            work.store(used() + LONGEST, Relaxed);
        }
        let left = self.left.fetch_sub(1, Relaxed).saturating_sub(1);
        if left == 0 || (1..=now).contains(&time.load(Relaxed)) && used() >= work.load(Relaxed) {
            self.ends.store(now, Relaxed);
            self.is_watched.store(0, Relaxed);
        }
        left
    }

    /// At a pause: makes every thread a newcomer at every place.
    pub(super) fn forget_threads(&self) {
        self.visited.store(0, Relaxed);
        self.awaits_visitor.store(0, Relaxed);
        self.known.iter().for_each(|word| word.store(0, Relaxed));
    }
}
