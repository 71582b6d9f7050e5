//! The common cases, with which the hooks begin: a thread's only hold, or its only scope. They need no loop and no stack frame.

use super::atomic::Ordering;
use super::entry::Entry;
use super::hold::{Bits, Frame, Hold, Index, LOW, MODE, Origin};
use super::lock::{Lock, Me};
use super::scope::State;

/// The entry of a scope that has only one.
pub const FIRST: Index = Index(0);

/// The thread's only entry, if that is the first and belongs to another frame.
#[inline(always)]
#[must_use]
pub fn only_of_other(me: Me, frame: Frame) -> Option<&'static Hold> {
    let [hold, ..] = &me.thread.holds;
    (me.thread.used.load(Ordering::Relaxed) == 1 && hold.frame.load(Ordering::Relaxed) != frame.0).then_some(hold)
}

/// Whether a caller, whose frame lies above `stack`, has this much of the lock as the thread's only hold. That hold outlasts any of this
/// frame, or ends early together with it, so this frame needs no entry.
#[inline(always)]
#[must_use]
pub fn is_covered(me: Me, lock: &Lock, mode: Bits, frame: Frame, stack: usize) -> bool {
    only_of_other(me, frame).is_some_and(|hold| {
        let low = hold.key.load(Ordering::Relaxed) ^ lock.address();
        low <= LOW && mode <= Bits(low & MODE) && hold.frame.load(Ordering::Relaxed) >= stack && hold.in_force() && !me.thread.is_busy()
    })
}

/// Opens a scope if the thread has none, and returns whether it did.
#[inline(always)]
#[must_use]
pub fn open(me: Me, lock: &Lock, mode: Bits, origin: Origin) -> bool {
    let scopes = &me.thread.scopes;
    if scopes.state() != State::IDLE {
        return false;
    }
    scopes.begin();
    scopes.scope(0).set(lock, mode, origin);
    scopes.commit(State::ONE_SCOPE);
    true
}

/// Begins the first hold of an object in the thread's only scope, and returns the entry for it. The caller enters it as `FIRST`, and then
/// commits `State::ONE_ENTRY`.
#[inline(always)]
#[must_use]
pub fn begin_object(me: Me, lock: &Lock, address: usize, mode: Bits) -> Option<Entry> {
    let scopes = &me.thread.scopes;
    let opened = if scopes.state() == State::ONE_SCOPE { scopes.scope(0).mode_of(lock) } else { None }?;
    scopes.begin();
    scopes.assign_first(lock);
    Some(Entry::object(address, opened.merged(mode)))
}

/// Shows a reservation as the only entry of a thread in this state. The caller still has to look whether it may.
#[inline(always)]
pub fn reserve(me: Me, lock: &Lock, state: State, wanted: Entry) {
    let scopes = &me.thread.scopes;
    scopes.begin();
    scopes.assign_first(lock);
    scopes.cell(FIRST).store(wanted.0, Ordering::Release);
    scopes.commit(state.with_first());
}

/// Closes the thread's only scope if it has this origin and no entry but `FIRST`, and returns whether it did. The caller then releases that.
///
/// A signal handler in between may reuse the entry, which only releases it sooner.
#[inline(always)]
#[must_use]
pub fn close(me: Me, lock: &Lock, origin: Origin) -> bool {
    let (scopes, scope) = (&me.thread.scopes, me.thread.scopes.scope(0));
    let is_only = scopes.state().unpinned().without(FIRST) == State::ONE_SCOPE && scope.mode_of(lock).is_some() && scope.origin() == origin;
    if is_only {
        scopes.commit(State::IDLE);
    }
    is_only
}
