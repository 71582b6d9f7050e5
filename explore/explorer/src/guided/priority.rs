//! Which threads an ordered search tries first at a scheduling point (Luo, *Testing, Runtime Verification, and Analysis of Concurrent
//! Programs*, 2015: the ReEx strategies and change-aware preemption prioritization).

use model::ids::ThreadId;

use crate::base::marks::Locate;
use crate::base::threads::ThreadSet;
use crate::interface::strategy::Point;

/// How an ordered search ranks schedules.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Priority {
    /// Which threads are tried in the current iteration. The others are postponed to the next.
    pub keep: Keep,
    /// The order within an iteration.
    pub order: Order,
    /// Which iterations are explored.
    pub reach: Reach,
}

/// The prioritization mode. It applies where a preemption is possible.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Keep {
    /// Every enabled thread.
    Basic,
    /// Every enabled thread if one is impacted; otherwise the current one.
    Some,
    /// Every enabled thread if all are impacted; otherwise one that is not, to drive it towards the change.
    All,
}

/// The order of schedules within an iteration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Order {
    /// Stay with the current thread; fewest preemptions first.
    Preemptions,
    /// Switch threads at every step; fewest departures from that first.
    Breadth,
}

/// How far an ordered search goes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reach {
    /// Every schedule.
    Everything,
    /// Postponed schedules are left to another search.
    FirstIteration,
}

impl Keep {
    /// The threads that are not postponed.
    pub(super) fn threads(self, point: &Point<'_>, code: &dyn Locate) -> ThreadSet {
        let Some(current) = point.preemptible() else { return *point.enabled };
        let is_impacted = |thread| point.event(thread).is_some_and(|event| code.marks(thread, event).impacted);
        let only = match self {
            Self::Basic => None,
            Self::Some => (!point.enabled.iter().any(is_impacted)).then_some(current),
            // A thread that yields or times out may do so for ever, so it is not driven.
            Self::All => [current].into_iter().chain(point.enabled.iter()).find(|&thread| point.is_eager(thread) && !is_impacted(thread)),
        };
        only.map_or(*point.enabled, ThreadSet::one)
    }
}

impl Order {
    /// The thread to try first: one of `kept`, or else the default one.
    pub(super) fn first(self, point: &Point<'_>, kept: &ThreadSet) -> Option<ThreadId> {
        let default = point.default_thread()?;
        let preferred = match self {
            Self::Preemptions => kept.first().filter(|_| !kept.contains(default)),
            Self::Breadth => {
                kept.iter().filter(|&thread| Some(thread) > point.current).chain(kept.iter()).find(|&thread| point.is_eager(thread))
            }
        };
        Some(preferred.unwrap_or(default))
    }
}
