//! Prevents a lost wake-up when a condition wait suspends an injected lock (`resume`): the next holder proceeds only once the waiter is
//! queued on the condition variable.
//!
//! Testing the condition and waiting are then atomic, even against a thread that signals without the mutex. The waiter must release its
//! injected locks before it calls libc, which queues it and then unlocks the mutex. It therefore publishes a note, and the next thread to
//! acquire such a lock waits for that unlock. The process has one note, so a second waiter first waits for the current one's unlock.

use core::sync::atomic::{AtomicU64, Ordering};

use crate::held::HEAD_START;
use crate::options;
use crate::process::DOMAIN;
use crate::protocol::hold::Slot;
use crate::protocol::lock::Me;
use crate::sys::clock::now;
use crate::sys::mutex::{Mutex, nap_while_owned};

/// A ticket and the slot of the waiter; 0 if there is none. The ticket keeps a delayed thread from withdrawing the note of the next wait.
static NOTE: AtomicU64 = AtomicU64::new(0);
const SLOT_BITS: u32 = 16;

/// A note that this thread has left.
pub(crate) struct Note(u64);

impl Note {
    /// Before the holds are released. A mutex that is locked twice stays locked during the wait, so there is nothing to wait for.
    pub(crate) fn leave(me: Me, mutex: Mutex) -> Self {
        let note = u64::from(me.thread.next_ticket().0) << SLOT_BITS | u64::from(me.slot().0);
        me.thread.wait_mutex.store(mutex.address(), Ordering::Relaxed);
        while !mutex.is_relocked() && NOTE.compare_exchange(0, note, Ordering::SeqCst, Ordering::Relaxed).is_err() {
            settle(me);
        }
        Self(note)
    }

    /// After the wait.
    pub(crate) fn withdraw(self) {
        let _ = NOTE.compare_exchange(self.0, 0, Ordering::Release, Ordering::Relaxed);
    }
}

/// After a lock that resumes was acquired: waits until the thread that left the note has unlocked its mutex, for at most one inspection.
#[inline]
pub(crate) fn settle(me: Me) {
    let note = NOTE.load(Ordering::Acquire);
    if note != 0 {
        await_unlock(me, note);
    }
}

#[cold]
#[inline(never)]
fn await_unlock(me: Me, note: u64) {
    let waiter = Slot(u16::try_from(note & 0xffff).unwrap_or(0));
    let thread = DOMAIN.thread(waiter);
    let (mutex, tid, began) = (thread.wait_mutex.load(Ordering::Relaxed), thread.tid.load(Ordering::Relaxed), now());
    // A thread finds its own note after a cancellation or a jump, and in a signal handler. One that has ended has no number.
    let is_pending = || waiter != me.slot() && tid != 0 && NOTE.load(Ordering::Acquire) == note;
    while is_pending() && nap_while_owned(mutex, tid, HEAD_START) && now().since(began) < options::inspection() {}
    Note(note).withdraw();
}
