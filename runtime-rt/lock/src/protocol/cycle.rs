//! Finding a real cycle in the wait-for graph while other threads change it.
//!
//! Edges read at different times can form a cycle that never existed. So only *stalled* threads count: those that wait, and neither
//! take nor release anything. Each stall has a number. A search notes the numbers along a cycle, reads the edges again, and then
//! compares the numbers. If none changed, all the edges held at once.
//!
//! A thread announces its stall, fences, and then searches, so the last thread to join a cycle finds it.

use super::atomic::{AtomicU32, AtomicU64, Ordering, constructor, fence};
use super::domain::Domain;
use super::graph::{Edge, Link, edges};
use super::hold::Slot;
use super::lock::Lock;

/// How many stalled threads a search visits. A longer cycle ends by a timeout.
const REACH: usize = 128;

/// What a thread shows about its wait, beside `Thread::blocked` and `Domain::waiting`.
#[derive(Debug)]
pub struct Stall {
    /// Odd during a stall, and different for each.
    number: AtomicU32,
    /// How many threads are reading the program's lock that this one waits for. It must not go on, and perhaps free it, meanwhile.
    pub inspectors: AtomicU32,
    /// The packed `Blocker` that it waits for; 0: none.
    pub blocker: AtomicU64,
}

/// A cycle that has an injected lock or a reservation in it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cycle {
    /// The edge to the thread that searched.
    pub closing: Edge,
    /// The edge to break: that of a precaution, if there is one. Threads that find the same cycle choose the same one.
    pub victim: Edge,
}

#[derive(Clone, Copy)]
struct Visit {
    slot: Slot,
    parent: u8,
    stall: u32,
}

impl Stall {
    constructor! {
        pub(super) fn new() -> Self {
            Self { number: AtomicU32::new(0), inspectors: AtomicU32::new(0), blocker: AtomicU64::new(0) }
        }
    }

    /// Own thread, after it has shown what it waits for.
    pub fn begin(&self) {
        self.number.store((self.number.load(Ordering::Relaxed) | 1).wrapping_add(2), Ordering::Release);
        fence(Ordering::SeqCst);
    }

    /// Own thread, before it takes or releases anything.
    pub fn end(&self) {
        self.number.store(self.number.load(Ordering::Relaxed) & !1, Ordering::Relaxed);
        fence(Ordering::SeqCst);
    }

    fn current(&self) -> Option<u32> {
        Some(self.number.load(Ordering::Acquire)).filter(|number| number & 1 != 0)
    }
}

/// A cycle through the stalled thread in `start`.
#[must_use]
pub fn through(domain: &'static Domain, start: Slot) -> Option<Cycle> {
    let mut visits = [Visit { slot: start, parent: 0, stall: domain.thread(start).stall.current()? }; REACH];
    let mut count = 1;
    for next in 0..u8::MAX {
        let from = visits.get(..count)?.get(usize::from(next))?.slot;
        let mut closes = false;
        edges(domain, from, &mut |edge| {
            closes |= edge.to == start;
            if let Some(stall) = domain.thread(edge.to).stall.current()
                && !visits.iter().take(count).any(|visit| visit.slot == edge.to)
                && let Some(visit) = visits.get_mut(count)
            {
                *visit = Visit { slot: edge.to, parent: next, stall };
                count += 1;
            }
        });
        if closes && let Some(cycle) = confirm(domain, &visits, next) {
            return Some(cycle);
        }
    }
    None
}

/// Checks the path from the first visit to `last`, and the edge back.
fn confirm(domain: &'static Domain, visits: &[Visit; REACH], last: u8) -> Option<Cycle> {
    let start = visits[0].slot;
    let at = |index: u8| visits.get(usize::from(index));
    let backwards = || core::iter::successors(at(last), |visit| at(visit.parent).filter(|_| visit.slot != start));
    let rank = |edge: Edge| (is_of_precaution(domain, edge.link), edge.to);
    let (mut to, mut closing, mut victim) = (start, None, None::<Edge>);
    for visit in backwards() {
        let mut found = None;
        edges(domain, visit.slot, &mut |edge| found = found.or((edge.to == to && is_held(domain, edge)).then_some(edge)));
        let edge = found?;
        closing = closing.or(found);
        if edge.link != Link::Program && victim.is_none_or(|victim| rank(edge) > rank(victim)) {
            victim = found;
        }
        to = visit.slot;
    }
    fence(Ordering::SeqCst);
    let unchanged = backwards().all(|visit| domain.thread(visit.slot).stall.current() == Some(visit.stall));
    unchanged.then_some(Cycle { closing: closing?, victim: victim? })
}

/// Whether what a thread waits for is held for a precaution.
#[must_use]
pub fn is_of_precaution(domain: &Domain, link: Link) -> bool {
    match link {
        Link::Lock(lock, _) => Lock::at(lock).is_precaution(),
        Link::Keyed(blocker) => domain.thread(blocker.slot).scopes.is_of_precaution(blocker.index),
        Link::Program => false,
    }
}

/// While a revocation is under way, a lock's word can briefly name a thread that no longer holds it.
fn is_held(domain: &Domain, edge: Edge) -> bool {
    match edge.link {
        Link::Lock(lock, holder) => domain.thread(edge.to).entries_of(lock).any(|view| view.in_force && view.ticket == holder.ticket),
        Link::Keyed(_) | Link::Program => true,
    }
}
