//! The uses of one datum: a global or a field, or what that points to.

use std::collections::BTreeSet;

use model::ids::FunctionId;
use model::program::Place;
use predictor::ordered::set_of;

use super::effects::Reach;
use crate::held::classes::MutexId;
use crate::held::holds::Holds;
use crate::held::paths::record_of;
use crate::observed::code::{Point, Site};

/// One row of the table.
pub(crate) struct Uses<'a> {
    pub(crate) place: &'a Place,
    pub(crate) reach: Reach<'a>,
    /// invariant: sorted by site, each once.
    pub(super) all: Vec<Use<'a>>,
    /// Whether objects of its record are members of several kinds.
    pub(crate) is_generic: bool,
    /// The mutexes that some use holds, having reached them from the object that has the field, as with `queue->pool->mutex`,
    /// or else the global ones that some function locks only to update it.
    pub(crate) attached: BTreeSet<MutexId>,
}

/// One read or write, by a node or by the callee that it gives the datum to.
pub(super) struct Use<'a> {
    pub(super) site: Site,
    /// Whether it writes what its function has read before, which initialization does not.
    pub(super) is_update: bool,
    /// What its own function holds there.
    pub(super) held: &'a [MutexId],
    pub(super) phase: Phase,
}

/// Who can have the datum at a use.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Phase {
    /// Its function builds or destroys the object, and holds no lock.
    SetUp,
    /// No run saw it conflict with another thread, except with a deallocation.
    Private,
    /// A run did.
    Shared,
}

impl<'a> Uses<'a> {
    /// The record, if there is one of it in each of many objects.
    pub(crate) fn record(&self) -> Option<&'a str> {
        record_of(self.place)
    }

    /// The uses that other threads may meet. All other queries leave set-up out too.
    pub(crate) fn sites(&self) -> impl Iterator<Item = Site> {
        self.after_set_up().map(|one| one.site)
    }

    pub(crate) fn points(&self) -> impl Iterator<Item = Point> {
        self.sites().map(|site| site.point)
    }

    pub(crate) fn writes(&self) -> impl Iterator<Item = Point> {
        self.sites().filter(|site| site.effect.writes()).map(|site| site.point)
    }

    pub(crate) fn updates(&self) -> impl Iterator<Item = Point> {
        self.after_set_up().filter(|one| one.is_update).map(|one| one.site.point)
    }

    /// The nodes that use it, or go on with what their function has read from it, as a walk over a list does.
    pub(crate) fn dependents(&self, holds: &Holds<'_>) -> Vec<Point> {
        let own = |function: FunctionId| holds.paths[function.index()].dependents(self.place).into_iter().map(move |node| (function, node));
        set_of(self.points().map(|point| point.0)).into_iter().flat_map(own).filter(|&point| holds.steps(point).is_empty()).collect()
    }

    /// Whether the runs shared it between threads.
    pub(crate) fn is_shared(&self) -> bool {
        self.all.iter().any(|one| one.phase == Phase::Shared)
    }

    /// Whether a function uses it itself while it holds a mutex.
    pub(crate) fn is_used_under(&self, mutex: MutexId) -> bool {
        self.all.iter().any(|one| one.held.contains(&mutex))
    }

    fn after_set_up(&self) -> impl Iterator<Item = &Use<'a>> {
        self.all.iter().filter(|one| one.phase != Phase::SetUp)
    }
}
