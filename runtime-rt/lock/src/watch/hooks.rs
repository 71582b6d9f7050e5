//! The hooks of `model::watch`.
//!
//! A lock's calls are watched one at a time, so the others run on and make the races. Those report their accesses too. The watching thread
//! owns one of a few *posts*. A region within a watched call adds to that call's trail.

use core::sync::atomic::Ordering::{Acquire, Relaxed, Release};
use core::sync::atomic::{AtomicU8, AtomicU32, AtomicU64, AtomicUsize};

use model::watch::{ACQUIRES, ALLOCATES, FREES, LEAVES, NOTING, SYNCHRONIZES, WRITES};

use super::linger::{linger, remember};
use super::sharing::Sharing;
use super::trail::{Access, Trail};
use crate::budget::live::{self, LOOKS};
use crate::budget::record::Record;
use crate::budget::visitors::{Entrance, visit};
use crate::protocol::hold::Bits;
use crate::protocol::lock::{Lock, Me, tenure};
use crate::sys::clock::{Nanoseconds, now};
use crate::sys::futex::nap;
use crate::sys::thread::{lives, tid};
use crate::{log, options, process, table, tls};

/// For so many nanoseconds a thread leaves its post to one that has asked for it. The race may show only to that one.
const TURN: u64 = 20_000;
/// An owner that has had its post for longer may have ended, or jumped out of its region.
const STALE: u64 = 250_000_000;
/// Notes end when a call has lasted so long, so that a long region is not slowed much.
const LONGEST: u64 = 5_000_000;
/// How far above its frame's address a function may have locals, whose place is reused.
const FRAME: usize = 1 << 14;

struct Post {
    /// The thread's number; 0: it is free.
    owner: AtomicU32,
    /// The last owner, and whether another thread has asked since that began.
    last: AtomicU32,
    is_asked_for: AtomicU32,
    lock: AtomicUsize,
    frame: AtomicUsize,
    /// The key of the function that holds the lock.
    region: AtomicU64,
    /// When the last call began or ended.
    since: AtomicU64,
    /// When it came to its first access, or else began; later, when it released.
    entered: AtomicU64,
    /// Whether another thread has left a region of the lock since.
    is_passed: AtomicU32,
    trail: Trail,
    sharing: Sharing,
}

static POSTS: [Post; 4] = [const {
    Post {
        owner: AtomicU32::new(0),
        last: AtomicU32::new(0),
        is_asked_for: AtomicU32::new(0),
        lock: AtomicUsize::new(0),
        frame: AtomicUsize::new(0),
        region: AtomicU64::new(0),
        since: AtomicU64::new(0),
        entered: AtomicU64::new(0),
        is_passed: AtomicU32::new(0),
        trail: Trail::new(),
        sharing: Sharing::new(),
    }
}; _];

/// Whether any post is owned. It may be out of date for a moment.
static OWNED: AtomicU32 = AtomicU32::new(0);

/// Whether notes are wanted. One that is left out only loses evidence.
fn set_noting(is_noting: bool) {
    // SAFETY: the table has that byte, and is writable if it has a watch record.
    let flag = table::budget().map(|table| unsafe { &*table.wrapping_add(NOTING).cast::<AtomicU8>() });
    flag.into_iter().for_each(|flag| flag.store(is_noting.into(), Relaxed));
}

fn owned() -> impl Iterator<Item = &'static Post> {
    POSTS.iter().filter(|post| post.owner.load(Relaxed) != 0)
}

#[inline(never)]
fn own() -> Option<&'static Post> {
    let me = tid();
    POSTS.iter().find(|post| post.owner.load(Relaxed) == me)
}

impl Post {
    fn take(&self, time: u64) -> bool {
        let (me, owner, lasted) = (tid(), self.owner.load(Relaxed), time.saturating_sub(self.since.load(Relaxed)));
        if owner != 0 && (lasted < STALE || lives(owner)) {
            self.is_asked_for.store(1, Relaxed);
            return false;
        }
        let gives_way = self.last.load(Relaxed) == me && self.is_asked_for.load(Relaxed) != 0 && lasted < TURN;
        !gives_way && self.owner.compare_exchange(owner, me, Acquire, Relaxed).is_ok()
    }

    fn leave(&self) {
        let time = now().0;
        self.trail.thaw();
        LOOKS.charge(time.saturating_sub(self.since.load(Relaxed)).min(5 * LONGEST), time);
        self.since.store(time, Relaxed);
        self.owner.store(0, Release);
        OWNED.store(owned().next().is_some().into(), Relaxed);
        set_noting(owned().next().is_some());
    }

    /// Waits until another thread has been through a region of the lock. It may have to be woken or scheduled first.
    fn await_others(&self) {
        let released = self.entered.load(Relaxed);
        while self.is_passed.load(Relaxed) == 0 && !self.sharing.is_shared() && now().0 < released + LONGEST {
            nap(Nanoseconds(now().0.saturating_sub(released) / 8));
        }
    }

    /// The call may just have got its lock, after a wait in which the notes ended.
    fn renew(&self) {
        if self.trail.is_empty() {
            self.entered.store(now().0, Relaxed);
            set_noting(true);
        }
    }

    fn is_for(&self, lock: &Lock, frame: usize) -> bool {
        self.lock.load(Relaxed) == lock.address() && self.frame.load(Relaxed) == frame
    }
}

/// `model::watch::VISIT`.
#[cfg_attr(panic = "abort", unsafe(no_mangle))]
pub extern "C" fn __atomfix_watch_visit(lock: &'static Lock, known: &AtomicU8) {
    if !live::numbered(table::number(lock)).is_some_and(|one| one.is_on() || visit(one, Entrance::Region)) {
        known.store(1, Relaxed);
    }
}

/// `model::watch::BEGIN`.
#[cfg_attr(panic = "abort", unsafe(no_mangle))]
pub extern "C" fn __atomfix_watch_begin(lock: &'static Lock, region: u64, evidence: u32, frame: usize) -> u32 {
    let Some(record) = live::numbered(table::number(lock)).and_then(|one| one.record).filter(|_| !tls::is_barred()) else { return 0 };
    let time = now().0;
    if !record.wants(time) {
        return own().is_some_and(|post| post.frame.load(Relaxed) == frame).into();
    }
    record.see(tid());
    match own() {
        Some(outer) if outer.frame.load(Relaxed) >= frame && time < outer.since.load(Relaxed) + STALE => return 1,
        outer => outer.into_iter().for_each(Post::leave),
    }
    // The one that the lock had, or else the free one that has been unused for longest.
    let rank = |post: &&Post| (post.lock.load(Relaxed) != lock.address(), post.owner.load(Relaxed) != 0, post.since.load(Relaxed));
    let Some(post) = POSTS.iter().min_by_key(rank) else { return 0 };
    // A thread that still has the lock afterwards would linger in vain.
    let has_lock = |me: Me| tenure(me, lock).is_some() || me.thread.scopes.mode(me.thread.scopes.state(), lock) != Bits::NONE;
    if process::me().is_some_and(has_lock) || !post.take(time) {
        return 1;
    }
    record.await_call(time);
    post.last.store(tid(), Relaxed);
    post.is_asked_for.store(0, Relaxed);
    post.entered.store(time, Relaxed);
    post.sharing.restart();
    if post.lock.swap(lock.address(), Relaxed) != lock.address() {
        post.trail.head.used.store(0, Relaxed);
    }
    post.frame.store(frame, Relaxed);
    post.region.store(region, Relaxed);
    post.since.store(time, Relaxed);
    post.trail.thaw();
    post.trail.restart(evidence);
    OWNED.store(1, Relaxed);
    set_noting(true);
    remember(&post.trail.head);
    post.trail.changed.store(linger(&post.trail.head), Relaxed);
    1
}

/// `model::watch::NOTE`. The address is not dereferenced.
#[cfg_attr(panic = "abort", unsafe(no_mangle))]
pub extern "C" fn __atomfix_watch_note(address: usize, length: usize, function: u64, node: u32, flags: u32) {
    static NOTES: AtomicU32 = AtomicU32::new(0);
    let Some(access) = Access::new(address, length, flags, (function, node)) else { return };
    let (me, notes) = (tid(), NOTES.load(Relaxed).wrapping_add(1));
    NOTES.store(notes, Relaxed);
    if notes.is_multiple_of(1024) && owned().all(|post| now().0 > post.entered.load(Relaxed) + LONGEST) {
        set_noting(false);
    }
    for post in owned() {
        if post.owner.load(Relaxed) != me {
            post.trail.meet(access);
            post.sharing.meet(me, access);
        } else if !((&raw const me).addr()..post.frame.load(Relaxed).saturating_add(FRAME)).contains(&address) {
            post.renew();
            post.trail.note(access);
            if post.trail.counts(access) {
                post.sharing.note(access);
            }
        }
    }
}

/// `model::watch::STEP`. The address is not dereferenced.
#[cfg_attr(panic = "abort", unsafe(no_mangle))]
pub extern "C" fn __atomfix_watch_step(what: u32, address: usize, length: usize) {
    if address != 0 && (what == ACQUIRES || what == SYNCHRONIZES) {
        synchronize_at(address, what);
    }
    let Some(post) = own() else { return };
    post.renew();
    match what {
        ACQUIRES => post.trail.acquire(),
        ALLOCATES => post.trail.allocate(),
        FREES if address == 0 => {}
        FREES => post.trail.free(address, length),
        LEAVES => post.leave(),
        _ => post.trail.synchronize(),
    }
}

/// Before the program locks a mutex, also in code that is not watched.
#[inline(always)]
pub(crate) fn before_lock(mutex: usize) {
    if OWNED.load(Relaxed) != 0 {
        synchronize_at(mutex, SYNCHRONIZES);
    }
}

#[inline(never)]
fn synchronize_at(address: usize, what: u32) {
    let me = tid();
    for post in owned() {
        match post.owner.load(Relaxed) == me {
            true if what == SYNCHRONIZES => post.sharing.release(address),
            true => {}
            false => post.sharing.acquire(me, address),
        }
    }
}

/// `model::watch::CLOSE`. A thread that waits for the lock may write as soon as that is released.
#[cfg_attr(panic = "abort", unsafe(no_mangle))]
pub extern "C" fn __atomfix_watch_close(lock: &'static Lock, frame: usize) {
    for post in owned().filter(|post| post.lock.load(Relaxed) == lock.address()) {
        post.is_passed.store(1, Relaxed);
        post.renew();
    }
    let Some(post) = own().filter(|post| post.is_for(lock, frame)) else { return };
    if !remember(&post.trail.tail) {
        LOOKS.forbid();
    }
    post.trail.freeze();
    post.entered.store(now().0, Relaxed);
    post.is_passed.store(0, Relaxed);
    set_noting(true);
}

/// `model::watch::END`.
#[cfg_attr(panic = "abort", unsafe(no_mangle))]
pub extern "C" fn __atomfix_watch_end(lock: &'static Lock, frame: usize) -> u32 {
    // The frame may have another lock, at which a thread still watches.
    let Some(post) = own() else { return OWNED.load(Relaxed) };
    if post.frame.load(Relaxed) != frame {
        // The code that it returns to is not watched.
        post.trail.synchronize();
        return 0;
    }
    let (Some(one), trail) = (live::numbered(table::number(lock)).filter(|_| post.is_for(lock, frame)), &post.trail) else { return 1 };
    let in_tail = || {
        let changed = linger(&trail.tail);
        if changed == 0 && one.record.is_some_and(Record::has_seen_several) {
            post.await_others();
        }
        trail.tail.among(changed | trail.thaw()).next().map(|(_, entry)| entry.get())
    };
    let collision = if trail.is_harmful() { trail.suspect().or_else(in_tail) } else { None };
    // A signal handler may have taken the post meanwhile.
    if own().is_none() {
        return 0;
    }
    let (region, is_shared) = (post.region.load(Relaxed), post.sharing.is_shared());
    post.leave();
    one.record.into_iter().for_each(|record| record.count(now().0));
    if is_shared {
        live::keep(one);
    }
    if let Some(access) = collision.filter(|_| live::promote(one)) {
        report(table::number(lock) as u64, region, access);
    }
    0
}

/// Under `log=` or `stats=1`. The line has no address and none of the program's data.
#[cold]
#[inline(never)]
fn report(lock: u64, region: u64, access: Access) {
    if options::statistics() || options::log().is_some() {
        let line = log::line(b"collision lock# version=1 region=", &[lock]).key(region).text(b" function=").key(access.function);
        let kind: &[u8] = if access.flags & WRITES == 0 { b"read (" } else { b"write (" };
        log::write(line.filled(b" node=# access=", &[access.node.into()]).text(kind).text(table::name(lock)).text(b")"));
    }
}
