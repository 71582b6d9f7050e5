//! Takes an injected lock away from another thread.
//!
//! The revoker first marks the holder's entries as revoked, and then frees the lock word. A holder that releases concurrently changes the
//! word only if it still owns it. Once the holder sees the mark, its releases and downgrades do nothing, and its next acquire takes the
//! lock afresh. If the holder has already released the lock by itself, no revocation is counted.

use crate::protocol::domain::Domain;
use crate::protocol::entry::{Blocker, Entry};
use crate::protocol::lock::{Cause, Lock, Obstructor};
use crate::protocol::wait;
use crate::protocol::word::{READERS, Word};
use crate::{events, sys};

/// Ends this tenure.
#[cold]
pub fn revoke(domain: &'static Domain, lock: &Lock, from: Obstructor, cause: Cause) {
    let holder = domain.thread(from.slot);
    let label = from.label.or_else(|| {
        let mut entries = holder.entries();
        entries.find(|view| view.lock == lock.address() && view.ticket == from.ticket).map(|view| view.origin.label)
    });
    let mut ended = holder.revoke(lock.address(), from.ticket);
    loop {
        let word = lock.word();
        if !word.is_owned_by(from.slot, from.ticket) {
            break;
        }
        if lock.swap(word, Word(word.freed().0 | READERS)) {
            // With an entry, the thread that marked it counts.
            ended |= label.is_none();
            break;
        }
    }
    if ended {
        events::note(lock, label, cause);
    }
    wait::wake(domain, lock);
}

/// Ends another thread's object lock or reservation. Its next access to the object takes the lock afresh.
#[cold]
pub fn revoke_entry(domain: &'static Domain, blocker: Blocker, cause: Cause) {
    let scopes = &domain.thread(blocker.slot).scopes;
    let lock = scopes.lock_of(blocker.index);
    let label = scopes.label(lock);
    if blocker.replace(domain, Entry(0)).is_some() {
        events::note(lock, label, cause);
        sys::futex::wake_all(blocker.cell(domain));
    }
}
