//! How a thread enters a lock, and takes more of one that it has. Nothing here blocks or makes a system call;
//! `Attempt::Wait` says that waiting is needed, and `block` does it.
//!
//! - U and X: the word is changed from open to owned by compare-and-swap, and back by the owner or by a revoker; the ticket in it
//!   makes sure that each gives up only the very tenure it means.
//! - R: publish the entry, then read the word; X: own the word, then read all entries. Both have a full fence in between.
//! - Whoever gets the exclusive part writes `last` before it does anything else; threads that only glance look at that (`glance`).

use model::pair::Mode;

use super::atomic::{Ordering, fence, fence_after_swap};
use super::hold::{Bits, Origin, Place, Share, Ticket};
use super::leave::{Keep, disown, drop_tenure, leave_reading, settle};
use super::lock::{Attempt, Cause, Lock, Me, Obstacle, Request, others_inside, tenure};
use super::wait;
use super::word::{Exclusive, FAIR, OFF, READERS, UPGRADING, WAITERS, Word};

/// Tries to make this thread hold the lock as requested: enters, re-enters or strengthens.
pub fn attempt(me: Me, lock: &Lock, request: Request) -> Attempt {
    if lock.word().has(OFF) {
        return Attempt::Done;
    }
    let share = me.thread.share(lock, request.origin.frame).or_else(|| {
        // Clears away what was revoked.
        let _ = tenure(me, lock);
        me.thread.share(lock, request.origin.frame)
    });
    // Revoked a moment ago: the next attempt starts afresh.
    let Some(share) = share else { return Attempt::Wait(Obstacle::Holders) };
    if share.mode() != Bits::NONE {
        return again(me, lock, request, share);
    }
    let Some(place) = me.thread.vacancy().or_else(|| make_room(me, lock)) else {
        lock.count(Cause::Full);
        return Attempt::Done;
    };
    enter_slowly(me, lock, request, place)
}

/// The one copy of `enter` for all slow paths.
#[inline(never)]
pub(crate) fn enter_slowly(me: Me, lock: &Lock, request: Request, place: Place) -> Attempt {
    enter(me, lock, request, place)
}

/// When all of a thread's entries are in use, a repair takes that of a precaution.
#[cold]
fn make_room(me: Me, lock: &Lock) -> Option<Place> {
    let precaution = me.thread.entries().map(|view| Lock::at(view.lock)).find(|held| held.is_precaution() && !lock.is_precaution())?;
    precaution.count(Cause::Full);
    drop_tenure(me, precaution);
    me.thread.vacancy()
}

/// Adds the hold of another frame to a tenure that is at least as strong, or a label to a frame's own; whether it did. Who looks at this
/// thread finds the tenure as strong with the entry as without, so there is nothing to look at afterwards.
#[inline(always)]
pub fn join(me: Me, lock: &Lock, mode: Bits, origin: Origin, share: Share) -> bool {
    if let Some(here) = share.here {
        if mode <= here.mode {
            me.thread.relabel(here.place, origin.label);
        }
        return mode <= here.mode;
    }
    let Some(place) = me.thread.vacancy().filter(|_| mode <= share.rest) else { return false };
    me.thread.publish(place, lock, mode, origin, share.ticket);
    true
}

/// Takes more of a lock of which this thread has this share.
fn again(me: Me, lock: &Lock, request: Request, share: Share) -> Attempt {
    if join(me, lock, Bits::of(request.mode), request.origin, share) {
        return Attempt::Done;
    }
    if request.mode == Mode::X && upgrade_alone(me, lock, request.origin.label, share) {
        return Attempt::Done;
    }
    if Bits::of(request.mode) > share.mode() {
        match strengthen(me, lock, share, request.mode) {
            Strengthened::Done => {}
            Strengthened::Wait => return Attempt::Wait(Obstacle::Holders),
            Strengthened::Impossible => {
                lock.count(Cause::Strengthened);
                drop_tenure(me, lock);
                return attempt(me, lock, request);
            }
        }
    }
    note(me, lock, request, share);
    Attempt::Done
}

/// Records the origin of a hold that is in force: one entry a frame, the newest label, the stronger mode.
fn note(me: Me, lock: &Lock, request: Request, share: Share) {
    if let Some(here) = share.here {
        me.thread.relabel(here.place, request.origin.label);
        if Bits::of(request.mode) > here.mode {
            me.thread.set_mode(here.place, Bits::of(request.mode));
        }
    } else if let Some(place) = me.thread.vacancy() {
        me.thread.publish(place, lock, Bits::of(request.mode), request.origin, share.ticket);
    } else {
        // The outer frame's hold stays as strong as it is; only this frame's own share goes unrecorded. The exclusive part, if
        // this request took it, must not stay behind without an entry.
        lock.count(Cause::Full);
        settle(me, lock, share.ticket);
    }
}

/// Enters a lock of which this thread has nothing.
#[inline(always)]
pub fn enter(me: Me, lock: &Lock, request: Request, place: Place) -> Attempt {
    match request.mode {
        Mode::R => enter_reading(me, lock, lock.word(), request, place),
        Mode::U => enter_exclusive(me, lock, request, place, Exclusive::U),
        Mode::X => enter_exclusive(me, lock, request, place, Exclusive::X),
    }
}

#[inline(always)]
fn enter_reading(me: Me, lock: &Lock, word: Word, request: Request, place: Place) -> Attempt {
    if !word.welcomes_readers()
        && let Some(obstacle) = keeps_out(me, lock, word, request)
    {
        return Attempt::Wait(obstacle);
    }
    let ticket = me.thread.next_ticket();
    me.thread.publish(place, lock, Bits::of(Mode::R), request.origin, ticket);
    if reader_may_stay(lock) {
        return Attempt::Done;
    }
    leave_reading(me, lock, place, ticket);
    Attempt::Wait(Obstacle::Holders)
}

/// What, in this word, keeps a reader out.
#[cold]
#[inline(never)]
fn keeps_out(me: Me, lock: &Lock, word: Word, request: Request) -> Option<Obstacle> {
    if word.bars_readers() {
        return Some(Obstacle::Holders);
    }
    (!wait::is_first(me, lock, request)).then_some(Obstacle::Queue)
}

/// Whether an entry that was just published is a read hold.
#[inline(always)]
pub fn reader_may_stay(lock: &Lock) -> bool {
    fence(Ordering::SeqCst);
    let word = lock.word();
    let word = if word.has(READERS) { word } else { lock.set(READERS) };
    !word.bars_readers()
}

#[inline(always)]
fn enter_exclusive(me: Me, lock: &Lock, request: Request, place: Place, exclusive: Exclusive) -> Attempt {
    let ticket = me.thread.next_ticket();
    if let Some(obstacle) = claim(me, lock, exclusive, ticket, Some(request)) {
        return Attempt::Wait(obstacle);
    }
    me.thread.publish(place, lock, Bits::of(request.mode), request.origin, ticket);
    Attempt::Done
}

/// Makes this tenure own the open word; for X, only when no other thread reads. `None`: done.
#[inline(always)]
fn claim(me: Me, lock: &Lock, exclusive: Exclusive, ticket: Ticket, queued: Option<Request>) -> Option<Obstacle> {
    let word = lock.word();
    let simple = word.is_open() && !word.has(FAIR) && (exclusive == Exclusive::U || !word.has(READERS));
    if simple && lock.swap(word, word.owned(exclusive, me.slot(), ticket)) {
        lock.count_owner();
        return None;
    }
    claim_among_others(me, lock, exclusive, ticket, queued)
}

/// Enters a lock whose word is open and says nothing that asks for a closer look. The entry is the caller's to publish.
#[inline(always)]
pub fn take_open(me: Me, lock: &Lock, mode: Mode, ticket: Ticket) -> bool {
    let exclusive = if mode == Mode::X { Exclusive::X } else { Exclusive::U };
    let word = lock.word();
    let taken = word.is_plain() && lock.swap(word, word.owned(exclusive, me.slot(), ticket));
    if taken {
        lock.count_owner();
    }
    taken
}

#[cold]
#[inline(never)]
fn claim_among_others(me: Me, lock: &Lock, exclusive: Exclusive, ticket: Ticket, queued: Option<Request>) -> Option<Obstacle> {
    loop {
        let word = lock.word();
        if !word.is_open() {
            return Some(Obstacle::Holders);
        }
        let readers_matter = exclusive == Exclusive::X && word.has(READERS);
        // Barring readers for nothing makes them park and wakes them again: with waiters about, look first.
        if readers_matter && word.has(WAITERS) && others_inside(me, lock) {
            return Some(Obstacle::Holders);
        }
        if word.has(FAIR) && queued.is_some_and(|request| !wait::is_first(me, lock, request)) {
            return Some(Obstacle::Queue);
        }
        let mut claimed = word.owned(exclusive, me.slot(), ticket);
        if exclusive == Exclusive::X {
            claimed = Word(claimed.0 & !READERS);
        }
        if !lock.swap(word, claimed) {
            continue;
        }
        if readers_matter && !readers_are_gone(me, lock) {
            disown(me, lock, ticket, Keep::Readers);
            return Some(Obstacle::Holders);
        }
        lock.count_owner();
        return None;
    }
}

/// How often a writer looks for readers that are about to leave, while it bars new ones.
const LOOKS: u32 = if cfg!(feature = "loom") { 1 } else { 30 };

/// Whether no other thread's entry is left, now that none can be added.
#[cold]
#[inline(never)]
fn readers_are_gone(me: Me, lock: &Lock) -> bool {
    fence_after_swap();
    (0..LOOKS).any(|look| {
        if look != 0 {
            core::hint::spin_loop();
        }
        !others_inside(me, lock)
    })
}

enum Strengthened {
    Done,
    Wait,
    Impossible,
}

/// Takes more of a lock that this thread has.
fn strengthen(me: Me, lock: &Lock, share: Share, wanted: Mode) -> Strengthened {
    if !share.mode().is_read() {
        return upgrade(me, lock, share.ticket);
    }
    let exclusive = if wanted == Mode::X { Exclusive::X } else { Exclusive::U };
    claimed(claim(me, lock, exclusive, share.ticket, None))
}

/// A reader never waits for the exclusive part: two that did would wait for each other.
fn claimed(obstacle: Option<Obstacle>) -> Strengthened {
    if obstacle.is_none() { Strengthened::Done } else { Strengthened::Impossible }
}

/// U to X of a frame's own entry when nobody reads or waits: one compare-and-swap. Whether it was; if not, nothing has changed.
#[inline(always)]
pub fn upgrade_alone(me: Me, lock: &Lock, label: u32, share: Share) -> bool {
    let word = lock.word();
    let Some(here) = share.here.filter(|here| here.mode == Bits::of(Mode::U)) else { return false };
    let alone = word.is_owned_by(me.slot(), share.ticket) && !word.has(READERS | WAITERS);
    if !(alone && lock.swap(word, word.owned(Exclusive::X, me.slot(), share.ticket))) {
        return false;
    }
    me.thread.relabel(here.place, label);
    me.thread.set_mode(here.place, Bits::of(Mode::X));
    true
}

/// U to X: bars new readers, and is done when the last one has left.
fn upgrade(me: Me, lock: &Lock, ticket: Ticket) -> Strengthened {
    loop {
        let word = lock.word();
        if !word.is_owned_by(me.slot(), ticket) {
            // Revoked since `tenure` looked; the next attempt starts afresh.
            return Strengthened::Wait;
        }
        if word.has(READERS) {
            let barred = Word(word.0 | UPGRADING);
            if word != barred && !lock.swap(word, barred) {
                continue;
            }
            if !readers_are_gone(me, lock) {
                return Strengthened::Wait;
            }
        }
        // A reader that shows itself only now sets `READERS` after this, and finds X.
        let word = if word.has(READERS) { lock.word() } else { word };
        let exclusive = Word(word.owned(Exclusive::X, me.slot(), ticket).0 & !READERS);
        if word.is_owned_by(me.slot(), ticket) && lock.swap(word, exclusive) {
            return Strengthened::Done;
        }
    }
}
