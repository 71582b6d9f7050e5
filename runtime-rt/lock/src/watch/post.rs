//! A lock's calls are watched one at a time, so the others run on and make the races. The watching thread owns one of a few *posts*.

use core::sync::atomic::Ordering::{Acquire, Relaxed, Release};
use core::sync::atomic::{AtomicU8, AtomicU32, AtomicU64, AtomicUsize};

use model::pair::Mode;
use model::watch::{BY_OBJECT, IN_REGIONS, LISTED, NOTING, SHARED, STATIC};

use super::linger::linger;
use super::sharing::Sharing;
use super::trail::{List, Trail};
use crate::budget::live::LOOKS;
use crate::budget::meter::Precaution;
use crate::protocol::lock::{Lock, mine};
use crate::sys::clock::{Nanoseconds, now, random};
use crate::sys::futex::nap;
use crate::sys::thread::{lives, tid};
use crate::{process, table};

/// For so many nanoseconds a thread leaves its post to one that has asked for it. The race may show only to that one.
const TURN: u64 = 20_000;
/// For so many a function leaves it to the lock's other functions, for each of its watched calls. The one at fault may be called seldom.
const RESPITE: u64 = 2_000;
/// An owner that has had its post for longer may have ended, or jumped out of its region.
pub(super) const STALE: u64 = 250_000_000;
/// Notes end when a call has lasted so long, so that a long region is not slowed much.
pub(super) const LONGEST: u64 = 5_000_000;

pub(super) struct Post {
    /// The thread's number; 0: it is free.
    pub(super) owner: AtomicU32,
    /// The last owner, and whether another thread has asked since that began.
    last: AtomicU32,
    is_asked_for: AtomicU32,
    pub(super) lock: AtomicUsize,
    pub(super) frame: AtomicUsize,
    /// The key of the function that holds the lock.
    pub(super) region: AtomicU64,
    /// By a hash of that key, how many of the recent watched calls were that function's.
    calls: [AtomicU8; 32],
    /// When the last call began or ended.
    pub(super) since: AtomicU64,
    /// When it came to its first access, or else began; later, when it released.
    pub(super) entered: AtomicU64,
    /// Whether another thread has left a region of the lock since.
    pub(super) is_passed: AtomicU32,
    /// The flags of `model::watch::BEGIN`.
    evidence: AtomicU32,
    pub(super) trail: Trail,
    pub(super) sharing: Sharing,
}

static POSTS: [Post; 4] = [const { Post::new() }; _];

/// Whether any post is owned. It may be out of date for a moment.
pub(super) static OWNED: AtomicU32 = AtomicU32::new(0);

/// Whether notes are wanted. One that is left out only loses evidence.
pub(super) fn set_noting(is_noting: bool) {
    // SAFETY: the table has that byte, and is writable if it has a watch record.
    let flag = table::budget().map(|table| unsafe { &*table.wrapping_add(NOTING).cast::<AtomicU8>() });
    flag.into_iter().for_each(|flag| flag.store(is_noting.into(), Relaxed));
}

pub(super) fn owned() -> impl Iterator<Item = &'static Post> {
    POSTS.iter().filter(|post| post.owner.load(Relaxed) != 0)
}

#[inline(never)]
pub(super) fn own() -> Option<&'static Post> {
    let me = tid();
    POSTS.iter().find(|post| post.owner.load(Relaxed) == me)
}

impl Post {
    const fn new() -> Self {
        Self {
            owner: AtomicU32::new(0),
            last: AtomicU32::new(0),
            is_asked_for: AtomicU32::new(0),
            lock: AtomicUsize::new(0),
            frame: AtomicUsize::new(0),
            region: AtomicU64::new(0),
            calls: [const { AtomicU8::new(0) }; _],
            since: AtomicU64::new(0),
            entered: AtomicU64::new(0),
            is_passed: AtomicU32::new(0),
            evidence: AtomicU32::new(0),
            trail: Trail::new(),
            sharing: Sharing::new(),
        }
    }

    /// The one that the lock had, or else the free one that has been unused for longest, if this thread gets it.
    pub(super) fn take_for(lock: &Lock, region: u64, time: u64) -> Option<&'static Self> {
        // Two threads that begin at once may each get one. From then on only the first counts, or they would wait for each other.
        let had = POSTS.iter().find(|post| post.lock.load(Relaxed) == lock.address());
        let unused = || POSTS.iter().min_by_key(|post| (post.owner.load(Relaxed) != 0, post.since.load(Relaxed)));
        had.or_else(unused).filter(|post| post.take(region, time))
    }

    /// Begins a watched call, with the arguments of `model::watch::BEGIN`.
    pub(super) fn begin(&self, lock: &Lock, (region, evidence, frame): (u64, u32, usize), time: u64) {
        self.last.store(tid(), Relaxed);
        self.is_asked_for.store(0, Relaxed);
        self.entered.store(time, Relaxed);
        if self.lock.swap(lock.address(), Relaxed) != lock.address() {
            self.trail.head.used.store(0, Relaxed);
            self.calls.iter().for_each(|calls| calls.store(0, Relaxed));
        }
        self.sharing.restart();
        self.count(region);
        self.frame.store(frame, Relaxed);
        self.region.store(region, Relaxed);
        self.since.store(time, Relaxed);
        self.evidence.store(evidence, Relaxed);
        self.trail.thaw();
        self.trail.restart(evidence & (LISTED | STATIC));
        OWNED.store(1, Relaxed);
        set_noting(true);
    }

    fn calls_of(&self, region: u64) -> &AtomicU8 {
        &self.calls[usize::from(region.to_le_bytes()[0]) % self.calls.len()]
    }

    /// Counts a watched call. Old ones fade, which also bounds the respite.
    fn count(&self, region: u64) {
        if self.calls_of(region).fetch_add(1, Relaxed) >= 31 {
            self.calls.iter().for_each(|calls| calls.store(calls.load(Relaxed) / 2, Relaxed));
        }
    }

    fn take(&self, region: u64, time: u64) -> bool {
        let (me, owner, lasted) = (tid(), self.owner.load(Relaxed), time.saturating_sub(self.since.load(Relaxed)));
        if owner != 0 && (lasted < STALE || lives(owner)) {
            self.is_asked_for.store(1, Relaxed);
            return false;
        }
        let turn = if self.last.load(Relaxed) == me && self.is_asked_for.load(Relaxed) != 0 { TURN } else { 0 };
        let gives_way = lasted < turn + RESPITE * u64::from(self.calls_of(region).load(Relaxed));
        // Otherwise the threads may fall into a rhythm in which it is always the same call of a loop that is watched.
        let is_skipped = lasted < LONGEST && random(time) & 1 == 0;
        !gives_way && !is_skipped && self.owner.compare_exchange(owner, me, Acquire, Relaxed).is_ok()
    }

    pub(super) fn leave(&self) {
        let time = now().0;
        self.trail.thaw();
        LOOKS.charge(time.saturating_sub(self.since.load(Relaxed)).min(5 * LONGEST), time);
        self.since.store(time, Relaxed);
        self.owner.store(0, Release);
        OWNED.store(owned().next().is_some().into(), Relaxed);
        set_noting(owned().next().is_some());
    }

    /// Waits for a moment. Returns the bits of the accesses whose memory has changed, if that is evidence.
    pub(super) fn linger(&self, list: &List) -> u32 {
        let changed = linger(list);
        if self.evidence.load(Relaxed) & IN_REGIONS == 0 { changed } else { 0 }
    }

    /// Whether an access of this thread, which is not the owner, is evidence.
    pub(super) fn is_rival(&self) -> bool {
        let evidence = self.evidence.load(Relaxed);
        let excludes = |me| mine(me, Lock::at(self.lock.load(Relaxed))).any(|own| evidence & SHARED == 0 || own.mode == Mode::X);
        evidence & IN_REGIONS == 0 || process::me().is_some_and(excludes)
    }

    pub(super) fn is_by_object(&self) -> bool {
        self.evidence.load(Relaxed) & BY_OBJECT != 0
    }

    /// Whether another thread has been through a region of the lock since this one released it. After a write of static data, it has to be
    /// a region that uses that data.
    pub(super) fn has_had_company(&self) -> bool {
        self.is_passed.load(Relaxed) != 0 && !self.sharing.is_exposed() || self.sharing.is_shared()
    }

    /// Waits for that. The other thread may have to be woken or scheduled first. At a paused lock none passes a region.
    pub(super) fn await_others(&self, one: Precaution<'_>) {
        let (released, patience) = (self.entered.load(Relaxed), one.record.map_or(0, |record| record.patience(LONGEST)));
        while !self.has_had_company() && one.is_on() && now().0 < released + patience {
            nap(Nanoseconds(now().0.saturating_sub(released) / 8));
        }
    }

    /// The call may just have got its lock, after a wait in which the notes ended.
    pub(super) fn renew(&self) {
        if self.trail.is_empty() {
            self.entered.store(now().0, Relaxed);
            set_noting(true);
        }
    }

    pub(super) fn is_for(&self, lock: &Lock, frame: usize) -> bool {
        self.lock.load(Relaxed) == lock.address() && self.frame.load(Relaxed) == frame
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_function_that_was_watched_often_leaves_the_post_to_a_rare_one_for_a_while() {
        let (post, [hot, rare]) = (Post::new(), [1, 2]);
        (0..100).for_each(|_| post.count(hot));
        let gets = |region, from: u64| (from..from + 64).any(|time| post.take(region, time) && post.owner.swap(0, Relaxed) != 0);
        assert_eq!([gets(hot, 10 * RESPITE), gets(rare, 10 * RESPITE), gets(hot, 32 * RESPITE)], [false, true, true]);
    }

    #[test]
    fn a_lock_that_got_two_posts_is_watched_at_one() {
        let lock = Lock::new();
        POSTS[1..3].iter().for_each(|post| post.lock.store(lock.address(), Relaxed));
        let gets = || (0..64).find_map(|time| Post::take_for(&lock, 0, LONGEST + time));
        assert!(gets().is_some_and(|post| core::ptr::eq(post, &raw const POSTS[1])));
        assert!(gets().is_none());
        POSTS[1].owner.store(0, Relaxed);
    }
}
