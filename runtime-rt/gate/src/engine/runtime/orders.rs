//! What data races are found by: of everything that orders threads, and of every access, `explorer::races` is told.
//!
//! Nothing is told, at next to no cost, when races are not looked for.

use explorer::races::Party;
use model::event::{Event, EventKind, Range};
use model::ids::ThreadId;
use model::pair::Rw;

use super::instance::Engine;

impl Engine {
    /// A step was performed, which may order threads.
    #[inline]
    pub(crate) fn note_step(&self, thread: ThreadId, event: &Event) {
        self.trace(thread, || model::trace::Kind::Done(event.kind.code()), event.site, event.range);
        if self.races.is_on.get()
            && let Some(races) = self.races.clocks.borrow_mut().as_mut()
        {
            races.perform(thread, event);
        }
    }

    /// In a fiber: uninstrumented code releases (if it writes) or acquires the object at this address. That is no step.
    pub(crate) fn note_order(&self, address: u64, rw: Rw) {
        if let Some(races) = self.races.clocks.borrow_mut().as_mut() {
            let kind = if rw.writes() { EventKind::Unlock } else { EventKind::Lock };
            races.perform(self.current(), &Event { kind, range: Some(Range { address, length: 1 }), object: None, site: None });
        }
    }

    /// In a fiber: an access is about to happen.
    #[inline]
    pub(crate) fn note_access(&self, party: Party, range: Range) {
        if self.races.is_on.get()
            && let Some(race) = self.races.clocks.borrow_mut().as_mut().and_then(|races| races.access(party, range))
        {
            self.races.found.borrow_mut().push(race);
        }
    }

    /// In a fiber: a block is about to be given back.
    pub(crate) fn note_end(&self, party: Party, block: Range) {
        if let Some(race) = self.races.clocks.borrow_mut().as_mut().and_then(|races| races.gives_back(party, block)) {
            self.races.found.borrow_mut().push(race);
        }
    }

    /// In a fiber: memory was allocated, which has no past.
    pub(crate) fn note_allocation(&self, range: Range) {
        if let Some(races) = self.races.clocks.borrow_mut().as_mut() {
            races.renew(range);
        }
    }
}
