//! The `SCOPE_*` hooks of `model::abi`.
//!
//! Each handles the most common case itself, without a loop or a stack frame: the thread's only scope, with one entry. The other
//! cases are `extern "C"` so that they are reached by a jump.

use super::wait;
use crate::budget::{stalls, tracking};
use crate::held;
use crate::hooks::dead_frames;
use crate::process;
use crate::protocol::atomic::{Ordering, fence};
use crate::protocol::entry::Entry;
use crate::protocol::hold::{Bits, Frame, Index, Origin};
use crate::protocol::lock::{Cause, Lock, Me};
use crate::protocol::scope::State;
use crate::protocol::short::{self, FIRST};
use crate::protocol::thread::Thread;
use crate::protocol::word::{OFF, STEPS_BACK};

/// `model::abi::SCOPE_OPEN`.
///
/// # Safety
/// `lock` is an entry of the table of locks, `mode` is 1 to 3, and `frame` is an address in a frame of the caller's thread.
#[cfg_attr(panic = "abort", unsafe(no_mangle))]
pub unsafe extern "C" fn __atomfix_scope_open(lock: &'static Lock, mode: u32, label: u32, frame: usize) {
    match process::me_at_once() {
        _ if lock.word().has(OFF | STEPS_BACK) => open_unless_skipped(lock, mode, label, frame),
        Some(me) if short::open(me, lock, Bits::passed(mode), Origin { label, frame: Frame(frame) }) => {}
        Some(me) => open_nested(lock, mode, label, frame, me.thread),
        None => open_carefully(lock, mode, label, frame),
    }
}

/// If the lock has stepped back at this place, a scope of the same frame closes, since the frame will close it by the new label.
#[cold]
#[inline(never)]
extern "C" fn open_unless_skipped(lock: &'static Lock, mode: u32, label: u32, frame: usize) {
    if lock.word().has(OFF) {
        return;
    }
    if !stalls::skips(lock, label) {
        return open_carefully(lock, mode, label, frame);
    }
    let Some(Me { thread, .. }) = process::me() else { return };
    if let Some(depth) = thread.scopes.find(thread.scopes.state(), lock, Frame(frame)) {
        close_among_others(lock, thread.scopes.scope(depth).origin().label, frame, thread);
    }
}

#[inline(never)]
extern "C" fn open_nested(lock: &'static Lock, mode: u32, label: u32, frame: usize, thread: &'static Thread) {
    let state = thread.scopes.state();
    // Callers' frames lie higher, so only a scope with a lower frame can be dead.
    if state.is_busy() || thread.scopes.scope(state.depth().wrapping_sub(1)).origin().frame < Frame(frame) {
        return open_carefully(lock, mode, label, frame);
    }
    push(process::of(thread), lock, mode, Origin { label, frame: Frame(frame) });
}

#[inline(never)]
extern "C" fn open_carefully(lock: &'static Lock, mode: u32, label: u32, frame: usize) {
    let Some(me) = process::me_or_register() else { return lock.count(Cause::Full) };
    let scopes = &me.thread.scopes;
    if scopes.state().is_busy() {
        return lock.count(Cause::Nested);
    }
    let dead = dead_frames();
    let is_dead = |frame: Frame| dead.contains(&frame.0);
    if let Some(scope) = (0..scopes.state().depth()).map(|depth| scopes.scope(depth)).find(|scope| is_dead(scope.origin().frame)) {
        scope.lock().count(Cause::DeadFrame);
        held::close_frames(me, &is_dead);
    }
    push(me, lock, mode, Origin { label, frame: Frame(frame) });
}

#[inline(always)]
fn push(me: Me, lock: &Lock, mode: u32, origin: Origin) {
    let scopes = &me.thread.scopes;
    let state = scopes.state();
    scopes.begin();
    let pushed = scopes.push(state, lock, Bits::passed(mode), origin);
    scopes.commit(pushed.unwrap_or(state));
    if pushed.is_none() {
        lock.count(Cause::Full);
    }
}

/// `model::abi::SCOPE_LOCK`.
///
/// # Safety
/// `lock` is an entry of the table of locks, and `mode` is 1 to 3. `address` is not dereferenced.
#[cfg_attr(panic = "abort", unsafe(no_mangle))]
pub unsafe extern "C" fn __atomfix_scope_lock(lock: &'static Lock, address: usize, mode: u32) {
    let Some(me) = process::me_at_once() else { return lock_after_search(lock, address, mode) };
    let scopes = &me.thread.scopes;
    let has = |opened: Bits| scopes.entry(FIRST).covers(Entry::object(address, opened.merged(Bits::passed(mode))));
    let has_it = || scopes.state() == State::ONE_ENTRY && scopes.scope(0).mode_of(lock).is_none_or(has);
    if let Some(wanted) = short::begin_object(me, lock, address, Bits::passed(mode)) {
        enter(me, FIRST, wanted, State::ONE_ENTRY);
    } else if !has_it() {
        lock_among_others(lock, address, mode, me.thread);
    }
}

#[cold]
#[inline(never)]
extern "C" fn lock_after_search(lock: &'static Lock, address: usize, mode: u32) {
    process::me().into_iter().for_each(|me| lock_among_others(lock, address, mode, me.thread));
}

#[inline(never)]
extern "C" fn lock_among_others(lock: &'static Lock, address: usize, mode: u32, thread: &'static Thread) {
    let (me, state) = (process::of(thread), thread.scopes.state());
    let opened = thread.scopes.mode(state, lock);
    let wanted = Entry::object(address, opened.merged(Bits::passed(mode)));
    if opened == Bits::NONE || thread.scopes.has(state, lock, wanted) {
        return;
    }
    thread.scopes.begin();
    let Some(index) = state.vacancy() else { return lock_evicting(lock, wanted, state, thread) };
    enter(me, index, wanted, thread.scopes.assign(state, index, lock));
}

#[inline(never)]
fn lock_evicting(lock: &'static Lock, wanted: Entry, state: State, thread: &'static Thread) {
    let (state, index) = held::allocate(process::of(thread), state, lock);
    enter(process::of(thread), index, wanted, state);
}

#[inline(always)]
fn enter(me: Me, index: Index, wanted: Entry, after: State) {
    if held::objects().enter(me, index, wanted) {
        me.thread.scopes.commit(after);
    } else {
        enter_slowly(me.thread, index, wanted, after);
    }
}

#[cold]
#[inline(never)]
fn enter_slowly(thread: &'static Thread, index: Index, wanted: Entry, after: State) {
    wait::take(process::of(thread), index, wanted);
    thread.scopes.commit(after);
}

/// `model::abi::SCOPE_CLOSE`.
///
/// # Safety
/// As `__atomfix_scope_open`.
#[cfg_attr(panic = "abort", unsafe(no_mangle))]
pub unsafe extern "C" fn __atomfix_scope_close(lock: &'static Lock, label: u32, frame: usize) {
    let Some(me) = process::me_at_once() else { return close_after_search(lock, label, frame) };
    if short::close(me, lock, Origin { label, frame: Frame(frame) }) {
        held::release(me, FIRST);
    } else {
        close_innermost(lock, label, frame, me.thread);
    }
}

#[cold]
#[inline(never)]
extern "C" fn close_after_search(lock: &'static Lock, label: u32, frame: usize) {
    process::me().into_iter().for_each(|me| close_among_others(lock, label, frame, me.thread));
}

/// Closes the innermost of several scopes without making a call, as long as nobody waits.
#[inline(never)]
extern "C" fn close_innermost(lock: &'static Lock, label: u32, frame: usize, thread: &'static Thread) {
    let (scopes, state) = (&thread.scopes, thread.scopes.state());
    let Some(depth) = state.depth().checked_sub(1) else { return };
    if scopes.scope(depth).mode_of(lock).is_none() || scopes.scope(depth).origin() != (Origin { label, frame: Frame(frame) }) {
        return close_among_others(lock, label, frame, thread);
    }
    let mut after = scopes.remove(state, depth);
    if scopes.mode(after, lock) == Bits::NONE {
        scopes.begin();
        for index in state.used() {
            if !core::ptr::eq(scopes.lock_of(index), lock) {
                continue;
            }
            if scopes.entry(index).is_awaited() {
                scopes.commit(state);
                return close_among_others(lock, label, frame, thread);
            }
            scopes.cell(index).store(0, Ordering::Release);
            after = after.without(index);
        }
    }
    scopes.commit(after);
}

#[inline(never)]
extern "C" fn close_among_others(lock: &'static Lock, label: u32, frame: usize, thread: &'static Thread) {
    let (scopes, state) = (&thread.scopes, thread.scopes.state());
    if let Some(depth) = scopes.find(state, lock, Frame(frame)).filter(|&depth| scopes.scope(depth).origin().label == label) {
        scopes.begin();
        scopes.commit(held::close(process::of(thread), state, depth));
    }
}

/// `model::abi::SCOPE_PIN`.
///
/// # Safety
/// `lock` is an entry of the table of locks.
#[cfg_attr(panic = "abort", unsafe(no_mangle))]
#[inline(never)]
pub unsafe extern "C" fn __atomfix_scope_pin(lock: &'static Lock) {
    let Some(me) = process::me() else { return };
    let scopes = &me.thread.scopes;
    if scopes.state() != State::ONE_SCOPE || scopes.scope(0).mode_of(lock).is_none() {
        return pin_among_others(lock, me.thread);
    }
    scopes.begin();
    scopes.commit(scopes.pin_first());
    fence(Ordering::SeqCst);
    tracking::ask(lock);
}

#[inline(never)]
extern "C" fn pin_among_others(lock: &'static Lock, thread: &'static Thread) {
    let (scopes, state) = (&thread.scopes, thread.scopes.state());
    if state.depth() != 0 {
        scopes.begin();
        scopes.commit(scopes.pin(state, lock));
        fence(Ordering::SeqCst);
        tracking::ask(lock);
    }
}
