//! Checks the locking discipline over all executions: two accesses to the same memory, one of them a write, must hold a common lock, unless
//! the creation or the end of a thread orders them.
//!
//! This allows more than Eraser's state machine (Savage et al., TOCS 1997): initialization and accesses after a join need no lock, and each
//! two accesses need a common lock, rather than one lock for all. That suffices for reordering atomic blocks.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use model::event::{Event, EventKind};
use model::ids::ThreadId;
use model::pair::Rw;

use super::locks::{Lock, Locks};
use crate::memory::happens_before::HappensBefore;
use crate::memory::{Clock, Link};

/// What is known of the discipline.
#[derive(Debug, Default)]
pub(super) struct Discipline {
    /// By creations and joins alone.
    order: HappensBefore,
    /// By eight bytes of memory: accesses that are not like one another.
    memory: BTreeMap<u64, Vec<Access>>,
    broken: bool,
}

#[derive(Debug, PartialEq, Eq)]
struct Access {
    thread: ThreadId,
    /// Its thread's own clock.
    time: u32,
    offset: u64,
    length: u64,
    writes: bool,
    under: Vec<Lock>,
}

impl Discipline {
    /// An execution begins.
    pub(super) fn begin(&mut self) {
        self.order.clear();
        self.memory.clear();
    }

    /// Whether some execution broke it.
    pub(super) fn is_broken(&self) -> bool {
        self.broken
    }

    /// Notes a step.
    pub(super) fn perform(&mut self, thread: ThreadId, event: &Event, locks: &Locks) {
        match event.kind {
            EventKind::Create { child } => self.order.follow(thread, Link::Create(child)),
            EventKind::Join { child } => self.order.follow(thread, Link::Join(child)),
            EventKind::Access { atomic: false, rw } => self.access(thread, event, rw, locks),
            _ => {}
        }
    }

    fn access(&mut self, thread: ThreadId, event: &Event, rw: Rw, locks: &Locks) {
        let Some(range) = event.range.filter(|_| !self.broken) else { return };
        let (begin, end) = (range.address, range.address.saturating_add(u64::from(range.length)));
        let clock = &self.order.of(thread).now;
        let time = clock.get(thread);
        for granule in begin / 8..=(end - 1) / 8 {
            let (first, last) = (begin.max(granule * 8), end.min(granule.saturating_mul(8).saturating_add(8)));
            let under: Vec<Lock> = locks.held(thread).collect();
            let access = Access { thread, time, offset: first % 8, length: last - first, writes: rw.writes(), under };
            let known = self.memory.entry(granule).or_default();
            self.broken |= known.iter().any(|other| clash(other, &access, clock));
            if !known.contains(&access) {
                known.push(access);
            }
        }
    }
}

/// Whether an earlier access and one made at this clock break the discipline.
fn clash(earlier: &Access, access: &Access, clock: &Clock) -> bool {
    let ordered = clock.get(earlier.thread) >= earlier.time;
    let apart = earlier.offset + earlier.length <= access.offset || access.offset + access.length <= earlier.offset;
    let locked = earlier.under.iter().any(|lock| access.under.contains(lock));
    earlier.thread != access.thread && (earlier.writes || access.writes) && !ordered && !apart && !locked
}
