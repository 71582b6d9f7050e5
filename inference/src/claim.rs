//! What every source asks of a lock. A claim chooses neither the class nor the mechanism.

use std::collections::{BTreeMap, BTreeSet};

use model::address::Address;
use model::evidence::Evidence;
use model::ids::{FunctionId, VariableId};
use model::plan::Using;

use crate::held::classes::MutexId;
use crate::observed::code::{Point, Site};
use crate::regions::refusal::Refusal;
use crate::regions::region::Region;

/// Some regions must exclude the other users of their data.
pub(crate) struct Claim<'a> {
    pub(crate) parts: Vec<Part>,
    pub(crate) data: Data,
    pub(crate) guard: Option<Guard<'a>>,
    pub(crate) evidence: Evidence,
}

/// Regions that hold the lock in the same way.
#[derive(Clone, Default)]
pub(crate) struct Part {
    pub(crate) regions: Vec<Region>,
    /// Those of them that are to become pairs of the plan.
    pub(crate) listed: Vec<Region>,
    /// Further ones that take the lock before a mutex of the program.
    pub(crate) hoists: Vec<Region>,
    pub(crate) is_exclusive: bool,
    /// What takes the lock by itself, also outside of the regions.
    pub(crate) accesses: Vec<Site>,
    pub(crate) entry: Entry,
}

/// How a part could have the program's own mutex in place of an injected lock.
#[derive(Clone, Default)]
pub(crate) enum Entry {
    #[default]
    Impossible,
    /// It lies in one critical section.
    Holds,
    /// It begins in one, and would keep the mutex that is held at these nodes.
    Keeps(BTreeSet<Point>),
    Takes(Taking),
}

/// Where a part that begins without the mutex may take it.
#[derive(Clone, Default)]
pub(crate) struct Taking {
    /// In each of these lists, some node must be able to name the mutex.
    pub(crate) nodes: Vec<Vec<Point>>,
    /// Or else a call on each of these stacks. The innermost comes first, and each says whether a hold may span it.
    pub(crate) stacks: Vec<Vec<(Point, bool)>>,
    /// Whether the part is rather left unprotected than given an injected lock.
    pub(crate) is_optional: bool,
}

/// What a lock protects.
#[derive(Clone, Debug, Default)]
pub(crate) struct Data {
    pub(crate) variables: BTreeMap<VariableId, Rivals>,
    /// Its name, if that is not those of the variables.
    pub(crate) title: Option<String>,
    /// The static scratch variables, if it is nothing else.
    pub(crate) scratch: Option<BTreeSet<String>>,
    /// Whether most holds only check it, and every hold that writes is exclusive.
    pub(crate) is_seldom_written: bool,
    /// Where it lies, if that is in one of many objects or slots.
    pub(crate) object: Option<Object>,
    /// The nodes that use it, with the lock or without, if they are all known.
    pub(crate) uses: Option<BTreeSet<(Point, Using)>>,
}

/// An object, or a slot of an array, that can have a lock of its own.
#[derive(Clone, Debug)]
pub(crate) struct Object {
    pub(crate) address: Address,
    /// The functions that may use several of them, so that each access takes the lock of its own.
    pub(crate) users_of_several: BTreeSet<FunctionId>,
    /// The accesses in callees that take the lock for a part which cannot name the object. `None` if all objects rather share one lock then.
    pub(crate) inner: Option<BTreeSet<Point>>,
}

/// Which accesses of a variable take its lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rivals {
    Writers,
    All,
}

/// The mutex that the program has for the data.
pub(crate) struct Guard<'a> {
    pub(crate) class: Option<MutexId>,
    /// The addresses by which it may be taken, the best first.
    pub(crate) routes: Vec<Address>,
    /// Whether the evidence is only enough to take it. An injected lock then stands in only where the mutex is in reach, and not proven alive.
    pub(crate) is_doubtful: bool,
    /// Finds its critical sections, which an injected lock must exclude too. Or else why no such lock is made.
    pub(crate) sections: Box<dyn Fn() -> Result<Part, Refusal> + Send + Sync + 'a>,
}
