//! The entry points: the hooks of `model::abi` that hardened code calls. They preserve `errno`, since nothing below them sets it.
//!
//! `busy` names the lock while a hook is running. A signal handler that finds it set has interrupted a hook, whose records may be
//! half-written. The handler's acquisitions are then skipped (counted as `Nested`), so that it neither corrupts them nor deadlocks on its
//! own thread.

use core::ops::Range;
use core::sync::atomic::{Ordering, compiler_fence};

use model::pair::Mode;

use crate::block;
use crate::budget::stalls;
use crate::held;
use crate::protocol::enter::{attempt, enter, enter_slowly, join, reader_may_stay, take_open, upgrade_alone};
use crate::protocol::glance::{Glance, glance};
use crate::protocol::hold::{Bits, Frame, Origin, Place, Ticket};
use crate::protocol::leave::{Keep, disown, drop_tenure, follow, give_back, leave, leave_reading, slip_out, tell, weaken};
use crate::protocol::lock::{Attempt, Cause, Lock, Me, Request, mine, tenure};
use crate::protocol::short;
use crate::protocol::thread::Thread;
use crate::protocol::touches::HandOver;
use crate::protocol::wait::Turn;
use crate::protocol::word::{RESUMES, STEPS_BACK};
use crate::{deadlock, hand_over, options, process, sys};

/// `model::abi::LOCK_ACQUIRE`.
///
/// # Safety
/// `lock` is an entry of the table of locks, `mode` is 1 to 3 (plus `MODE_RESUMES`), and `frame` is an address in a frame of the caller's thread.
#[cfg_attr(panic = "abort", unsafe(no_mangle))]
pub unsafe extern "C" fn __atomfix_acquire(lock: &'static Lock, mode: u32, label: u32, frame: usize) {
    let me = process::me_at_once();
    if me.is_some_and(|me| short::is_covered(me, lock, Bits::passed(mode), Frame(frame), dead_frames().end)) {
        return;
    }
    if mode & model::abi::MODE_RESUMES != 0 {
        return acquire_resuming(lock, mode, label, frame);
    }
    let Some(me) = me else { return acquire(lock, mode, label, frame) };
    if !Bits::passed(mode).is_read() {
        sys::memory::claim_line(lock.address());
    }
    if lock.word().has(STEPS_BACK) {
        acquire(lock, mode, label, frame);
    } else if !me.thread.is_idle() {
        acquire_besides(lock, mode, label, frame, me.thread);
    } else if Bits::passed(mode).is_read() {
        acquire_reading(lock, mode, label, frame, me.thread);
    } else {
        acquire_open(lock, mode, label, frame, me.thread);
    }
}

/// `model::abi::LOCK_RELEASE`.
///
/// # Safety
/// As `__atomfix_acquire`.
#[cfg_attr(panic = "abort", unsafe(no_mangle))]
pub unsafe extern "C" fn __atomfix_release(lock: &'static Lock, label: u32, frame: usize) {
    let Some(me) = process::me_at_once() else { return release(lock, label, frame) };
    let Some(mode) = me.thread.only(lock, Origin { label, frame: Frame(frame) }).filter(|_| !me.thread.is_busy()) else {
        if short::only_of_other(me, Frame(frame)).is_none() {
            release(lock, label, frame);
        }
        return;
    };
    let is_done = if mode.is_read() {
        slip_out(me, lock, (Place::Only, mode), Bits::NONE)
    } else {
        at_work(me, lock, || {
            me.thread.withdraw(Place::Only);
            give_back(me, lock, me.thread.only_ticket())
        })
    };
    if !is_done {
        left(lock, mode, me.thread.only_ticket());
    }
}

/// An acquire of a lock whose holds resume after a condition wait.
#[inline(never)]
extern "C" fn acquire_resuming(lock: &'static Lock, mode: u32, label: u32, frame: usize) {
    if !lock.word().has(RESUMES) {
        core::hint::cold_path();
        lock.set(RESUMES);
    }
    // Hidden from the optimizer, which would make one more copy of the hook.
    let plain = core::hint::black_box(__atomfix_acquire as unsafe extern "C" fn(&'static Lock, u32, u32, usize));
    // SAFETY: the arguments of the hook.
    unsafe { plain(lock, mode & !model::abi::MODE_RESUMES, label, frame) };
    process::me().into_iter().for_each(hand_over::settle);
}

/// An idle thread reads a lock that bars nobody from that: an entry and a fence.
#[inline(always)]
fn acquire_reading(lock: &'static Lock, mode: u32, label: u32, frame: usize, thread: &'static Thread) {
    let me = process::of(thread);
    if !lock.word().welcomes_readers() {
        return acquire(lock, mode, label, frame);
    }
    let (mode, origin) = (Bits::passed(mode), Origin { label, frame: Frame(frame) });
    me.thread.publish(Place::Only, lock, mode, origin, me.thread.next_ticket());
    if !reader_may_stay(lock) {
        acquire_otherwise(lock, mode, origin);
    }
}

/// An idle thread takes U or X of a lock that nobody has: one compare-and-swap.
#[inline(always)]
fn acquire_open(lock: &'static Lock, mode: u32, label: u32, frame: usize, thread: &'static Thread) {
    let me = process::of(thread);
    let bits = Bits::passed(mode);
    begin_work(me.thread, lock);
    let ticket = me.thread.next_ticket();
    if !take_open(me, lock, bits.mode(), ticket) {
        end_work(me.thread);
        return acquire(lock, mode, label, frame);
    }
    me.thread.publish(Place::Only, lock, bits, Origin { label, frame: Frame(frame) }, ticket);
    end_work(me.thread);
}

/// A thread that holds others enters a lock of which it has nothing.
#[inline(never)]
extern "C" fn acquire_besides(lock: &'static Lock, mode: u32, label: u32, frame: usize, thread: &'static Thread) {
    let me = process::of(thread);
    let dead = dead_frames();
    let room = me.thread.room(lock, dead.start, dead.end);
    let Some(place) = room.filter(|_| !me.thread.is_busy()) else { return acquire_again(lock, mode, label, frame, me.thread) };
    let request = Request { mode: Bits::passed(mode).mode(), origin: Origin { label, frame: Frame(frame) }, turn: Turn::Passes };
    begin_work(me.thread, lock);
    if enter(me, lock, request, place) != Attempt::Done {
        block::acquire(me, lock, request.mode, request.origin);
    }
    end_work(me.thread);
}

/// A thread takes another hold of a lock that is no stronger than what it has, or upgrades the one that it has.
#[inline(never)]
extern "C" fn acquire_again(lock: &'static Lock, mode: u32, label: u32, frame: usize, thread: &'static Thread) {
    let me = process::of(thread);
    let (bits, origin) = (Bits::passed(mode), Origin { label, frame: Frame(frame) });
    let dead = dead_frames();
    let share = me.thread.share_without(lock, origin.frame, dead.start, dead.end);
    let Some(share) = share.filter(|_| !me.thread.is_busy()) else { return acquire(lock, mode, label, frame) };
    if join(me, lock, bits, origin, share) {
        return;
    }
    begin_work(me.thread, lock);
    let upgraded = bits == Bits::of(Mode::X) && upgrade_alone(me, lock, label, share);
    end_work(me.thread);
    if !upgraded {
        acquire(lock, mode, label, frame);
    }
}

/// Any other acquire.
#[inline(never)]
extern "C" fn acquire(lock: &'static Lock, mode: u32, label: u32, frame: usize) {
    let origin = Origin { label, frame: Frame(frame) };
    let mode = Bits::passed(mode).mode();
    let Some(me) = process::me_or_register() else { return lock.count(Cause::Full) };
    if me.thread.is_busy() {
        return lock.count(Cause::Nested);
    }
    if lock.word().has(STEPS_BACK) && stalls::skips(lock, label) {
        // A hold of the same frame ends, since the frame will release by the new label.
        return release_any(lock, None, frame);
    }
    begin_work(me.thread, lock);
    let tried = if me.thread.holds_nothing() {
        enter_slowly(me, lock, Request { mode, origin, turn: Turn::Last }, Place::Only)
    } else {
        sweep(me);
        attempt(me, lock, Request { mode, origin, turn: Turn::Passes })
    };
    if tried != Attempt::Done {
        block::acquire(me, lock, mode, origin);
    }
    end_work(me.thread);
}

/// A reader has shown its only entry, and found a writer.
#[cold]
#[inline(never)]
fn acquire_otherwise(lock: &'static Lock, mode: Bits, origin: Origin) {
    let Some(me) = process::me() else { return };
    begin_work(me.thread, lock);
    leave_reading(me, lock, Place::Only, me.thread.only_ticket());
    block::acquire(me, lock, mode.mode(), origin);
    end_work(me.thread);
}

/// Any other release.
#[inline(never)]
extern "C" fn release(lock: &'static Lock, label: u32, frame: usize) {
    let Some(me) = process::me() else { return };
    if me.thread.is_busy() {
        return;
    }
    let origin = Origin { label, frame: Frame(frame) };
    let Some(share) = me.thread.share(lock, origin.frame) else { return release_any(lock, Some(label), frame) };
    let Some(here) = share.here.filter(|here| here.label == label) else { return };
    if !slip_out(me, lock, (here.place, here.mode), share.rest) {
        left_among(lock, here.mode, share.ticket, share.rest);
    }
}

/// After a release of one of several entries whose word asks for more.
#[inline(never)]
fn left_among(lock: &'static Lock, mode: Bits, ticket: Ticket, rest: Bits) {
    let Some(me) = process::me() else { return };
    at_work(me, lock, || follow(me, lock, mode, ticket, rest));
}

/// Ends a frame's hold, even one that another thread has revoked or is about to. With a label, only if it has that.
#[cold]
#[inline(never)]
fn release_any(lock: &'static Lock, label: Option<u32>, frame: usize) {
    let Some(me) = process::me() else { return };
    if let Some(view) = mine(me, lock).find(|view| view.origin == Origin { label: label.unwrap_or(view.origin.label), frame: Frame(frame) })
    {
        at_work(me, lock, || leave(me, lock, view));
    }
}

/// After a release whose word asks for more.
#[cold]
#[inline(never)]
fn left(lock: &'static Lock, mode: Bits, ticket: Ticket) {
    let Some(me) = process::me() else { return };
    at_work(me, lock, || tell(me, lock, mode.mode(), ticket));
}

/// `model::abi::LOCK_GLANCE`.
///
/// # Safety
/// `lock` is an entry of the table of locks.
#[cfg_attr(panic = "abort", unsafe(no_mangle))]
pub unsafe extern "C" fn __atomfix_glance(lock: &'static Lock) -> u64 {
    process::me_at_once().and_then(|me| glance(me, lock)).map_or(0, Glance::token)
}

/// `model::abi::LOCK_DEGRADE`.
///
/// # Safety
/// As `__atomfix_acquire`.
#[cfg_attr(panic = "abort", unsafe(no_mangle))]
pub unsafe extern "C" fn __atomfix_degrade(lock: &'static Lock, label: u32, frame: usize) {
    weaken_to(lock, Mode::R, Origin { label, frame: Frame(frame) });
}

/// `model::abi::LOCK_DEGRADE_TO_UPDATE`.
///
/// # Safety
/// As `__atomfix_acquire`.
#[cfg_attr(panic = "abort", unsafe(no_mangle))]
pub unsafe extern "C" fn __atomfix_degrade_to_update(lock: &'static Lock, label: u32, frame: usize) {
    weaken_to(lock, Mode::U, Origin { label, frame: Frame(frame) });
}

#[inline(always)]
fn weaken_to(lock: &'static Lock, mode: Mode, origin: Origin) {
    let Some(me) = process::me().filter(|me| !me.thread.is_busy()) else { return };
    begin_work(me.thread, lock);
    weaken(me, lock, origin, mode);
    end_work(me.thread);
}

/// `model::abi::LOCK_UNWIND`.
#[cfg_attr(panic = "abort", unsafe(no_mangle))]
pub extern "C" fn __atomfix_unwind(frame: usize) {
    let Some(me) = process::rouse() else { return };
    // The exception may come from the lock function of a library.
    if me.thread.library_mutex.swap(0, Ordering::Relaxed) != 0 {
        deadlock::unblock(me);
    }
    leave_frames(me, &|of| of == Frame(frame));
}

/// `model::abi::LOCK_GIVE_UP`.
#[cfg_attr(panic = "abort", unsafe(no_mangle))]
pub extern "C" fn __atomfix_give_up() {
    if let Some(me) = process::me().filter(|me| me.thread.can_block_others()) {
        give_up(me, Cause::Poll);
    }
}

/// Ends every hold of the frames that are chosen.
#[inline(never)]
pub fn leave_frames(me: Me, chosen: &dyn Fn(Frame) -> bool) {
    held::close_frames(me, chosen);
    if me.thread.holds_nothing() || me.thread.busy.load(Ordering::Relaxed) != 0 {
        return;
    }
    for view in me.thread.entries().filter(|view| chosen(view.origin.frame)) {
        let lock = Lock::at(view.lock);
        at_work(me, lock, || leave(me, lock, view));
    }
}

/// Ends every hold of this thread, because it is about to block.
#[cold]
pub fn give_up(me: Me, cause: Cause) {
    me.thread.touches.forget(HandOver::GiveUp);
    held::give_up(me, cause);
    if me.thread.busy.load(Ordering::Relaxed) != 0 {
        return;
    }
    for view in me.thread.entries() {
        let lock = Lock::at(view.lock);
        if view.in_force && options::statistics() {
            crate::events::note(lock, Some(view.origin.label), cause);
        }
        at_work(me, lock, || drop_tenure(me, lock));
    }
}

/// A jump out of a signal handler may leave a hook in the middle. Makes the records whole again: the thread waits for nothing, and
/// has of the lock that the hook was at work on only what its entries say.
pub fn repair(me: Me) {
    me.thread.recount();
    me.thread.library_mutex.store(0, Ordering::Relaxed);
    me.thread.stands_back.store(0, Ordering::Relaxed);
    me.thread.stall.blocker.store(0, Ordering::Release);
    deadlock::unblock(me);
    if me.thread.scopes.state().depth() == 0 {
        // Also while a scope hook is at work.
        me.thread.scopes.clear();
    }
    let address = me.thread.busy.load(Ordering::Relaxed);
    if address == 0 {
        return;
    }
    let lock = Lock::at(address);
    me.domain.waiting(me.slot()).store(0, Ordering::Release);
    let word = lock.word();
    if word.owner() == Some(me.slot()) && tenure(me, lock).is_none() {
        disown(me, lock, word.ticket(), Keep::Readers);
    }
    me.thread.busy.store(0, Ordering::Relaxed);
}

/// How far below the stack pointer an address still counts as this stack's: other stacks (of coroutines, of signal handlers) are
/// not judged.
const STACK: usize = 1 << 20;

/// Ends holds of frames that are gone, which a way out that no hook saw left behind. A dead frame that lies no deeper than this
/// function's own is not told from a live one.
#[inline(always)]
fn sweep(me: Me) {
    let dead = dead_frames();
    if me.thread.has_frame_between(dead.start, dead.end) {
        sweep_between(me, dead);
    }
}

/// Where frames are dead, seen from a function of this file.
#[inline(always)]
pub(crate) fn dead_frames() -> Range<usize> {
    let marker = 0_u8;
    let here = core::ptr::from_ref(&marker).addr();
    here - STACK..here
}

#[cold]
#[inline(never)]
fn sweep_between(me: Me, dead: Range<usize>) {
    for view in me.thread.entries().filter(|view| dead.contains(&view.origin.frame.0)) {
        let lock = Lock::at(view.lock);
        lock.count(Cause::DeadFrame);
        leave(me, lock, view);
    }
}

#[inline(always)]
pub(crate) fn at_work<T>(me: Me, lock: &Lock, work: impl FnOnce() -> T) -> T {
    begin_work(me.thread, lock);
    let result = work();
    end_work(me.thread);
    result
}

#[inline(always)]
fn begin_work(thread: &Thread, lock: &Lock) {
    thread.busy.store(lock.address(), Ordering::Relaxed);
    // A signal handler of this thread must find the mark as long as the records are in flux.
    compiler_fence(Ordering::SeqCst);
}

#[inline(always)]
fn end_work(thread: &Thread) {
    compiler_fence(Ordering::SeqCst);
    thread.busy.store(0, Ordering::Relaxed);
}
