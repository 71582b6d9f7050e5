//! Tracks which threads hold which injected locks. The locks are re-entrant, with modes R (read), U (update) and X (exclusive).
//!
//! A hold belongs to a thread and a stack frame. Its *origin* is the label of the latest acquisition in that frame, and a release or
//! downgrade takes effect only if it passes the same label. Other threads contend with the strongest mode that a thread holds.
//!
//! Releases are not scheduling points. A thread can observe an injected lock only by waiting for it, so a schedule in which others run
//! before a release is equivalent to one in which they run after it.

use alloc::vec::Vec;

use model::cause::Cause;
use model::event::{Event, EventKind, Range};
use model::ids::{Label, ThreadId};
use model::pair::Mode;

/// The result of a try or timed lock that met another thread's reservation: no error number.
pub(crate) const RESERVED: i32 = -4;

/// Bytes of an injected lock.
const BYTES: u32 = 64;

/// What a hold is on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// A lock of the table.
    Plain,
    /// The same, and it is taken again after a condition wait.
    Resuming,
    /// A line of memory.
    Object,
    /// A mutex of the program that the thread has unlocked.
    Reservation,
}

/// One hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Hold {
    /// What threads contend for: the address of the lock or mutex, or the key of the line.
    pub(crate) lock: u64,
    /// The address of the plan's lock in the table.
    pub(crate) planned: u64,
    /// What it is on.
    pub(crate) kind: Kind,
    /// For how many steps it has kept others waiting.
    pub(super) awaited: u16,
    /// Who holds it.
    pub(crate) thread: ThreadId,
    /// The activation that acquired it; null for what belongs to all scopes of its lock.
    pub(crate) frame: u64,
    /// The newest acquisition in that frame.
    pub(crate) label: Label,
    /// How strongly.
    pub(crate) mode: Mode,
}

impl Hold {
    /// A plain hold of a lock of the table.
    pub(crate) fn new(thread: ThreadId, lock: u64, mode: Mode, label: Label, frame: u64) -> Self {
        Self { lock, planned: lock, kind: Kind::Plain, awaited: 0, thread, frame, label, mode }
    }

    /// Its acquisition.
    pub(crate) fn event(&self) -> Event {
        let range = Some(Range { address: self.lock, length: BYTES });
        Event { kind: EventKind::Acquire { mode: self.mode }, range, object: None, site: None }
    }

    /// Whether it is the one that a release with these arguments means.
    pub(crate) fn is(&self, thread: ThreadId, lock: u64, label: Label, frame: u64) -> bool {
        (self.thread, self.lock, self.label, self.frame) == (thread, lock, label, frame)
    }

    /// Adds it to a list, or relabels and strengthens the entry of its frame.
    pub(super) fn join(self, list: &mut Vec<Self>) {
        let key = |hold: &Self| (hold.lock, hold.planned, hold.thread, hold.frame);
        match list.iter_mut().find(|hold| key(hold) == key(&self)) {
            Some(hold) => (hold.label, hold.mode) = (self.label, hold.mode.max(self.mode)),
            None => list.push(self),
        }
    }
}

/// A hold that ended before its region.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Lost {
    /// Which.
    pub(crate) hold: Hold,
    /// Why it ended.
    pub(crate) why: Cause,
}

/// All holds of one execution.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Holds {
    pub(super) holds: Vec<Hold>,
    /// Open scopes. They exclude nobody.
    pub(super) scopes: Vec<Hold>,
    /// Reservations that begin when their mutex is unlocked.
    pub(super) pins: Vec<Hold>,
    /// What the thread that was last granted a lock held before.
    before_grant: Vec<(u64, Mode)>,
    /// Locks of holds that ended or weakened and were not asked for yet.
    dropped: Vec<(ThreadId, u64)>,
    /// Holds that ended early and were not asked for yet.
    pub(in crate::gate) lost: Vec<Lost>,
    /// Whether any hold was taken, strengthened, weakened or ended since this was last reset.
    pub(in crate::gate) changed: bool,
}

impl Holds {
    /// Forgets everything.
    pub(crate) fn clear(&mut self) {
        self.holds.clear();
        self.scopes.clear();
        self.pins.clear();
        self.dropped.clear();
        self.lost.clear();
    }

    /// All holds: whose, of which lock, how strong.
    pub(crate) fn all(&self) -> impl Iterator<Item = (ThreadId, u64, Mode)> {
        self.holds.iter().map(|hold| (hold.thread, hold.lock, hold.mode))
    }

    /// One thread's holds, oldest first.
    pub(super) fn of(&self, thread: ThreadId) -> impl Iterator<Item = &Hold> {
        self.holds.iter().filter(move |hold| hold.thread == thread)
    }

    /// Whether there are any.
    #[inline]
    pub(crate) fn is_any(&self) -> bool {
        !self.holds.is_empty()
    }

    /// Whether holds have ended or weakened that were not asked for yet.
    #[inline]
    pub(crate) fn has_news(&self) -> bool {
        !self.dropped.is_empty() || !self.lost.is_empty()
    }

    /// Holds that ended early since this was last asked.
    pub(crate) fn take_lost(&mut self) -> Vec<Lost> {
        core::mem::take(&mut self.lost)
    }

    /// Ends the holds that are meant, and keeps in mind that they ended early; whether there were any.
    fn lose(&mut self, why: Cause, meant: impl Fn(&Hold) -> bool) -> bool {
        let lost = &mut self.lost;
        lost.extend(self.holds.iter().filter(|hold| meant(hold)).map(|&hold| Lost { hold, why }));
        self.end(meant)
    }

    /// Locks of holds that ended or weakened since this was last asked.
    pub(crate) fn take_dropped(&mut self) -> Vec<(ThreadId, u64)> {
        self.dropped.sort_unstable();
        self.dropped.dedup();
        core::mem::take(&mut self.dropped)
    }

    /// Ends the holds that are meant; whether there were any.
    pub(super) fn end(&mut self, meant: impl Fn(&Hold) -> bool) -> bool {
        let before = self.holds.len();
        let dropped = &mut self.dropped;
        self.holds.retain(|hold| {
            let ends = meant(hold);
            if ends && dropped.last() != Some(&(hold.thread, hold.lock)) {
                dropped.push((hold.thread, hold.lock));
            }
            !ends
        });
        let any = self.holds.len() != before;
        self.changed |= any;
        any
    }

    /// How strongly the thread holds the lock, by all of its frames.
    pub(crate) fn strongest(&self, thread: ThreadId, lock: u64) -> Option<Mode> {
        self.holds.iter().filter(|hold| hold.lock == lock && hold.thread == thread).map(|hold| hold.mode).max()
    }

    /// Whether the thread's own holds of the lock already are as strong.
    pub(crate) fn covers(&self, thread: ThreadId, lock: u64, mode: Mode) -> bool {
        self.holds.iter().any(|hold| hold.lock == lock && hold.thread == thread && hold.mode >= mode)
    }

    /// Whether the thread can take the lock in this mode beside all other threads' holds.
    pub(crate) fn can_acquire(&self, thread: ThreadId, lock: u64, mode: Mode) -> bool {
        self.in_the_way(thread, lock, mode).next().is_none()
    }

    /// Other threads that hold the lock in a mode that is not compatible.
    pub(crate) fn in_the_way(&self, thread: ThreadId, lock: u64, mode: Mode) -> impl Iterator<Item = ThreadId> + '_ {
        self.holds
            .iter()
            .filter(move |hold| hold.lock == lock && hold.thread != thread && !hold.mode.compatible(mode))
            .map(|hold| hold.thread)
    }

    /// Takes the lock, or strengthens the frame's hold of it, when `can_acquire`.
    pub(crate) fn acquire(&mut self, new: Hold) {
        self.changed = true;
        new.join(&mut self.holds);
    }

    /// As `acquire`, at the beginning of a step.
    pub(crate) fn grant(&mut self, new: Hold) {
        self.before_grant.clear();
        self.before_grant.extend(self.holds.iter().filter(|hold| hold.thread == new.thread).map(|hold| (hold.lock, hold.mode)));
        self.acquire(new);
    }

    /// Whether the thread, whose step began with `grant`, holds exactly what it held before that.
    pub(crate) fn is_as_before_grant(&self, thread: ThreadId) -> bool {
        self.of(thread).map(|hold| (hold.lock, hold.mode)).eq(self.before_grant.iter().copied())
    }

    /// Ends the frame's hold if it comes from this label; whether it did.
    pub(crate) fn release(&mut self, thread: ThreadId, lock: u64, label: Label, frame: u64) -> bool {
        self.end(|hold| hold.is(thread, lock, label, frame))
    }

    /// Weakens the frame's hold to R or U, if it is stronger, under the same condition.
    pub(crate) fn degrade(&mut self, thread: ThreadId, lock: u64, label: Label, frame: u64, to: Mode) -> bool {
        let same = |hold: &&mut Hold| hold.is(thread, lock, label, frame);
        match self.holds.iter_mut().find(same) {
            Some(hold) if hold.mode > to => {
                hold.mode = to;
                self.changed = true;
                self.dropped.push((thread, lock));
                true
            }
            _ => false,
        }
    }

    /// These frames are gone: ends their holds and scopes.
    pub(crate) fn end_frames(&mut self, thread: ThreadId, gone: impl Fn(u64) -> bool) {
        let meant = |hold: &Hold| hold.thread == thread && gone(hold.frame);
        self.close(meant);
        self.end(meant);
    }

    /// The thread has ended: so do all its holds and scopes.
    pub(crate) fn end_all(&mut self, thread: ThreadId) {
        self.end_frames(thread, |_| true);
    }

    /// The thread is about to block, or cannot go on with them: ends all its holds; whether there were any. Those that resume after a
    /// condition wait stay until the thread is among its waiters.
    pub(crate) fn give_up(&mut self, thread: ThreadId, why: Cause) -> bool {
        self.lose(why, |hold| hold.thread == thread && (why, hold.kind) != (Cause::Condition, Kind::Resuming))
    }

    /// Ends all the thread's holds of one lock.
    pub(crate) fn end_tenure(&mut self, thread: ThreadId, lock: u64) -> bool {
        self.end(|hold| hold.thread == thread && hold.lock == lock)
    }

    /// Takes the lock from this holder; whether it had it.
    pub(crate) fn revoke(&mut self, holder: ThreadId, lock: u64, why: Cause) -> bool {
        self.lose(why, |hold| hold.lock == lock && hold.thread == holder)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const A: ThreadId = ThreadId(0);
    const B: ThreadId = ThreadId(1);

    fn hold(thread: ThreadId, frame: u64, label: u32, mode: Mode) -> Hold {
        Hold::new(thread, 64, mode, Label(label), frame)
    }

    #[test]
    fn modes_exclude_other_threads_only() {
        let mut holds = Holds::default();
        holds.acquire(hold(A, 1, 0, Mode::U));
        assert!(holds.can_acquire(B, 64, Mode::R));
        assert!(!holds.can_acquire(B, 64, Mode::U));
        assert!(holds.can_acquire(A, 64, Mode::X));
        holds.acquire(hold(B, 2, 1, Mode::R));
        assert!(!holds.can_acquire(A, 64, Mode::X));
        assert_eq!(holds.in_the_way(A, 64, Mode::X).collect::<Vec<_>>(), [B]);
    }

    #[test]
    fn a_release_acts_only_for_the_newest_label_of_its_frame() {
        let mut holds = Holds::default();
        holds.acquire(hold(A, 1, 0, Mode::X));
        holds.acquire(hold(A, 1, 7, Mode::R));
        holds.release(A, 64, Label(0), 1);
        assert!(holds.covers(A, 64, Mode::X));
        holds.release(A, 64, Label(7), 2);
        assert!(holds.covers(A, 64, Mode::X));
        holds.release(A, 64, Label(7), 1);
        assert!(!holds.covers(A, 64, Mode::R));
    }

    #[test]
    fn a_degraded_hold_lets_readers_in() {
        let mut holds = Holds::default();
        holds.acquire(hold(A, 1, 0, Mode::X));
        holds.degrade(A, 64, Label(0), 1, Mode::U);
        assert!(holds.can_acquire(B, 64, Mode::R) && !holds.can_acquire(B, 64, Mode::U));
        holds.degrade(A, 64, Label(0), 1, Mode::R);
        assert!(!holds.degrade(A, 64, Label(0), 1, Mode::U), "nothing is strengthened");
        assert!(holds.can_acquire(B, 64, Mode::U));
        assert!(!holds.can_acquire(B, 64, Mode::X));
    }

    #[test]
    fn unwinding_ends_one_frame_and_giving_up_all() {
        let mut holds = Holds::default();
        holds.acquire(hold(A, 1, 0, Mode::R));
        holds.acquire(hold(A, 2, 0, Mode::X));
        holds.end_frames(A, |frame| frame == 2);
        assert!(holds.covers(A, 64, Mode::R) && !holds.covers(A, 64, Mode::X));
        holds.give_up(A, Cause::Join);
        assert!(holds.can_acquire(B, 64, Mode::X));
    }

    #[test]
    fn revoking_ends_one_tenure() {
        let mut holds = Holds::default();
        holds.acquire(hold(A, 1, 0, Mode::U));
        assert!(!holds.revoke(B, 64, Cause::Cycle));
        assert!(holds.take_lost().is_empty());
        assert!(holds.revoke(A, 64, Cause::Cycle));
        assert_eq!(holds.take_lost(), [Lost { hold: hold(A, 1, 0, Mode::U), why: Cause::Cycle }]);
        assert!(holds.can_acquire(B, 64, Mode::X));
    }
}
