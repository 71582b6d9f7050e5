//! Models injected locks that are keyed by object or by mutex. Opening a protected region (a *scope*) blocks nobody. Within it, the thread
//! locks objects, or keeps mutexes *reserved* after it unlocks them, so that no other thread can take them. Both are ordinary holds.
//!
//! Strategies see a reserved mutex as still held: locking it is a `Lock` event, the unlock that reserves it a `Degrade`, its owner's next
//! lock an `Acquire`, and the end of the reservation a release within a step. So partial-order reduction needs no special rule for
//! reservations.

use alloc::vec::Vec;

use model::cause::Cause;
use model::event::Range;
use model::ids::ThreadId;
use model::pair::Mode;

use crate::gate::ask::{Ask, Until};
use crate::gate::holds::{Hold, Holds, Kind};
use crate::gate::model::Model;
use crate::gate::objects::State;

/// Bytes that share an object lock.
const LINE: u64 = 64;
/// Set in the key of an object lock, so that it overlaps no memory of the program.
const OBJECT: u64 = 1 << 62;
/// Object locks that a thread can hold at once.
const MOST_OBJECTS: usize = 16;

impl Holds {
    /// Opens a scope, or relabels the frame's.
    pub(crate) fn open(&mut self, scope: Hold) {
        scope.join(&mut self.scopes);
    }

    /// Closes the scopes that are meant. A thread's last scope of a lock takes along what was locked, pinned or reserved in it.
    pub(crate) fn close(&mut self, meant: impl Fn(&Hold) -> bool) {
        while let Some(at) = self.scopes.iter().position(&meant) {
            let Hold { thread, planned, .. } = self.scopes.remove(at);
            if self.scopes_of(thread, planned).next().is_none() {
                let inside = |hold: &Hold| hold.thread == thread && hold.planned == planned;
                self.pins.retain(|pin| !inside(pin));
                self.end(inside);
            }
        }
    }

    /// The hold that an access of this address needs; none outside scopes. Makes room for it.
    pub(crate) fn for_object(&mut self, thread: ThreadId, planned: u64, address: u64, mode: Mode) -> Option<Hold> {
        let scope = *self.scopes_of(thread, planned).next()?;
        let shared = mode == Mode::R && self.scopes_of(thread, planned).all(|scope| scope.mode == Mode::R);
        let lock = address & !(LINE - 1) | OBJECT;
        let objects = || self.of(thread).filter(|hold| hold.kind == Kind::Object);
        let is_full = objects().count() >= MOST_OBJECTS && objects().all(|hold| hold.lock != lock);
        let oldest = objects().next().filter(|_| is_full).map(|hold| hold.lock);
        if let Some(oldest) = oldest {
            self.revoke(thread, oldest, Cause::Full);
        }
        Some(Hold { lock, frame: 0, kind: Kind::Object, mode: if shared { Mode::R } else { Mode::X }, ..scope })
    }

    /// Whether any thread has reserved this mutex.
    #[inline]
    pub(crate) fn is_reserved(&self, mutex: u64) -> bool {
        self.holds.iter().any(|hold| hold.lock == mutex)
    }

    /// Whether a mutex may be pinned or reserved.
    #[inline]
    pub(crate) fn has_scopes(&self) -> bool {
        !self.scopes.is_empty()
    }

    fn scopes_of(&self, thread: ThreadId, planned: u64) -> impl Iterator<Item = &Hold> {
        self.scopes.iter().filter(move |scope| scope.thread == thread && scope.planned == planned)
    }
}

impl Model {
    /// Pins the mutexes that the thread holds, if it has a scope of this lock open.
    pub(crate) fn pin(&mut self, thread: ThreadId, planned: u64) {
        let Some(&scope) = self.holds.scopes_of(thread, planned).next() else { return };
        for mutex in self.objects.mutexes_of(thread) {
            Hold { lock: mutex.address, frame: 0, kind: Kind::Reservation, mode: Mode::X, ..scope }.join(&mut self.holds.pins);
        }
    }

    /// The reservation that a thread needs to take a mutex. None outside scopes, or if it has the mutex already, which is then kept.
    pub(crate) fn for_mutex(&mut self, thread: ThreadId, planned: u64, mutex: Range) -> Option<Hold> {
        let scope = *self.holds.scopes_of(thread, planned).next()?;
        let hold = Hold { lock: mutex.address, frame: 0, kind: Kind::Reservation, mode: Mode::X, ..scope };
        if self.owner_of(mutex) == Some(thread) {
            self.pin(thread, planned);
        } else if self.holds.covers(thread, mutex.address, Mode::X) {
            self.holds.acquire(hold);
        } else {
            return Some(hold);
        }
        None
    }

    /// The thread that has a mutex locked.
    pub(super) fn owner_of(&self, mutex: Range) -> Option<ThreadId> {
        if let Some(State::Lock(lock)) = self.objects.find(mutex) { lock.owner } else { None }
    }

    /// Whether the thread's request turns its pinned mutex into a reservation, or back.
    pub(in crate::gate) fn keeps_mutex(&self, thread: ThreadId) -> bool {
        match self.threads[thread.index()].request.ask {
            Ask::Lock { lock, until: Until::Forever, .. } => self.holds.covers(thread, lock.address, Mode::X),
            Ask::Unlock { lock, .. } => {
                self.holds.pins.iter().any(|pin| pin.thread == thread && pin.lock == lock.address)
                    && matches!(self.objects.find(lock), Some(State::Lock(lock)) if lock.depth == 1)
            }
            _ => false,
        }
    }

    /// Does to pins and reservations what the request that is being performed does. Returns whether it may have the mutex.
    pub(in crate::gate) fn pass_reservation(&mut self, thread: ThreadId) -> bool {
        let (entry, holds) = (&self.threads[thread.index()], &mut self.holds);
        let shift = |mutex, from: &mut Vec<Hold>, to: &mut Vec<Hold>| to.extend(from.extract_if(.., |hold| hold.lock == mutex));
        match entry.request.ask {
            Ask::Lock { lock, .. } | Ask::TryLock { lock, .. } if !holds.can_acquire(thread, lock.address, Mode::X) => return false,
            Ask::Lock { lock, .. } | Ask::TryLock { lock, .. } => shift(lock.address, &mut holds.holds, &mut holds.pins),
            Ask::Unlock { lock, .. } if entry.keeps_mutex => shift(lock.address, &mut holds.pins, &mut holds.holds),
            Ask::WaitRelease { mutex, .. } => holds.pins.retain(|pin| pin.lock != mutex.address),
            _ => {}
        }
        true
    }
}
