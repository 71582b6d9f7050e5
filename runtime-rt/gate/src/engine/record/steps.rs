//! The list of an execution's steps. Most steps of a long one are accesses, and those take a quarter of the room of others.

use alloc::vec::Vec;

use explorer::interface::strategy::Step;
use model::event::{Event, EventKind, Range};
use model::ids::{SiteKey, ThreadId};
use model::pair::Rw;

/// A step as it is kept for a schedule.
#[derive(Clone, Copy)]
pub(crate) struct Recorded {
    pub(crate) step: Step,
    /// Its number among the thread's accesses, if it is one that is counted. For the end of a timer: the threads at rest, as bits.
    pub(crate) ordinal: Option<u64>,
    pub(crate) preempts: bool,
}

impl Recorded {
    /// Whether it is an access of the code's. Others are to words of the engine's own.
    pub(super) fn is_of_code(&self) -> bool {
        self.step.event.kind.access().is_some() && self.step.event.site.is_some()
    }
}

#[derive(Clone, Copy)]
enum Packed {
    Access {
        address: u64,
        site: SiteKey,
        ordinal: u64,
        length: u32,
        thread: u8,
        rw: Rw,
        atomic: bool,
        preempts: bool,
    },
    /// An index of [`Steps::others`].
    Other(usize),
}

const _: () = assert!(size_of::<Packed>() == 32);

#[derive(Default)]
pub(crate) struct Steps {
    all: Vec<Packed>,
    others: Vec<Recorded>,
}

impl Steps {
    #[inline]
    pub(crate) fn len(&self) -> usize {
        self.all.len()
    }

    #[inline]
    pub(crate) fn at(&self, index: usize) -> Recorded {
        match self.all[index] {
            Packed::Access { address, site, ordinal, length, thread, rw, atomic, preempts } => {
                let (kind, range) = (EventKind::Access { rw, atomic }, Some(Range { address, length }));
                let step = Step { thread: ThreadId(thread.into()), event: Event { kind, range, object: None, site: Some(site) } };
                Recorded { step, ordinal: Some(ordinal), preempts }
            }
            Packed::Other(other) => self.others[other],
        }
    }

    /// The steps from this index on.
    pub(crate) fn since(&self, first: usize) -> impl DoubleEndedIterator<Item = Recorded> + ExactSizeIterator {
        (first..self.len()).map(|index| self.at(index))
    }

    #[inline(always)]
    pub(super) fn push(&mut self, recorded: Recorded) {
        if let Recorded { step: Step { thread, event }, ordinal: Some(ordinal), preempts } = recorded
            && let Event { kind: EventKind::Access { rw, atomic }, range: Some(range), object: None, site: Some(site) } = event
            && let Ok(thread) = u8::try_from(thread.0)
        {
            self.all.push(Packed::Access { address: range.address, site, ordinal, length: range.length, thread, rw, atomic, preempts });
        } else {
            self.all.push(Packed::Other(self.others.len()));
            self.others.push(recorded);
        }
    }

    pub(super) fn truncate(&mut self, length: usize) {
        let first = self.all.iter().skip(length).find_map(|step| if let Packed::Other(other) = *step { Some(other) } else { None });
        self.others.truncate(first.unwrap_or(usize::MAX));
        self.all.truncate(length);
    }

    /// Takes address space for so many steps in all. The arena would keep each smaller copy of a growing list.
    pub(super) fn reserve(&mut self, length: usize) {
        self.all.reserve_exact(length.saturating_sub(self.len()));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn steps_of_both_forms_read_back_also_after_a_truncation() {
        let step = |(n, kind): (u32, EventKind)| {
            let event = Event { kind, range: Some(Range { address: 64, length: 4 }), object: None, site: Some(SiteKey(7)) };
            Recorded { step: Step { thread: ThreadId(n), event }, ordinal: Some(9), preempts: n == 1 }
        };
        let read = EventKind::Access { rw: Rw::Read, atomic: true };
        let (all, mut steps) = (Vec::from_iter((0..).zip([EventKind::Lock, read, read, EventKind::Unlock]).map(step)), Steps::default());
        for kept in [0, 2, 4] {
            steps.truncate(kept);
            all[kept..].iter().for_each(|&step| steps.push(step));
            let parts = |one: Recorded| (one.step.thread, one.step.event, one.ordinal, one.preempts);
            assert!(steps.since(0).map(parts).eq(all.iter().copied().map(parts)) && steps.others.len() == 2, "{kept}");
        }
    }
}
