//! Releases a thread's object locks and mutex reservations. Also has the table of *permits*, which say who may lock an object without
//! checking the locks of other threads.

use core::sync::atomic::AtomicU32;

use crate::protocol::entry::{Entry, KEYS};
use crate::protocol::hold::{Bits, Frame, Index};
use crate::protocol::keyed::objects::{self, Objects};
use crate::protocol::lock::{Cause, Lock, Me};
use crate::protocol::scope::State;
use crate::sys::clock::Nanoseconds;
use crate::{events, options, sys};

/// 2 MiB, of which a page is touched for each 64 KiB of locked objects. A file that locks no object does not have it.
static PERMITS: [AtomicU32; KEYS] = [const { AtomicU32::new(0) }; KEYS];

/// How long a thread stands back for an overdue waiter.
pub(crate) const HEAD_START: Nanoseconds = Nanoseconds(50_000);

/// The object locks of this process.
#[inline(always)]
pub(crate) fn objects() -> Objects {
    Objects { permits: &PERMITS, wake }
}

/// Ends a hold or a reservation of this thread.
#[inline(always)]
pub(crate) fn release(me: Me, index: Index) {
    objects::release(me, index, wake);
}

#[cold]
#[inline(never)]
fn wake(cell: &AtomicU32, entry: Entry) {
    sys::futex::wake_all(cell);
    if entry.is_overdue() {
        sys::futex::nap(HEAD_START);
    }
}

/// Finds an entry for `lock`, if need be by releasing the oldest.
#[inline(never)]
pub(crate) fn allocate(me: Me, state: State, lock: &Lock) -> (State, Index) {
    let index = state.vacancy().unwrap_or_else(|| evict(me));
    (me.thread.scopes.assign(state, index, lock), index)
}

#[inline(never)]
fn evict(me: Me) -> Index {
    let oldest = me.thread.scopes.oldest();
    release_early(me, oldest, Cause::Full);
    oldest
}

/// Closes the scope at this depth. The last scope of a lock releases its entries.
#[inline(never)]
pub(crate) fn close(me: Me, state: State, depth: usize) -> State {
    let scopes = &me.thread.scopes;
    let lock = scopes.scope(depth).lock();
    let mut state = scopes.remove(state, depth);
    if scopes.mode(state, lock) == Bits::NONE {
        for index in state.used().filter(|&index| core::ptr::eq(scopes.lock_of(index), lock)) {
            release(me, index);
            state = state.without(index);
        }
    }
    state
}

/// Closes the scopes of the chosen frames.
pub(crate) fn close_frames(me: Me, chosen: &dyn Fn(Frame) -> bool) {
    let scopes = &me.thread.scopes;
    let mut state = scopes.state();
    scopes.begin();
    for depth in (0..state.depth()).rev().filter(|&depth| chosen(scopes.scope(depth).origin().frame)) {
        state = close(me, state, depth);
    }
    scopes.commit(state);
}

/// Releases all entries. The scopes stay open.
pub(crate) fn give_up(me: Me, cause: Cause) {
    let state = me.thread.scopes.state();
    me.thread.scopes.begin();
    state.used().for_each(|index| release_early(me, index, cause));
    me.thread.scopes.commit(state.used().fold(state, State::without));
}

fn release_early(me: Me, index: Index, cause: Cause) {
    let scopes = &me.thread.scopes;
    if options::statistics() && scopes.entry(index) != Entry(0) {
        let lock = scopes.lock_of(index);
        events::note(lock, scopes.label(lock), cause);
    }
    release(me, index);
}
