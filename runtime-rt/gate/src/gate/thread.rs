//! What the model knows of one thread.
//!
//! Not here: what it may do next (`model`).

use alloc::vec::Vec;

use model::event::Range;
use model::ids::{ObjectId, SiteKey, ThreadId};

use super::ask::{Ask, Nanoseconds, Request};
use super::ends::{Ends, Free};
use super::events::HeldEvent;
use super::holds::Hold;
use super::model::EPOCH;
use super::stalls::Progress;
use super::timely::ClockReads;

/// One more iteration that a spinning thread makes, to find where in its loop it has the fewest holds.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Lap {
    /// Where it began; `None` once the thread has come back there.
    pub(super) start: Option<Request>,
    /// How many changes others had made then.
    pub(super) others: u64,
    pub(super) fewest: usize,
    pub(super) hope: Hope,
}

/// How far a thread has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Life {
    /// It is about to do what it asked for.
    Alive,
    /// It has ended.
    Ended,
}

/// Whether a thread that was cancelled ends at the next point where it can.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Cancellation {
    /// It does.
    Enabled,
    /// Not yet.
    Disabled,
}

/// Where a thread's word lies before it is known.
const NOWHERE: Range = Range { address: 0, length: 1 };

impl Thread {
    /// One that is about to begin, and may take these signals of the process.
    #[inline]
    pub(super) fn new(for_all: u64, progress: Progress) -> Self {
        Self {
            life: Life::Alive,
            request: Request { ask: Ask::Start, site: None },
            caller: None,
            asked_at: EPOCH,
            object: None,
            mutex: None,
            word: NOWHERE,
            end: NOWHERE,
            called: NOWHERE,
            signals: 0,
            for_all,
            blocked: 0,
            cancelled: false,
            cancellation: Cancellation::Enabled,
            woken: false,
            own_changes: 0,
            place: 0,
            waits: 0,
            repeats: false,
            heeds_others: false,
            time_outs: Ends::default(),
            wake_ups: Ends::default(),
            spinning_at: None,
            woke_at: None,
            hope: Hope::None,
            worked: Nanoseconds(0),
            progress,
            clock_reads: ClockReads::default(),
            is_detached: false,
            ending: false,
            joined: false,
            keeps_mutex: false,
            suspended: Vec::new(),
            lap: None,
            held_event: None,
            defers_timeouts: false,
        }
    }

    /// Gives it its words, which lie where the C library keeps what it knows of the thread with this identity: the program itself never
    /// touches them.
    pub(crate) fn name(&mut self, identity: libc::pthread_t) {
        self.end = Range { address: identity + 8, length: 4 };
        self.word = Range { address: identity + 16, length: 4 };
        self.called = Range { address: identity + 20, length: 4 };
    }

    /// Where it stands in the program.
    pub(crate) fn site(&self) -> Option<SiteKey> {
        self.request.site.or(self.caller)
    }

    /// Whether it may time out where it stands, when others have made so many changes.
    pub(super) fn may_time_out(&self, others: u64) -> bool {
        self.time_outs.may_end(self.place, others, Free::InAll, self.repeats)
    }

    /// Whether it may be woken there without a cause.
    pub(super) fn may_wake(&self, others: u64) -> bool {
        self.wake_ups.may_end(self.place, others, Free::SinceChange, self.repeats)
    }

    /// Whether its condition wait ends without the mutex, as injected locks come first.
    pub(crate) fn resumes(&self) -> bool {
        !self.suspended.is_empty()
    }

    /// Signals that it has to take now.
    pub(crate) fn deliverable(&self) -> u64 {
        self.waiting() & !self.blocked
    }

    /// Signals that wait for it, alone or among others.
    pub(crate) fn waiting(&self) -> u64 {
        self.signals | self.for_all
    }

    /// Whether it has to end where it can.
    pub(crate) fn has_to_end(&self) -> bool {
        self.cancelled && self.cancellation == Cancellation::Enabled
    }

    /// Whether it only wants a mutex back, woken at a condition, when it asks for this.
    pub(crate) fn retakes(&self, ask: Ask) -> bool {
        matches!(ask, Ask::Reacquire { .. }) || (self.woken && matches!(ask, Ask::Waiting { .. }))
    }

    /// Whether it has to end where it asks for this.
    pub(crate) fn ends_in(&self, ask: Ask) -> bool {
        self.has_to_end() && ask.is_cancellation_point() && !self.retakes(ask)
    }
}

/// One thread.
#[derive(Clone, Debug)]
pub(crate) struct Thread {
    /// How far it has come.
    pub(crate) life: Life,
    /// What it asks for.
    pub(crate) request: Request,
    /// For reports: the call of prebuilt code that this seems to lie in.
    pub(crate) caller: Option<SiteKey>,
    /// The virtual time at which it asked, unless that is for an access.
    pub(super) asked_at: Nanoseconds,
    /// The object that the request is about.
    pub(super) object: Option<ObjectId>,
    /// The mutex of a wait.
    pub(super) mutex: Option<ObjectId>,
    /// The word of its own that those write to who interrupt it.
    pub(crate) word: Range,
    /// The word that its end is written to, where others look.
    pub(crate) end: Range,
    /// The word that stands for its name.
    pub(crate) called: Range,
    /// Signals that it was sent and has not taken, as a set of bits: signal 1 is bit 0.
    pub(crate) signals: u64,
    /// Signals that the process was sent and that it may take, likewise.
    pub(super) for_all: u64,
    /// Signals that it blocks, likewise.
    pub(crate) blocked: u64,
    /// Whether it was cancelled.
    pub(crate) cancelled: bool,
    /// Whether it minds that.
    pub(crate) cancellation: Cancellation,
    /// Whether a waiting thread has been woken, or may leave its barrier.
    pub(crate) woken: bool,
    /// How many changes it has made itself.
    pub(super) own_changes: u64,
    /// How often it has given up a mutex to wait on a condition.
    pub(super) waits: u64,
    /// Where it stands, callers included; known when its wait may end by itself.
    pub(crate) place: u64,
    /// Whether it came there in the same state as a turn before, and nothing has changed since; likewise.
    pub(crate) repeats: bool,
    /// Whether others may interrupt it there; likewise.
    pub(crate) heeds_others: bool,
    /// Its waits that have timed out.
    pub(super) time_outs: Ends,
    /// Those that have ended without a cause.
    pub(super) wake_ups: Ends,
    /// How many changes others had made when it was found to spin: it has nothing to do until there are more.
    pub(super) spinning_at: Option<u64>,
    /// The number of changes when it last let the polling loops of prebuilt code look again.
    pub(super) woke_at: Option<u64>,
    /// What else may end that.
    pub(super) hope: Hope,
    /// How long it has worked, as clocks of that say.
    pub(crate) worked: Nanoseconds,
    pub(super) progress: Progress,
    /// Where it has read the clock, on a busy machine.
    pub(super) clock_reads: ClockReads,
    /// Whether nobody will wait for its end.
    pub(crate) is_detached: bool,
    /// Whether it is about to end, as those see who do not wait for that.
    pub(crate) ending: bool,
    /// Whether another thread has waited for its end.
    pub(crate) joined: bool,
    /// Whether its request turns a pinned mutex into a reservation, or back.
    pub(super) keeps_mutex: bool,
    /// Holds to take again after its condition wait, the first one last.
    pub(crate) suspended: Vec<Hold>,
    /// How far it has come since it was found to spin inside a region.
    pub(super) lap: Option<Lap>,
    /// The event of a test's schedule that its request stands for.
    pub(crate) held_event: Option<HeldEvent>,
    /// Whether its waits time out only when no thread is enabled, because a test's schedule needs it to be blocked.
    pub(crate) defers_timeouts: bool,
}

/// How a thread goes round in a circle.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Way {
    /// It has made changes on the way, as who takes a lock and gives it back does.
    Changing,
    /// It has made none.
    Idle,
}

/// What may end a thread's circle though nobody changes anything.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Hope {
    /// Nothing.
    #[default]
    None,
    /// The passing of time.
    Time,
    /// A random number.
    Luck,
    /// What prebuilt code does: a write that no hook sees, or the end of its own back-off.
    Unseen,
}

/// A thread's entry in a list that grows as threads appear.
#[inline]
pub(crate) fn entry<T: Default>(list: &mut Vec<T>, thread: ThreadId) -> &mut T {
    if list.len() <= thread.index() {
        list.resize_with(thread.index() + 1, T::default);
    }
    &mut list[thread.index()]
}
