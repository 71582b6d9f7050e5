//! The hooks of `model::watch`.
//!
//! The threads without a post report their accesses too. A region within a watched call adds to that call's trail.

use core::sync::atomic::Ordering::{Acquire, Relaxed, Release};
use core::sync::atomic::{AtomicU8, AtomicU32, AtomicU64};

use model::pair::Mode;
use model::watch::{ACQUIRES, ALLOCATES, FREES, LEAVES, LOCKS, SHARED, STATIC, SYNCHRONIZES, WRITES};

use super::linger::remember;
use super::objects;
use super::post::{LONGEST, OWNED, Post, STALE, own, owned, set_noting};
use super::trail::Access;
use crate::budget::grace::Call;
use crate::budget::live::{self, LOOKS};
use crate::budget::looks::Looks;
use crate::budget::record::Record;
use crate::budget::visitors::{Entrance, visit, visit_as_writer};
use crate::protocol::hold::Bits;
use crate::protocol::lock::{Lock, Me, tenure};
use crate::sys::clock::{cpu_of_process, now, random};
use crate::sys::linkage::static_data;
use crate::sys::thread::tid;
use crate::{log, process, table, tls};

/// How far above its frame's address a function may have locals, whose place is reused.
const FRAME: usize = 1 << 14;

/// The start and the end of this file's static variables, once a call has been watched.
static STATIC_DATA: [AtomicU64; 2] = [const { AtomicU64::new(0) }; _];

/// `model::watch::VISIT`.
#[cfg_attr(panic = "abort", unsafe(no_mangle))]
pub extern "C" fn __atomfix_watch_visit(lock: &'static Lock, known: &AtomicU8, writes: u32) {
    let resumes = |one| if writes == 0 { visit(one, Entrance::Region) } else { visit_as_writer(one) };
    if !live::numbered(table::number(lock)).is_some_and(|one| one.is_on() || resumes(one)) {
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
    // A thread that still has the lock afterwards would linger in vain.
    let has_lock = |me: Me| tenure(me, lock).is_some() || me.thread.scopes.mode(me.thread.scopes.state(), lock) != Bits::NONE;
    // So would one that keeps the others out with an outer lock. That is watched first, and may then pause.
    let is_watched = |outer: usize| live::of(Lock::at(outer)).and_then(|one| one.record).is_some_and(|record| record.wants(time));
    let is_in_vain = |me: Me| has_lock(me) || me.thread.entries().any(|outer| outer.mode == Mode::X && is_watched(outer.lock));
    let Some(post) = (!process::me().is_some_and(is_in_vain)).then(|| Post::take_for(lock, region, time)).flatten() else { return 1 };
    record.expect_call(evidence & SHARED == 0);
    if let Some(data) = (STATIC_DATA[1].load(Relaxed) == 0).then(|| static_data(&STATIC_DATA)).flatten() {
        STATIC_DATA[0].store(data.start, Relaxed);
        STATIC_DATA[1].store(data.end, Release);
    }
    post.begin(lock, (region, evidence, frame), time);
    // A call that lingers here comes after the others. One that does not may be the first at its data, as in a first use.
    if random(time) & 2 == 0 {
        remember(&post.trail.head);
        post.trail.changed.store(post.linger(&post.trail.head), Relaxed);
    }
    1
}

/// `model::watch::NOTE`. The address is not dereferenced.
#[cfg_attr(panic = "abort", unsafe(no_mangle))]
pub extern "C" fn __atomfix_watch_note(address: usize, length: usize, function: u64, node: u32, flags: u32) {
    static NOTES: AtomicU32 = AtomicU32::new(0);
    // The passes cannot tell where a pointer leads.
    let end = STATIC_DATA[1].load(Acquire);
    let flags = if (STATIC_DATA[0].load(Relaxed)..end).contains(&(address as u64)) { flags | STATIC } else { flags };
    let Some(access) = Access::new(address, length, flags, (function, node)) else { return };
    let (me, notes) = (tid(), NOTES.load(Relaxed).wrapping_add(1));
    NOTES.store(notes, Relaxed);
    if notes.is_multiple_of(1024) && owned().all(|post| now().0 > post.entered.load(Relaxed) + LONGEST) {
        set_noting(false);
    }
    for post in owned() {
        if post.owner.load(Relaxed) != me {
            if post.is_rival() {
                post.trail.meet(access);
                post.sharing.meet(me, access);
            }
        } else if !((&raw const me).addr()..post.frame.load(Relaxed).saturating_add(FRAME)).contains(&address) {
            post.renew();
            post.trail.note(access, post.sharing.is_written(address));
            if post.trail.counts(access) {
                post.sharing.note(access);
            }
        }
    }
}

/// `model::watch::STEP`. The address is not dereferenced.
#[cfg_attr(panic = "abort", unsafe(no_mangle))]
pub extern "C" fn __atomfix_watch_step(what: u32, address: usize, length: usize) {
    if what == LOCKS {
        let record = live::numbered(table::number(Lock::at(length))).and_then(|one| one.record);
        return record.into_iter().for_each(|record| objects::lock(record, address));
    }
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
    let region = post.region.load(Relaxed);
    let mut has_waited = false;
    let in_tail = || {
        let mut changed = post.linger(&trail.tail);
        if changed == 0 && one.record.is_some_and(Record::has_seen_several) && !post.has_had_company() {
            post.await_others(one);
            (changed, has_waited) = (post.linger(&trail.tail), true);
        }
        trail.tail.among(changed | trail.thaw()).next().map(|(_, entry)| entry.get())
    };
    let collision = if trail.is_harmful() { trail.suspect().or_else(in_tail) } else { None };
    // A signal handler may have taken the post meanwhile.
    if own().is_none() {
        return 0;
    }
    // A lock by object keeps apart only the threads that come to the same one.
    let (is_shared, excludes) = (post.sharing.is_shared(), !post.is_by_object() || one.record.is_some_and(Record::has_met));
    let call = Call { length: now().0.saturating_sub(post.since.load(Relaxed)), had_company: post.has_had_company(), has_waited };
    Looks::count(one, call, now().0, || cpu_of_process().unwrap_or_else(now).0);
    post.leave();
    if is_shared && excludes {
        live::keep(one);
    }
    if let Some((access, record)) = collision.zip(one.record) {
        // The first race that the lock does not prevent is logged too, so that the next build can have a lock that does.
        let is_due = if excludes { live::promote(one) } else { record.has_seen_several() && !record.has_logged() };
        #[allow(clippy::cast_possible_truncation, reason = "the key is a hash, so any half will do")]
        if is_due && record.logs(access.function as u32 ^ access.node) {
            report(table::number(lock) as u64, region, access, excludes);
        }
    }
    0
}

/// Under `log=` or `stats=1`. The line has no address and none of the program's data.
#[cold]
#[inline(never)]
fn report(lock: u64, region: u64, access: Access, is_prevented: bool) {
    if log::is_wanted() {
        let kind: &[u8] = if access.flags & WRITES == 0 { b"read" } else { b"write" };
        let texts = [kind, if is_prevented { b"" } else { b" objects=separate" }, table::name(lock)];
        let numbers = [lock, region, access.function, access.node.into()];
        log::print(b"collision lock# version=1 region=^ function=^ node=# access=$$ ($)", &numbers, &texts);
    }
}
