//! The cost model: the time that a lock adds to one run, from how often it is taken and how long it is held.
//! It limits precautions, and never decides what is a repair.
//!
//! The prices are above those of `atomfix-bench locks`. That is what sampling shows in memcached and redis, where holds nest,
//! the lock's memory is not in the cache, and a call in the middle of the code prevents optimizations.

use model::plan::Key;

use crate::observed::execution::{Behavior, Execution};

/// An acquisition and release of a lock whose cache line is at hand.
const UNCONTENDED_NS: f64 = 30.0;
/// The transfer of the lock's cache line from another core.
const TRANSFER_NS: f64 = 180.0;
/// An acquisition and release of a lock that another thread had last.
pub(crate) const CONTENDED_NS: f64 = UNCONTENDED_NS + TRANSFER_NS;
/// What an atomic instruction adds to a plain one.
const ATOMIC_NS: f64 = 5.0;
/// Opening and closing a scope.
const SCOPE_NS: f64 = 25.0;
/// Locking an address in a scope.
const KEYED_NS: f64 = 25.0;
/// A scope with the reservation of a mutex.
const RESERVATION_NS: f64 = 60.0;
/// What the runtime adds to a critical section of the program's own: always, and within a reservation's scope.
pub(crate) const INTERPOSED_NS: f64 = 10.0;
const TRACKED_NS: f64 = 60.0;
/// Threads run the same phases at the same time, so acquisitions lie this much closer than if they were spread evenly.
const BURSTS: f64 = 4.0;

/// What one node does with one lock in a run.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Usage {
    /// Whether it needs the lock: it is an access or begins a region.
    pub(crate) acquires: bool,
    pub(crate) accesses: bool,
    pub(crate) writes: bool,
    pub(crate) exclusive: bool,
    /// Executions under the lock, and those that find it held by their own frame.
    pub(crate) held: f64,
    pub(crate) inherited: f64,
    /// The length of the longest region that it lies in.
    pub(crate) length: f64,
}

/// Sums over the nodes of a lock. Arrays are indexed by whether the mode is exclusive.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Load {
    acquisitions: [f64; 2],
    held_ns: [f64; 2],
    /// Hold time weighted by the length of the hold.
    weighted: [f64; 2],
    accesses: f64,
    migrations: f64,
    /// Critical sections of the program within the regions.
    sections: f64,
}

impl Usage {
    pub(crate) fn join(self, other: Self) -> Self {
        Self {
            acquires: self.acquires | other.acquires,
            accesses: self.accesses | other.accesses,
            writes: self.writes | other.writes,
            exclusive: self.exclusive | other.exclusive,
            held: self.held.max(other.held),
            inherited: self.inherited.max(other.inherited),
            length: self.length.max(other.length),
        }
    }
}

impl Load {
    pub(crate) fn of(usage: Usage, node: &Behavior) -> Self {
        let (mut load, mode) = (Self::default(), usize::from(usage.exclusive));
        load.acquisitions[mode] = if usage.acquires { (node.count - usage.inherited).max(0.0) } else { 0.0 };
        load.held_ns[mode] = usage.held * node.time;
        load.weighted[mode] = load.held_ns[mode] * usage.length;
        load.sections = usage.held * node.sections;
        if usage.accesses {
            (load.accesses, load.migrations) = (node.count, node.count * node.migrates);
        }
        load
    }

    pub(crate) fn acquisitions(&self) -> f64 {
        (self.acquisitions[0] + self.acquisitions[1]).max(0.0)
    }

    /// Nanoseconds that the lock adds to a run.
    pub(crate) fn cost(&self, execution: &Execution, key: Key) -> f64 {
        let (all, exclusive) = (self.acquisitions(), self.acquisitions[1]);
        let waiting = self.waiting(execution);
        let cost = match key {
            Key::Type => all * UNCONTENDED_NS + (0.5 * all).min(2.0 * exclusive) * TRANSFER_NS + waiting,
            Key::Object => {
                let same_object = (2.0 * self.migrations / all.max(1.0)).min(1.0);
                all * SCOPE_NS + self.accesses * KEYED_NS + self.migrations * TRANSFER_NS + same_object * waiting
            }
            // Every user of the mutex waits, not only the other regions.
            Key::Mutex => {
                let contended = (2.0 * self.migrations / self.accesses.max(1.0)).clamp(0.1, 1.0);
                let own = all * RESERVATION_NS + self.accesses * KEYED_NS + self.sections * TRACKED_NS;
                own + self.migrations * TRANSFER_NS + waiting.max(contended * self.held_ns[1])
            }
        };
        cost.max(0.0)
    }

    /// Those that it adds as atomic instructions. The cache line of the data moves anyway.
    pub(crate) fn cost_as_atomic(&self) -> f64 {
        self.acquisitions[1].max(0.0) * ATOMIC_NS
    }

    /// Another thread waits for a hold if it wants the lock, in a conflicting mode, while the hold lasts. Time in which the program
    /// is idle does not spread the acquisitions.
    fn waiting(&self, execution: &Execution) -> f64 {
        let busy = execution.wall_ns.min(execution.cpu_ns).max(1.0);
        let others = (execution.cpu_ns / busy - 1.0).max(1.0);
        let rivals = [self.acquisitions[1], self.acquisitions()];
        (0..2).map(|mode| (BURSTS * self.weighted[mode] * rivals[mode] / busy).min(others * self.held_ns[mode])).sum()
    }

    pub(super) fn add_times(&mut self, other: &Self, factor: f64) {
        for mode in 0..2 {
            self.acquisitions[mode] += factor * other.acquisitions[mode];
            self.held_ns[mode] += factor * other.held_ns[mode];
            self.weighted[mode] += factor * other.weighted[mode];
        }
        self.sections += factor * other.sections;
        self.accesses += factor * other.accesses;
        self.migrations += factor * other.migrations;
    }
}
