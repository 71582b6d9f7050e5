//! Treats a deallocation as a store to every field of the object: `free` belongs to all their variables, and takes their locks.
//!
//! A call that ran on a shared block gets the variables observed in that block. One that never ran gets all that points-to analysis finds
//! in the object. Neither merges variables.
//!
//! A deallocation is weaker evidence than a store. Most objects are made unreachable first, under synchronization that the `free` itself
//! does not need. So unless a run saw it conflict with another thread's access (`Evidence::met`), it neither makes a variable contended nor
//! counts against the program's own locks. It only takes locks that exist for other reasons.
//!
//! Not handled: blocks whose points-to class both has indistinguishable fields and spans more than `MOST_JOINED` places.

use std::collections::{BTreeMap, BTreeSet};

use model::program::{Function, Place, Program};
use predictor::ordered::Gather;

use crate::pointers::points_to::{Class, PointsTo};

/// The places of what a program gives back.
#[derive(Clone, Debug, Default)]
pub(crate) struct Blocks {
    places: BTreeSet<Place>,
    /// The places that runs saw in the same memory.
    seen_with: BTreeMap<Place, BTreeSet<Place>>,
}

impl Blocks {
    /// Those of all calls of a program that give blocks back.
    pub(crate) fn of(program: &Program) -> Self {
        let calls = program.functions.iter().flat_map(Function::calls).map(|(_, call)| call);
        let accesses = calls.filter(|call| call.gives_back()).flat_map(|call| &call.accesses);
        Self { places: accesses.map(|access| access.place.clone()).gather(), seen_with: BTreeMap::new() }
    }

    /// Whether a place is that of a block.
    pub(crate) fn has(&self, place: &Place) -> bool {
        self.places.contains(place)
    }

    /// Takes note that a run saw two places in one memory, if one of them is a block's.
    pub(crate) fn note(&mut self, x: &Place, y: &Place) -> bool {
        for (block, other) in [(x, y), (y, x)] {
            if self.has(block) && !self.has(other) {
                self.seen_with.entry(block.clone()).or_default().insert(other.clone());
            }
        }
        self.has(x) || self.has(y)
    }

    /// The places whose variables each block belongs to. `stands_for` says what a bare pointer joined, `ran` whether a place ran, and
    /// `shared` which of a class ran on shared memory.
    pub(crate) fn joined(
        &self,
        points_to: &PointsTo,
        stands_for: impl Fn(&Place) -> BTreeSet<Place>,
        ran: impl Fn(&Place) -> bool,
        shared: impl Fn(&Class) -> BTreeSet<Place>,
    ) -> BTreeMap<Place, BTreeSet<Place>> {
        let shared = |class: &Class| ((class.object, class.offset), shared(class));
        let shared = Vec::from_iter(points_to.classes().iter().map(shared).filter(|own| !own.1.is_empty()).gather::<BTreeSet<_>>());
        let behind = |class: &Class| {
            let rest = &shared[shared.partition_point(|own| own.0 < (class.object, class.offset))..];
            let within = || rest.iter().take_while(|own| own.0.0 == class.object).flat_map(|own| &own.1);
            let mut found = BTreeSet::new();
            within().all(|place| (found.insert(place), !class.whole || found.len() <= MOST_JOINED).1).then_some(found)
        };
        let mut joined = BTreeMap::new();
        for block in &self.places {
            let mut targets: BTreeSet<Place> = match self.seen_with.get(block) {
                Some(seen) => seen.iter().flat_map(&stands_for).gather(),
                None if ran(block) => continue,
                None => points_to.of_place(block).filter_map(behind).flatten().cloned().gather(),
            };
            // Nobody gives a global back: its address came there by another way through the same code.
            targets.retain(|place| !self.has(place) && !matches!(place, Place::Global { .. } | Place::GlobalElement { .. }));
            if !targets.is_empty() {
                joined.insert(block.clone(), targets);
            }
        }
        joined
    }
}

/// More variables than this are joined by no place on the word of the static analysis.
pub(crate) const MOST_JOINED: usize = 4;
