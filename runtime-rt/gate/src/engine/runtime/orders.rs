//! Feeds synchronization events and memory accesses to the data race detector (`explorer::races`).
//!
//! With race detection off, this costs almost nothing. Accesses are skipped while only one thread is left, since they cannot race: all that
//! earlier threads did happens before them, and they happen before all that later threads do.

use explorer::memory::Link;
use explorer::protocol::page::{LISTS_RACES, WARNS};
use explorer::races::{Party, Race, Races};
use model::abi::{KIND_BENIGN, KIND_HEED, KIND_IGNORE, KIND_VTABLE};
use model::event::{Event, EventKind, Range};
use model::ids::{SiteKey, ThreadId};
use model::pair::Rw;

use super::habits::Habit;
use super::instance::Engine;
use crate::engine::record::race_stacks::RaceStacks;
use crate::gate::memory::Last;

impl Engine {
    /// A step was performed, which may order threads.
    #[inline]
    pub(crate) fn note_step(&self, thread: ThreadId, event: &Event) {
        self.note_result(thread, event, 0);
    }

    /// The same with the step's result. An attempt that fails orders nothing.
    #[inline]
    pub(crate) fn note_result(&self, thread: ThreadId, event: &Event, result: i32) {
        self.trace(thread, || model::trace::Kind::Done(event.kind.code()), event.site, event.range);
        if self.coverage.is_on() {
            self.coverage.step(thread, event);
        }
        if self.memory.is_on.get() {
            let is_attempt = matches!(event.kind, EventKind::TryLock | EventKind::TryReadLock | EventKind::SemTryWait);
            let has_failed = (is_attempt && matches!(result, libc::EBUSY | libc::EAGAIN))
                || (matches!(event.kind, EventKind::ReadLock | EventKind::TryReadLock) && result == libc::EDEADLK);
            self.follow_step(thread, &Event { range: event.range.filter(|_| !has_failed), ..*event });
        }
    }

    #[inline(never)]
    fn follow_step(&self, thread: ThreadId, event: &Event) {
        // A step without a choice is performed while the model is borrowed, and is nothing to the memory model.
        let mut model = self.model.try_borrow_mut().ok().filter(|model| model.atomics.last != Last::Unseen);
        // The atomic operations of the last thread order nothing.
        let is_needless = !self.races.is_on.get() && event.kind.access().is_some();
        self.tell_clocks(|races| {
            model.iter().for_each(|model| races.follow(thread, model.atomics.memory.links()));
            if !is_needless && model.as_ref().is_none_or(|model| model.atomics.last != Last::Atomic) {
                races.perform(thread, event);
            }
        });
        let mixed = model.take().and_then(|mut model| {
            model.atomics.last = Last::Unseen;
            model.atomics.memory.take_mixed()
        });
        if matches!(event.kind, EventKind::Join { .. }) && self.model.borrow().is_last() {
            self.races.is_on.set(false);
        }
        mixed.into_iter().for_each(|site| self.stop_choosing(site.0, || alloc::format!("the mixed-size access at {site}")));
    }

    /// Tells the detector, if there is one, of something after which no access repeats an earlier one.
    #[inline]
    pub(crate) fn tell_clocks(&self, tell: impl FnOnce(&mut Races)) {
        if let Some(races) = self.races.clocks.borrow_mut().as_mut() {
            self.shadow.borrow_mut().end_stretch();
            tell(races);
        }
    }

    /// In a fiber: uninstrumented code releases (if it writes) or acquires the object at this address. That is no step.
    pub(crate) fn note_order(&self, address: u64, rw: Rw) {
        self.model.borrow_mut().link(self.current(), if rw.writes() { Link::Release(address) } else { Link::Acquire(address) });
        let (kind, range) = (if rw.writes() { EventKind::Unlock } else { EventKind::Lock }, Some(Range { address, length: 1 }));
        self.tell_clocks(|races| races.perform(self.current(), &Event { kind, range, object: None, site: None }));
    }

    /// In a fiber: the program annotates memory or its own accesses for the race detector. Whether `kind` says so.
    #[inline]
    pub(crate) fn annotate(&self, kind: u32, address: u64, length: u64) -> bool {
        let is_annotation = kind & (KIND_BENIGN | KIND_IGNORE | KIND_HEED | KIND_VTABLE) != 0;
        if kind == KIND_VTABLE {
            self.races.table.set(address);
        } else if is_annotation {
            self.tell_clocks(|races| {
                // The detector will not say which of these accesses race.
                self.races.is_coarse.set(false);
                match kind {
                    KIND_BENIGN => races.tolerate(Range { address, length: u32::try_from(length).unwrap_or(u32::MAX) }),
                    KIND_IGNORE => races.ignore(self.current()),
                    _ => races.heed(self.current()),
                }
            });
        }
        is_annotation
    }

    /// In a fiber: an access is about to happen.
    #[inline]
    pub(crate) fn note_access(&self, party: Party, range: Range) {
        if self.races.is_on.get() {
            self.detect(party, range);
        }
    }

    /// The same for an access that was a step. It races for certain with a conflicting one that was pending at the same time.
    #[inline(never)]
    pub(crate) fn note_pending_access(&self, party: Party, range: Range) {
        let counts = self.races.clocks.borrow().as_ref().is_some_and(|races| !races.is_exempt(party, range));
        let first = self.with_current(|fiber| fiber.overtaken_by.take()).filter(|_| counts);
        for fiber in self.execution.fibers.borrow().iter().filter(|_| counts) {
            if let Some((other, memory)) = fiber.pending.get()
                && memory.overlaps(range)
                && (party.rw.writes() || other.rw.writes())
                && !(party.atomic && other.atomic)
                // A server's other request runs to its end, and may read what it has written. The write is the worse race.
                && (party.rw.writes() || !self.serves() || fiber.overtaken_by.get().is_none())
            {
                fiber.overtaken_by.set(Some(party));
            }
        }
        self.detect(party, range);
        if let Some(race) = first.map(|first| Race { first, second: party }).filter(|_| self.may_be_ordered_unseen()) {
            self.races.unconfirmed.confirm(&race);
            if !self.races.found.borrow().iter().any(|known| [known.first.site, known.second.site] == [race.first.site, party.site]) {
                self.keep_race(party, range, Some(race));
            }
        }
    }

    #[inline(always)]
    fn detect(&self, party: Party, range: Range) {
        let race = self.races.clocks.borrow_mut().as_mut().and_then(|races| races.access(party, range));
        self.note_outcome(party, range, race);
    }

    /// In a fiber: the call at this site uses a synchronization object, which reads it atomically, or initializes or destroys it, which writes.
    #[inline]
    pub(crate) fn note_object(&self, object: Range, rw: Rw, site: Option<SiteKey>) {
        if let Some(site) = site.filter(|_| self.races.is_on.get()) {
            self.note_access(Party { thread: self.current(), site, rw, atomic: !rw.writes() }, Range { length: 1, ..object });
        }
    }

    /// In a fiber: the call at this site has used a descriptor, which reads it, or closed it, which writes.
    pub(crate) fn note_descriptor(&self, descriptor: i32, rw: Rw, site: SiteKey) {
        let known = self.races.found.borrow().len();
        self.note_access(Party { thread: self.current(), site, rw, atomic: false }, place_of(descriptor));
        self.races.on_descriptors.borrow_mut().extend(&self.races.found.borrow()[known..]);
    }

    /// A descriptor has the number of an earlier one, but not its past.
    pub(crate) fn note_new_descriptor(&self, descriptor: i32) {
        self.note_allocation(place_of(descriptor));
    }

    #[inline(always)]
    fn note_outcome(&self, party: Party, range: Range, race: Option<Race>) {
        if race.is_some() || self.points.wants_calls.get() {
            self.keep_outcome(party, range, race);
        }
    }

    #[inline(never)]
    fn keep_outcome(&self, party: Party, range: Range, mut race: Option<Race>) {
        self.races.sites.borrow_mut().extend(race.iter().flat_map(|race| [race.first.site, race.second.site]));
        // A server's search holds a thread before each access that may race, so it needs no aim.
        if let Some(race) = race.take_if(|_| self.may_be_ordered_unseen()).filter(|_| !self.serves()) {
            self.races.unconfirmed.add(&race, range);
        }
        if !self.keep_race(party, range, race) {
            self.races.clocks.borrow_mut().iter_mut().for_each(Races::retract);
        }
    }

    /// Returns `false` if it is suppressed.
    fn keep_race(&self, party: Party, range: Range, race: Option<Race>) -> bool {
        let mut stacks = self.races.stacks.borrow_mut();
        stacks.iter_mut().for_each(|stacks| stacks.access(party, range, race));
        let is_suppressed = race.zip(stacks.as_mut()).is_some_and(|(race, stacks)| stacks.suppress(&race));
        self.races.found.borrow_mut().extend(race.filter(|_| !is_suppressed));
        !is_suppressed
    }

    /// An execution begins.
    pub(crate) fn note_beginning(&self) {
        self.coverage.begin();
        self.races.is_on.set(false);
        self.races.is_coarse.set(self.points.habits.has(Habit::Coarse) && self.recorder.borrow().points.is_none());
        self.races.found.borrow_mut().clear();
        self.races.on_descriptors.borrow_mut().clear();
        self.races.unconfirmed.begin();
        self.races.channels.take();
        self.races.creations.take();
        self.races.lock_order.take();
        self.races.clocks.borrow_mut().iter_mut().for_each(Races::begin);
        self.races.stacks.borrow_mut().iter_mut().for_each(RaceStacks::begin);
        self.points.wants_calls.set(self.points.wants_each.get() || self.races.stacks.borrow().is_some());
    }

    /// Whether a run that only repeats listed races for their stacks has them all.
    pub(crate) fn has_all_stacks(&self) -> bool {
        self.search.asked.get() & (LISTS_RACES | WARNS) == LISTS_RACES
            && self.races.stacks.borrow().as_ref().is_some_and(RaceStacks::is_complete)
    }

    /// A thread is created.
    pub(crate) fn note_thread(&self, thread: ThreadId) {
        if self.coverage.is_on() && thread != ThreadId(0) {
            self.coverage.start(thread);
        }
        if thread != ThreadId(0) {
            self.races.is_on.set(self.races.clocks.borrow().is_some());
        }
        self.races.stacks.borrow_mut().iter_mut().for_each(|stacks| stacks.start(thread));
    }

    /// In a fiber: what runs next is called by none of the program's functions.
    pub(crate) fn note_empty_stack(&self) {
        self.races.stacks.borrow_mut().iter_mut().for_each(|stacks| stacks.start(self.current()));
    }

    /// In a fiber: it makes a call.
    pub(crate) fn note_call(&self, site: SiteKey) {
        self.races.stacks.borrow_mut().iter_mut().for_each(|stacks| stacks.call(self.current(), site));
    }

    /// In a fiber: a plain access outside a spell is no step. It is not recorded if it repeats accesses of its kind since the thread's
    /// last step or release, as in FastTrack (Flanagan and Freund, PLDI 2009): whatever races with it races with those. This follows
    /// from the schedule alone, so a replay names the same sites.
    #[inline(always)]
    pub(crate) fn note_quick(&self, range: Range, rw: Rw, site: SiteKey) {
        if self.races.is_on.get() {
            self.note_plain(range.address, range.length, rw, site);
        }
    }

    /// Its arguments fit into registers, so that a hook can jump here and needs no frame.
    #[inline(never)]
    fn note_plain(&self, address: u64, length: u32, rw: Rw, site: SiteKey) {
        let (party, range) = (Party { thread: self.current(), site, rw, atomic: false }, Range { address, length });
        // A suppressed access must not stand for another.
        let suppresses = || self.races.stacks.borrow().as_ref().is_some_and(RaceStacks::suppresses);
        if self.shadow.borrow_mut().remember(range, rw) || suppresses() {
            self.detect(party, range);
        } else {
            self.note_outcome(party, range, None);
        }
    }

    /// In a fiber: a block is about to be given back.
    pub(crate) fn note_end(&self, party: Party, block: Range) {
        if self.races.is_on.get() {
            let race = self.races.clocks.borrow_mut().as_mut().and_then(|races| races.gives_back(party, block));
            self.note_outcome(party, block, race);
        }
    }

    /// In a fiber: memory was allocated, which has no past.
    pub(crate) fn note_allocation(&self, range: Range) {
        if self.coverage.is_on() {
            self.coverage.renew(range);
        }
        if self.memory.is_on.get() {
            self.model.borrow_mut().atomics.memory.renew(range);
        }
        if let Some(races) = self.races.clocks.borrow_mut().as_mut() {
            races.renew(range);
        }
    }
}

/// What stands for a descriptor: an address at which there is no memory.
fn place_of(descriptor: i32) -> Range {
    Range { address: 0xffff_fd00_0000_0000 + 8 * u64::from(descriptor.cast_unsigned()), length: 8 }
}
