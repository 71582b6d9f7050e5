//! Lock-order inversions in one traced execution: cycles of mutexes, each locked while the one before it is held.
//!
//! As with ThreadSanitizer, the locks need not come from different threads or overlap in time, since another caller's may.

use std::collections::{BTreeMap, BTreeSet};

use model::event::Range;
use model::ids::{SiteKey, ThreadId};
use model::locking::Waits;
use model::pair::Rw;
use model::trace::{Operation, Record};
use petgraph::algo::{astar, tarjan_scc};
use petgraph::graphmap::DiGraphMap;
use serde::{Deserialize, Serialize};

use super::suppressions::Suppressions;
use crate::build::sources::Sources;
use crate::check::explanation::frames::Frame;
use crate::check::explanation::holds::{Change, change};
use crate::check::verdict::stacks::{self, Stacks};

/// Mutexes that are locked in a cycle, with no other mutex held around all of it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Inversion {
    /// Each locks the mutex that the next one holds, and the last locks that of the first.
    pub locks: Vec<NestedLock>,
}

/// A lock while another mutex is held.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NestedLock {
    /// The number of its thread.
    pub thread: u32,
    /// The user's frames at the lock of the mutex that is held, innermost first.
    pub held: Vec<Frame>,
    /// Those at this lock.
    pub stack: Vec<Frame>,
}

impl Inversion {
    /// What makes two inversions the same: the places of their locks and of those locks' callers.
    #[must_use]
    pub fn places(&self) -> BTreeSet<Vec<&str>> {
        self.locks.iter().map(|lock| Frame::call_places(&lock.stack)).collect()
    }
}

/// A mutex from its first lock until its memory is written or freed.
type Mutex = usize;

#[derive(Clone)]
struct Hold {
    mutex: Mutex,
    is_shared: bool,
    site: Option<SiteKey>,
    stack: Vec<stacks::Frame>,
}

/// The first time that one mutex is locked under another.
struct Edge {
    thread: ThreadId,
    holds: [Hold; 2],
    /// The mutexes that are held exclusively every time.
    gates: BTreeSet<Mutex>,
    /// The number of locks by then.
    made: usize,
}

#[derive(Default)]
struct Order {
    /// By address.
    live: BTreeMap<u64, Mutex>,
    made: usize,
    /// The others, each with the number of locks at its end.
    ended: BTreeMap<Mutex, usize>,
    held: BTreeMap<ThreadId, Vec<Hold>>,
    graph: DiGraphMap<Mutex, Edge>,
}

/// The distinct inversions of a full trace that are not suppressed.
pub(crate) fn of(records: &[Record], suppressions: &Suppressions, sources: &Sources<'_>) -> Vec<Inversion> {
    // Stacks need the program's functions, which take long to read.
    if Order::of(records, |_| Vec::new()).cycles().is_empty() {
        return Vec::new();
    }
    let mut stacks = Stacks::default();
    let order = Order::of(records, |record| stacks.follow(record, sources).to_vec());
    let frames = |hold: &Hold| Frame::stack(hold.stack.iter().rev().map(|frame| frame.site), hold.site, sources);
    let nested = |Edge { thread, holds: [held, own], .. }: &Edge| NestedLock { thread: thread.0, held: frames(held), stack: frames(own) };
    let mut found: Vec<Inversion> = Vec::new();
    for mut inversion in order.cycles().into_iter().map(|cycle| Inversion { locks: cycle.into_iter().map(nested).collect() }) {
        let mut all = inversion.locks.iter().flat_map(|lock| lock.held.iter().chain(&lock.stack));
        let is_suppressed = all.any(|frame| frame.names().any(|name| suppressions.cover_deadlock(name)));
        inversion.locks.iter_mut().flat_map(|lock| [&mut lock.held, &mut lock.stack]).for_each(Frame::trim);
        if !is_suppressed && found.iter().all(|known| known.places() != inversion.places()) {
            found.push(inversion);
        }
    }
    found
}

impl Order {
    fn of(records: &[Record], mut stack_at: impl FnMut(&Record) -> Vec<stacks::Frame>) -> Self {
        let (mut order, mut last) = (Self::default(), None);
        for record in records {
            let stack = stack_at(record);
            match record {
                Record::Done(operation) => {
                    last = operation.range;
                    order.perform(operation, stack);
                }
                Record::Freed => order.forget(last),
                _ => {}
            }
        }
        order
    }

    fn perform(&mut self, operation: &Operation, stack: Vec<stacks::Frame>) {
        match change(operation) {
            _ if operation.kind.access() == Some(Rw::Write) => self.forget(operation.range),
            Some((address, Change::Take { is_shared, waits })) => {
                self.made += 1;
                let hold = Hold { mutex: *self.live.entry(address).or_insert(self.made), is_shared, site: operation.site, stack };
                if waits == Waits::Forever {
                    self.wait_for(operation.thread, &hold);
                }
                self.held.entry(operation.thread).or_default().push(hold);
            }
            Some((address, Change::Release)) => self.release(operation.thread, address),
            None => {}
        }
    }

    fn wait_for(&mut self, thread: ThreadId, hold: &Hold) {
        // A thread does not wait for a recursive mutex that it holds.
        let Some(held) = self.held.get(&thread).filter(|held| held.iter().all(|own| own.mutex != hold.mutex)) else { return };
        let gates: BTreeSet<Mutex> = held.iter().filter(|own| !own.is_shared).map(|own| own.mutex).collect();
        for outer in held {
            if let Some(edge) = self.graph.edge_weight_mut(outer.mutex, hold.mutex) {
                edge.gates.retain(|gate| gates.contains(gate));
            } else {
                let edge = Edge { thread, holds: [outer.clone(), hold.clone()], gates: gates.clone(), made: self.made };
                self.graph.add_edge(outer.mutex, hold.mutex, edge);
            }
        }
    }

    fn release(&mut self, thread: ThreadId, address: u64) {
        let (held, mutex) = (self.held.entry(thread).or_default(), self.live.get(&address));
        held.iter().rposition(|hold| Some(&hold.mutex) == mutex).map(|at| held.remove(at));
    }

    fn forget(&mut self, range: Option<Range>) {
        let Some(Range { address, length }) = range else { return };
        for (_, mutex) in self.live.extract_if(address..address.saturating_add(length.into()), |_, _| true) {
            self.ended.insert(mutex, self.made);
            self.held.values_mut().for_each(|held| held.retain(|hold| hold.mutex != mutex));
        }
    }

    /// The shortest cycle through each edge.
    fn cycles(&self) -> Vec<Vec<&Edge>> {
        let components = tarjan_scc(&self.graph).into_iter().enumerate();
        let component: BTreeMap<Mutex, usize> = components.flat_map(|(n, mutexes)| mutexes.into_iter().map(move |own| (own, n))).collect();
        let mut covered = BTreeSet::new();
        let cycle = |(outer, inner, _): (Mutex, Mutex, &Edge)| {
            if component[&outer] != component[&inner] || covered.contains(&(outer, inner)) {
                return None;
            }
            let (_, back) = astar(&self.graph, inner, |mutex| mutex == outer, |_| 1, |_| 0)?;
            let pairs: Vec<(Mutex, Mutex)> = [outer].iter().chain(&back).copied().zip(back.iter().copied()).collect();
            let edges: Vec<&Edge> = pairs.iter().map(|&pair| &self.graph[pair]).collect();
            let is_gated = edges[0].gates.iter().any(|gate| edges.iter().all(|edge| edge.gates.contains(gate)));
            let closed = edges.iter().map(|edge| edge.made).max()?;
            let counts = !is_gated && back.iter().all(|mutex| self.ended.get(mutex).is_none_or(|&end| end >= closed));
            covered.extend(pairs.into_iter().filter(|_| counts));
            counts.then_some(edges)
        };
        self.graph.all_edges().filter_map(cycle).collect()
    }
}
