//! Waiting for an object lock or a reservation: spin a little, then park on the holder's entry.
//!
//! There is no queue. Once a waiter is overdue, the holder and newcomers stand back for it, for a bounded time.

use core::sync::atomic::{AtomicU32, Ordering};

use crate::budget::meetings::{self, Behind, Delay};
use crate::budget::stalls;
use crate::held::{self, HEAD_START};
use crate::inspect::MOMENT;
use crate::protocol::entry::{Blocker, Entry};
use crate::protocol::hold::Index;
use crate::protocol::keyed::objects::{Objects, Outcome, blockers};
use crate::protocol::lock::{Cause, Lock, Me};
use crate::revoke::revoke_entry;
use crate::sys::clock::{Nanoseconds, now};
use crate::turns::{Conflict, spin};
use crate::{deadlock, events, inspect, options, sys};

/// A thread that lost the race so often stops spinning, so that it can become overdue.
const SPINS: u32 = 16;

/// Numbers the marks of waiters.
static MARKS: AtomicU32 = AtomicU32::new(0);

/// One acquisition, which may wait for several holders in turn.
#[derive(Default)]
pub(crate) struct Wait {
    /// The lock that it is for. None: it is the program's call on a mutex.
    own: Option<&'static Lock>,
    rounds: u32,
    pub(crate) conflict: Conflict,
    pub(crate) delay: Delay,
    parked: Option<Nanoseconds>,
    /// Whether its own lock has waited enough.
    is_over: bool,
}

/// Takes an object lock into a vacant entry, unless it is a precaution's and that would take long.
#[inline(never)]
pub(super) fn take(me: Me, index: Index, wanted: Entry) {
    let (objects, mut wait) = (held::objects(), Wait::of(me.thread.scopes.lock_of(index)));
    while !wait.gives_up(me) {
        defer(me, objects, wanted, &mut wait);
        match objects.attempt(me, index, wanted) {
            Outcome::Taken => return,
            Outcome::Raced => {}
            Outcome::Blocked(blocker) => wait.until_released(me, blocker, wanted),
        }
    }
}

/// Gives another thread that has closed the permit some time to take it.
fn defer(me: Me, objects: Objects, wanted: Entry, wait: &mut Wait) {
    let permit = objects.permit(wanted);
    let Some(closer) = permit.closer().filter(|&closer| closer != me.slot()) else { return };
    wait.conflict.give_way(me);
    let has_changed = || objects.permit(wanted) != permit;
    if spin(&has_changed) || wait.parked.is_some() || !wanted.is_shared() {
        return;
    }
    // Overlapping readers would starve a writer.
    let awaited = Blocker::unpack(me.domain.thread(closer).stall.blocker.load(Ordering::Acquire));
    if awaited.is_some_and(|blocker| blocker.entry.is_overdue() && blocker.slot != me.slot()) {
        let began = now();
        while !has_changed() && now().since(began) < MOMENT {
            sys::futex::nap(HEAD_START);
        }
    }
}

impl Wait {
    pub(crate) fn of(lock: &'static Lock) -> Self {
        Self { own: Some(lock), rounds: 0, conflict: Conflict::default(), delay: Delay::default(), parked: None, is_over: false }
    }

    /// Whether the thread goes on without its lock, since that is a precaution and has waited enough. That is counted.
    pub(crate) fn gives_up(&self, me: Me) -> bool {
        self.own.filter(|_| self.is_over).inspect(|lock| events::note(lock, me.thread.scopes.label(lock), Cause::Timeout)).is_some()
    }

    /// With the mutex held, which keeps a taker from its next region: spins until the present one ends, and returns whether it has.
    pub(crate) fn outlasts(&mut self, me: Me, taker: Blocker) -> bool {
        if self.rounds >= SPINS || taker.entry.is_awaited() || self.conflict.must_give_way(me) {
            return false;
        }
        self.rounds += 1;
        let (other, has_ended) = (me.domain.thread(taker.slot), || taker.current(me.domain).is_none());
        let waits = || other.turns.awaits_owner.load(Ordering::Relaxed) || other.blocked.load(Ordering::Relaxed) != 0;
        let behind = Behind::entry(me, taker);
        meetings::waiting(behind.lock, &mut || _ = spin(&|| has_ended() || waits()));
        behind.look(me);
        has_ended()
    }

    /// Revokes an entry if this has waited for as long in all as a single hold may last. Returns whether it has.
    pub(crate) fn ends_starvation(&self, me: Me, blocker: Blocker) -> bool {
        let waited = self.parked.map_or(Nanoseconds(0), |first| now().since(first));
        let is_starved = waited.0 / u64::from(inspect::PATIENCE) >= options::inspection().0;
        if is_starved {
            let (lock, label) = blocker.origin(me.domain);
            stalls::charge(lock, label, waited);
            revoke_entry(me.domain, blocker, Cause::Timeout);
        }
        is_starved
    }

    /// Returns when the entry has changed, if need be by revoking it, or when the thread `gives_up`. The wait is charged to the thread's own
    /// lock if that is a precaution, and else to the holder's.
    pub(crate) fn until_released(&mut self, me: Me, blocker: Blocker, wanted: Entry) {
        let behind = Behind::entry(me, blocker);
        self.delay.at_entry(me, self.own, behind);
        meetings::waiting(self.own.filter(|own| own.is_precaution()).unwrap_or(behind.lock), &mut || self.uncharged(me, blocker, wanted));
        self.delay.look(me);
    }

    #[inline(never)]
    fn uncharged(&mut self, me: Me, blocker: Blocker, wanted: Entry) {
        self.rounds = self.rounds.saturating_add(1);
        if self.rounds <= SPINS && !blocker.entry.is_awaited() {
            // The waiter for an object has closed its permit, and the holder would wait for it.
            if wanted.is_reservation() {
                if self.rounds > 1 {
                    // Losing the race again is the next conflict in a row.
                    self.conflict = Conflict::default();
                }
                self.conflict.give_way(me);
            }
            if spin(&|| blocker.current(me.domain).is_none()) {
                return;
            }
        }
        let Some(marked) = mark(me, blocker) else { return };
        let began = now();
        let first = *self.parked.get_or_insert(began);
        while let Some(mut blocker) = marked.current(me.domain) {
            let time = now();
            if time.since(first) >= MOMENT && !blocker.entry.is_overdue() {
                blocker = blocker.replace(me.domain, blocker.entry.overdue()).unwrap_or(blocker);
            }
            let held = me.domain.thread(blocker.slot).scopes.lock_of(blocker.index);
            self.is_over = self.own.is_some_and(|own| self.delay.is_too_long(me, own, first));
            if self.is_over {
                break;
            }
            if self.delay.is_too_long(me, held, first) {
                revoke_entry(me.domain, blocker, Cause::Timeout);
                continue;
            }
            if time.since(began) >= MOMENT {
                judge(me, blocker, &mut self.delay);
                if blocker.entry.is_shared() {
                    blockers(me, wanted).filter_map(|other| mark(me, other)).for_each(|other| judge(me, other, &mut self.delay));
                }
            }
            me.thread.stall.blocker.store(blocker.pack(), Ordering::Release);
            let patience = self.own.and_then(meetings::limit).or_else(|| meetings::limit(held));
            let longest = time.since(began).min(options::inspection()).max(MOMENT);
            let longest = patience.map_or(longest, |all| all.since(time.since(first)).min(longest));
            deadlock::park(me, blocker.cell(me.domain), blocker.entry.0, longest);
        }
        me.thread.stall.blocker.store(0, Ordering::Release);
    }
}

/// Tells the holder that it has a waiter. `None`: the entry has changed.
fn mark(me: Me, blocker: Blocker) -> Option<Blocker> {
    if blocker.entry.is_awaited() {
        return Some(blocker);
    }
    inspect::forget(blocker);
    blocker.replace(me.domain, blocker.entry.awaited(MARKS.fetch_add(1, Ordering::Relaxed)))
}

fn judge(me: Me, blocker: Blocker, delay: &mut Delay) {
    if let Some(cause) = inspect::blocker(me, blocker) {
        revoke_entry(me.domain, blocker, cause);
        delay.cut_short(me);
    }
}
