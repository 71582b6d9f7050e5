//! The *short ways*: what a thread does for its only hold or its only scope while a bias stands. Hooks begin with them, and hardened code
//! has them inline (`inline`). They change nothing but the thread's record, with plain stores, and then look whether that was enough.
//!
//! A caller that began the hold or scope itself, and has called nothing since, passes its mode as `known`, which saves reading it back.
//! Only a signal handler can have ended it since. Ending it once more then finds it gone, or at worst ends another of the thread's early.

use super::atomic::{Ordering, compiler_fence};
use super::entry::Entry;
use super::hold::{Bits, Frame, Hold, Index, LOW, MODE, Origin, Place};
use super::leave::tell;
use super::lock::{Lock, Me};
use super::scope::State;
use super::word::STEPS_BACK;

/// The entry that a short way uses in a scope.
pub const FIRST: Index = Index(0);

/// What a short way came to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[must_use]
pub enum Short<T = ()> {
    /// It does not apply, and has changed nothing.
    Closed,
    /// That is all.
    Done(T),
    /// It has changed the record, and a longer way has to do the rest.
    Unfinished(T),
}

impl<T> Short<T> {
    /// Whether it is `Closed`.
    #[inline(always)]
    pub fn is_closed(&self) -> bool {
        matches!(self, Self::Closed)
    }
}

/// A thread that holds nothing enters a lock that is biased to it, or reads one that is `LIGHT`. If it is unfinished, `retreat` must follow.
///
/// The order of its stores lets a signal handler find the record whole, so it does not mark the thread busy.
#[inline(always)]
pub fn acquire(me: Me, lock: &Lock, mode: Bits, origin: Origin) -> Short {
    let word = lock.word();
    if word.has(STEPS_BACK) || !me.thread.is_idle() || !(me.thread.is_favored_by(word) || mode.is_read() && word.is_light()) {
        return Short::Closed;
    }
    me.thread.publish_only(lock, mode, origin);
    compiler_fence(Ordering::SeqCst);
    // Whatever the change, it is worth a closer look; most often there is none.
    if lock.word() == word { Short::Done(()) } else { Short::Unfinished(()) }
}

/// Takes back the thread's only entry, which did not become a hold.
#[inline(always)]
pub fn retreat(me: Me, lock: &Lock, mode: Bits) {
    me.thread.withdraw(Place::Only);
    tell(me, lock, mode.mode(), me.thread.only_ticket());
}

/// Ends the thread's only entry, if it was entered so. If that is unfinished, `tell` must follow with its mode.
///
/// A signal handler that comes before may find the word owned by a tenure that is gone, which `block` then frees.
#[inline(always)]
pub fn release(me: Me, lock: &Lock, origin: Origin, known: Option<Bits>) -> Short<Bits> {
    let Some(mode) = (if known.is_some() { known } else { me.thread.quick(lock, origin) }) else { return Short::Closed };
    me.thread.withdraw(Place::Only);
    compiler_fence(Ordering::SeqCst);
    let word = lock.word();
    if me.thread.is_favored_by(word) || mode.is_read() && word.is_unwatched() { Short::Done(mode) } else { Short::Unfinished(mode) }
}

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

/// Opens a scope if the thread has none.
#[inline(always)]
pub fn open(me: Me, lock: &Lock, mode: Bits, origin: Origin) -> Short {
    let scopes = &me.thread.scopes;
    if scopes.state() != State::IDLE {
        return Short::Closed;
    }
    scopes.begin();
    scopes.scope(0).set(lock, mode, origin);
    scopes.commit(State::ONE_SCOPE);
    Short::Done(())
}

/// The mode of the thread's outermost scope, if that is one of `lock`.
#[inline(always)]
#[must_use]
pub fn opened(me: Me, lock: &Lock, known: Option<Bits>) -> Option<Bits> {
    if known.is_some() { known } else { me.thread.scopes.scope(0).mode_of(lock) }
}

/// Begins the first hold of an object in the thread's only scope, and returns the entry for it. The caller enters it as `FIRST`, and then
/// commits `State::ONE_ENTRY`.
#[inline(always)]
#[must_use]
pub fn begin_object(me: Me, lock: &Lock, address: usize, mode: Bits, known: Option<Bits>) -> Option<Entry> {
    let scopes = &me.thread.scopes;
    let opened = if scopes.state() == State::ONE_SCOPE { opened(me, lock, known) } else { None }?;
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
pub fn close(me: Me, lock: &Lock, origin: Origin, known: Option<Bits>) -> bool {
    let (scopes, scope) = (&me.thread.scopes, me.thread.scopes.scope(0));
    let is_only = scopes.state().unpinned().without(FIRST) == State::ONE_SCOPE
        && (known.is_some() || scope.mode_of(lock).is_some() && scope.origin() == origin);
    if is_only {
        scopes.commit(State::IDLE);
    }
    is_only
}
