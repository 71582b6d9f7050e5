//! The process's table of thread records (its `Domain`), and how threads register and unregister.
//!
//! A thread registers at its first acquire, or when it first blocks on a lock of the program. In an executable, a destructor of
//! thread-specific data unregisters it. That runs after C++'s thread-local destructors, also on `pthread_exit` and cancellation. If a later
//! destructor acquires a lock, the thread registers again. libc runs at most four rounds of destructors; a lock still held after those is
//! revoked by waiters, which find its thread dead.
//!
//! A library has no such destructor: it may be unloaded while one runs, keys are few, and under `dlmopen` they collide with the host's. There,
//! threads that register free the records of those that have ended.
//!
//! A thread that blocks without injected locks *rests*: scans for holders skip it, so idle threads cost nothing. Meanwhile `me` returns no
//! record, so a signal handler's first hook calls `register`, which makes the thread visible to scans again.

use core::ffi::c_void;
use core::sync::atomic::{AtomicU16, AtomicU32, AtomicU64, AtomicUsize, Ordering};

use crate::owner;
use crate::protocol::domain::{BATCH, BATCHES, Domain, MAX_THREADS, RESIDENT, RESTING};
use crate::protocol::hold::Slot;
use crate::protocol::leave::drop_tenure;
use crate::protocol::lock::{Lock, Me};
use crate::protocol::slots::Slots;
use crate::protocol::thread::{TOLD, Thread};
use crate::sys;
use crate::tls;

static THREADS: [Thread; RESIDENT] = [const { Thread::new() }; RESIDENT];
static WAITING: [AtomicU64; RESIDENT] = [const { AtomicU64::new(0) }; RESIDENT];

/// The records in use.
static TAKEN: Slots = Slots::empty();
/// How many those are, so that a thread learns with one load that the table is full.
static POPULATION: AtomicU32 = AtomicU32::new(0);
/// By a hash of the kernel's thread id: the slot, plus one, of the last such thread that registered.
static BY_TID: [AtomicU16; 2 * MAX_THREADS] = [const { AtomicU16::new(0) }; 2 * MAX_THREADS];

/// The first records never rest: scanning so few costs less than two atomic operations around each blocking call.
const ALWAYS_ACTIVE: Slot = Slot(16);

/// The population at which a library next asks the kernel which of its threads have ended.
static NEXT_SWEEP: AtomicUsize = AtomicUsize::new(BATCH);
/// In the place of a thread's number while its record is being freed.
const ENDED: u32 = u32::MAX;

/// The domain of this process.
#[cfg_attr(panic = "abort", unsafe(link_section = ".data.rel.ro.atomfix_domain"))]
pub static DOMAIN: Domain = Domain { threads: &THREADS, waiting: &WAITING, high: AtomicU32::new(0), unpark, needed: owner::needed };

/// The key whose destructor ends a thread's registration, plus one; 0: not made yet.
static KEY: AtomicU32 = AtomicU32::new(0);

fn unpark(thread: &Thread) {
    if thread.park.swap(TOLD, Ordering::SeqCst) != TOLD {
        sys::futex::wake(&thread.park);
    }
}

/// This thread, if it has a record.
#[inline(always)]
#[must_use]
pub fn me() -> Option<Me> {
    #[cfg_attr(feature = "library", inline(never))]
    fn record() -> Option<&'static Thread> {
        tls::find(search)
    }
    record().map(of)
}

/// The same for hot paths.
#[inline(always)]
pub(crate) fn me_inline() -> Option<Me> {
    tls::find(search).map(of)
}

/// The same without a call, for fast paths. In a library it may miss, so `None` must lead to a path that asks `me`.
#[inline(always)]
pub(crate) fn me_at_once() -> Option<Me> {
    tls::record().map(of)
}

/// This thread's record, found without thread-local storage.
#[inline(never)]
fn search() -> Option<&'static Thread> {
    let handle = sys::thread::handle();
    slots_of(sys::thread::tid()).map(|slot| DOMAIN.thread(slot)).find(|thread| thread.handle.load(Ordering::Relaxed) == handle)
}

/// The thread with this record, which must be the calling one.
#[inline(always)]
#[must_use]
pub fn of(thread: &'static Thread) -> Me {
    Me { domain: &DOMAIN, thread }
}

/// This thread, with a record if the table has one left.
#[must_use]
pub fn me_or_register() -> Option<Me> {
    me().or_else(register)
}

#[cold]
fn register() -> Option<Me> {
    if tls::registered(search).is_some() {
        return rouse();
    }
    if tls::is_barred() {
        return None;
    }
    let is_full = || POPULATION.load(Ordering::Relaxed) as usize >= MAX_THREADS;
    if sys::linkage::is_library() && is_full() {
        reclaim(None);
    }
    if is_full() {
        return None;
    }
    let slot = TAKEN.absent(MAX_THREADS).find(|&slot| TAKEN.insert(slot))?;
    if !BATCHES.iter().take(usize::from(slot.0) / BATCH + 1).skip(RESIDENT.div_ceil(BATCH)).all(sys::memory::provide) {
        TAKEN.remove(slot);
        return None;
    }
    POPULATION.fetch_add(1, Ordering::Relaxed);
    let thread = DOMAIN.thread(slot);
    thread.settle_in(slot);
    identify(of(thread));
    DOMAIN.extend_to(slot);
    thread.handle.store(sys::thread::handle(), Ordering::Release);
    if sys::linkage::is_library() {
        // Only now, since a signal handler may have given this thread another record meanwhile.
        reclaim(Some(slot));
    }
    tls::set_registered(Some(thread));
    arrange_end(thread);
    rouse()
}

/// Frees the records of threads that have ended: one whose handle is the caller's now, and all of them whenever their number has doubled.
fn reclaim(own: Option<Slot>) {
    let handle = sys::thread::handle();
    let sweeps = POPULATION.load(Ordering::Relaxed) as usize >= NEXT_SWEEP.load(Ordering::Relaxed);
    for slot in DOMAIN.slots().filter(|&slot| Some(slot) != own) {
        let thread = DOMAIN.thread(slot);
        let tid = thread.tid.load(Ordering::Acquire);
        let has_ended = || thread.handle.load(Ordering::Relaxed) == handle || sweeps && !sys::thread::lives(tid);
        if tid != 0 && tid != ENDED && has_ended() && thread.tid.compare_exchange(tid, ENDED, Ordering::AcqRel, Ordering::Relaxed).is_ok() {
            end(of(thread));
            vacate(slot);
        }
    }
    if sweeps {
        NEXT_SWEEP.store((2 * POPULATION.load(Ordering::Relaxed) as usize).clamp(BATCH, MAX_THREADS), Ordering::Relaxed);
    }
}

/// In a forked child, whose thread has a new id: this thread, if it has a record.
pub(crate) fn after_fork() -> Option<Me> {
    let handle = sys::thread::handle();
    let by_handle = || DOMAIN.slots().map(|slot| DOMAIN.thread(slot)).find(|thread| thread.handle.load(Ordering::Relaxed) == handle);
    identify(of(tls::registered(by_handle)?));
    rouse()
}

/// Records the calling thread's id.
fn identify(me: Me) {
    let tid = sys::thread::tid();
    me.thread.tid.store(tid, Ordering::Release);
    BY_TID[tid as usize % BY_TID.len()].store(me.slot().0 + 1, Ordering::Release);
}

/// The slot of the thread with this id. 0, as for a mutex without an owner, has none.
pub(crate) fn slot_of(tid: u32) -> Option<Slot> {
    slots_of(tid).next().filter(|_| tid != 0)
}

/// In a library, that of an ended thread may have the id too.
fn slots_of(tid: u32) -> impl Iterator<Item = Slot> {
    let likely = BY_TID[tid as usize % BY_TID.len()].load(Ordering::Acquire).checked_sub(1).map(Slot);
    let all = DOMAIN.slots().take_while(move |_| likely.is_some());
    likely.into_iter().chain(all).filter(move |&slot| DOMAIN.thread(slot).tid.load(Ordering::Relaxed) == tid)
}

/// Whether this thread could rest, unless a hook of a type-wide lock is at work.
pub(crate) fn may_rest(me: Me) -> bool {
    me.slot() >= ALWAYS_ACTIVE && !me.thread.can_block_others() && !me.thread.scopes.state().is_busy()
}

/// Starts a rest.
pub(crate) fn rest(me: Me) {
    tls::hide(me.thread);
    RESTING.insert(me.slot());
    // Again, since a signal handler in between may have ended the rest.
    tls::hide(me.thread);
}

/// This thread, if it has a record. Ends its rest.
pub(crate) fn rouse() -> Option<Me> {
    me().or_else(|| {
        let me = of(tls::registered(search)?);
        RESTING.remove(me.slot());
        tls::show(me.thread);
        Some(me)
    })
}

/// Frees the record of a thread that holds nothing.
pub(crate) fn vacate(slot: Slot) {
    DOMAIN.thread(slot).identity.store(0, Ordering::Relaxed);
    DOMAIN.thread(slot).handle.store(0, Ordering::Relaxed);
    if DOMAIN.thread(slot).tid.swap(0, Ordering::Release) != 0 {
        POPULATION.fetch_sub(1, Ordering::Relaxed);
    }
    RESTING.insert(slot);
    TAKEN.remove(slot);
}

/// Sees to it that `on_thread_end` runs.
fn arrange_end(thread: &'static Thread) {
    let Some(key) = key() else { return };
    // SAFETY: the value is only passed to `on_thread_end`; glibc refuses a key that does not exist.
    let _ = unsafe { libc::pthread_setspecific(key, core::ptr::from_ref(thread).cast()) };
}

/// The key for `on_thread_end`. A race to make it costs a spare key, no more. A library has none.
pub fn key() -> Option<libc::pthread_key_t> {
    if sys::linkage::is_library() {
        return None;
    }
    let known = KEY.load(Ordering::Acquire);
    if let Some(key) = known.checked_sub(1) {
        return Some(key);
    }
    let mut key = 0;
    // SAFETY: `key` is alive, and the destructor has the type that is asked for.
    let failed = unsafe { libc::pthread_key_create(&raw mut key, Some(on_thread_end)) } != 0;
    if failed {
        return None;
    }
    match KEY.compare_exchange(0, key + 1, Ordering::AcqRel, Ordering::Acquire) {
        Ok(_) => Some(key),
        Err(first) => first.checked_sub(1),
    }
}

unsafe extern "C" fn on_thread_end(_: *mut c_void) {
    leave();
}

/// Ends what this thread holds, and frees its record.
pub(crate) fn leave() {
    let Some(me) = rouse() else { return };
    end(me);
    tls::set_registered(None);
    tls::hide(me.thread);
    vacate(me.slot());
}

/// Ends everything that a thread has and waits for.
pub fn end(me: Me) {
    crate::deadlock::unblock(me);
    crate::held::close_frames(me, &|_| true);
    for view in me.thread.entries() {
        drop_tenure(me, Lock::at(view.lock));
    }
    me.domain.waiting(me.slot()).store(0, Ordering::Release);
    me.thread.clear();
}
