//! Non-atomic bulk accesses that the gate treats as one step: a call that copies, compares or prints memory, or a struct assignment.
//!
//! If another thread has a conflicting access pending, it could really run in the middle of the bulk access. That is not explored, so the
//! result gets a note. Accesses that a lock or other synchronization orders are never pending together, and cause no note.
//!
//! Not handled: up to eight bytes count as indivisible, even a short string that is copied byte by byte. So do up to sixteen that are
//! passed to a library function with partly unknown effects. The note also appears for a single write to one element, which can affect only
//! that element.

use core::cell::Cell;

use explorer::protocol::page::{Note, UNSPLIT_UPDATES};
use model::event::{Event, EventKind, Range};
use model::ids::ThreadId;
use model::pair::Rw;

use crate::engine::host::control;
use crate::gate::compare::WORD;

/// Bytes of the largest object that the processor accesses in one step.
const LARGEST_ATOMIC: u32 = 16;

/// Whether the execution has come to such accesses.
#[derive(Default)]
pub(crate) struct Pieces {
    any: Cell<bool>,
}

impl Pieces {
    /// An execution begins: what is said of it must not depend on those before.
    pub(crate) fn begin(&self) {
        self.any.set(false);
    }

    /// A thread is about to ask for an access to this.
    #[inline]
    pub(crate) fn note(&self, range: Range, rw: Rw, atomic: bool) {
        if if atomic { range.length > LARGEST_ATOMIC } else { range.length > WORD || rw == Rw::Update } {
            self.any.set(true);
        }
    }

    /// A thread takes this step, and this is what all of them were about to do.
    #[inline]
    pub(crate) fn step(&self, thread: ThreadId, event: &Event, pending: &[Option<Event>]) {
        if !self.any.get() {
            return;
        }
        if others(thread, pending).any(|other| comes_between(event, other)) {
            control::note(Note::Pieces);
        } else if others(thread, pending).any(|other| may_be_lost(event, other) || may_be_lost(other, event)) {
            control::note_bit(UNSPLIT_UPDATES);
        }
    }
}

fn others(thread: ThreadId, pending: &[Option<Event>]) -> impl Iterator<Item = &Event> {
    pending.iter().enumerate().filter(move |(index, _)| *index != thread.index()).filter_map(|(_, event)| event.as_ref())
}

/// Whether a write could come between the read and the write of an update that is not atomic, such as `rand_r`'s of its seed.
fn may_be_lost(write: &Event, update: &Event) -> bool {
    matches!(update.kind, EventKind::Access { rw: Rw::Update, atomic: false })
        && write.kind.access().is_some_and(|(rw, _)| rw.writes())
        && write.range.zip(update.range).is_some_and(|(written, updated)| written.overlaps(updated))
}

/// Whether these accesses conflict, and one of them is made in pieces.
fn comes_between(a: &Event, b: &Event) -> bool {
    let (Some((a_rw, _)), Some((b_rw, _))) = (a.kind.access(), b.kind.access()) else { return false };
    let Some((a_range, b_range)) = a.range.zip(b.range) else { return false };
    (a_rw.writes() || b_rw.writes()) && a_range.overlaps(b_range) && (is_in_pieces(a, b) || is_in_pieces(b, a))
}

/// Whether an access is made in pieces between which another one could come. One that counts as atomic but is too large for that is a library's, to an
/// object of which only the begin is known to be in it, and which the library may guard against its own like.
fn is_in_pieces(event: &Event, other: &Event) -> bool {
    let Some((range, found)) = event.range.zip(other.range) else { return false };
    let is_plain = |event: &Event| matches!(event.kind, EventKind::Access { atomic: false, .. });
    let begin = Range { length: range.length.min(LARGEST_ATOMIC), ..range };
    match event.kind {
        EventKind::Access { atomic: false, .. } => range.length > WORD,
        EventKind::Access { atomic: true, .. } => range.length > LARGEST_ATOMIC && is_plain(other) && begin.overlaps(found),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn access(address: u64, length: u32, rw: Rw, atomic: bool) -> Event {
        Event { kind: EventKind::Access { rw, atomic }, range: Some(Range { address, length }), object: None, site: None }
    }

    #[test]
    fn one_of_both_writes_and_one_is_in_pieces() {
        let copy = access(100, 16, Rw::Read, false);
        for (other, expected) in [
            (access(104, 4, Rw::Write, false), true),
            (access(104, 4, Rw::Write, true), true),
            (access(104, 4, Rw::Read, false), false),
            (access(116, 4, Rw::Write, false), false),
            (access(96, 16, Rw::Update, true), true),
        ] {
            assert_eq!((comes_between(&copy, &other), comes_between(&other, &copy)), (expected, expected), "{other:?}");
        }
        let object = access(100, 64, Rw::Update, true);
        for (other, expected) in [
            (access(104, 4, Rw::Write, false), true),
            (access(120, 4, Rw::Write, false), false),
            (access(104, 4, Rw::Write, true), false),
            (access(100, 64, Rw::Update, true), false),
        ] {
            assert_eq!((comes_between(&object, &other), comes_between(&other, &object)), (expected, expected), "{other:?}");
        }
        let word = access(100, 8, Rw::Read, false);
        assert!(!comes_between(&word, &access(100, 8, Rw::Write, false)));
        assert!(!comes_between(&word, &access(96, 16, Rw::Write, true)));
    }
}
