//! Which memory pointers may point into, over all modules of the program: a unification-based points-to analysis (Steensgaard 1996),
//! sensitive to fields, through function pointers, callbacks and the entry functions of threads.
//!
//! Every value points to one *cell*, an offset in a class of memory. Two values that may point to the same memory share a cell. So the
//! analysis over-approximates aliasing, is flow- and context-insensitive, and takes nearly linear time. A property test compares it with a
//! small interpreter of pointer programs (`tests/points_to.rs`).
//!
//! Not handled: pointers in variadic arguments and inline assembly; pointers that libraries store and return later, beyond what
//! `model::external` describes; pointer arithmetic from one field of a record into the next.

mod classes;
mod solve;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::ids::{FunctionId, PointerId, SiteKey};
use model::program::{Place, Program};
use predictor::ordered::{Arrange, Gather};

use classes::{Cell, ObjectId};
use solve::{Kind, solve};

/// The result of the analysis.
#[derive(Clone, Debug, Default)]
pub struct PointsTo {
    /// Classes of places that may be the same memory, at one offset of one class of objects; in order of their least place.
    classes: Vec<Class>,
    of_place: BTreeMap<Place, BTreeSet<usize>>,
    /// The functions in each class of memory that is called. Many calls share one.
    targets: BTreeMap<Targets, BTreeSet<String>>,
    /// Those that unknown code was handed, and may have put into any of these classes.
    leaked: BTreeSet<String>,
    callees: BTreeMap<SiteKey, Targets>,
    called_back: BTreeMap<SiteKey, Vec<Targets>>,
}

/// The functions that some calls through a pointer may reach.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Targets(u32);

/// Places that may be the same memory.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Class {
    /// Every place that is reached through a pointer into it.
    pub places: BTreeSet<Place>,
    /// Whether the analysis had to take all fields of the memory as one.
    pub whole: bool,
    /// Globals that the memory may be part of.
    pub globals: Arc<BTreeSet<String>>,
    /// Which class of objects it is in, by a number that means nothing else.
    pub object: u32,
    /// Where in these objects it lies, in bytes from a point that they have in common.
    pub offset: i64,
}

/// A class before it has a number: a cell in its one form.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Address(u32, i64);

impl PointsTo {
    /// Analyzes a program.
    #[must_use]
    pub fn of(program: &Program) -> Self {
        let mut solver = solve(program);
        let mut found: BTreeMap<(ObjectId, i64), BTreeSet<&Place>> = BTreeMap::new();
        for (f, function) in program.functions.iter().enumerate() {
            for (place, pointer) in &function.pointers.behind {
                let cell = solver.value(f, *pointer);
                let Cell { object, offset } = solver.classes.find(cell);
                found.entry((object, offset)).or_default().insert(place);
            }
        }
        let (mut classes, mut globals) = (Vec::<Class>::new(), BTreeMap::new());
        for ((object, offset), places) in found {
            let cell = Cell { object, offset };
            let globals = Arc::clone(globals.entry(object).or_insert_with(|| Arc::new(solver.names_in(cell, Kind::Global))));
            let whole = solver.classes.is_whole(cell);
            classes.push(Class { places: places.into_iter().cloned().gather(), whole, globals, object: object.0, offset });
        }
        classes.arrange_by(Ord::cmp);
        let mut of_place: BTreeMap<Place, BTreeSet<usize>> = BTreeMap::new();
        for (index, class) in classes.iter().enumerate() {
            for place in &class.places {
                of_place.entry(place.clone()).or_default().insert(index);
            }
        }
        let (leaked, mut targets) = (solver.leaked(), BTreeMap::<_, BTreeSet<_>>::new());
        let (through, back) = (core::mem::take(&mut solver.through), core::mem::take(&mut solver.back));
        let mut named = |(site, cell): (SiteKey, Cell)| {
            let id = Targets(solver.classes.find(cell).object.0);
            (!targets.entry(id).or_insert_with(|| solver.names_in(cell, Kind::Function)).is_empty()).then_some((site, id))
        };
        let (callees, mut called_back) = (through.into_iter().filter_map(&mut named).gather(), BTreeMap::<_, Vec<_>>::new());
        back.into_iter().filter_map(named).for_each(|(site, id)| called_back.entry(site).or_default().push(id));
        Self { classes, of_place, targets, leaked, callees, called_back }
    }

    /// All classes that some access reaches through a pointer, in order.
    #[must_use]
    pub fn classes(&self) -> &[Class] {
        &self.classes
    }

    /// The classes that a place may be in: one for a bare pointer, several for a field of a type.
    pub fn of_place(&self, place: &Place) -> impl Iterator<Item = &Class> {
        self.of_place.get(place).into_iter().flatten().map(|&index| &self.classes[index])
    }

    /// What a call through a pointer may reach; `None` if the analysis does not know where the pointer comes from.
    #[must_use]
    pub fn callees(&self, site: SiteKey) -> Option<Targets> {
        self.callees.get(&site).copied()
    }

    /// Whether a function of the program is among them, by the name that calls use.
    #[must_use]
    pub fn has(&self, targets: Targets, function: &str) -> bool {
        self.targets[&targets].contains(function) || self.leaked.contains(function)
    }

    /// What the library function called here may call before it returns.
    pub(crate) fn called_back(&self, site: SiteKey) -> &[Targets] {
        self.called_back.get(&site).map_or(&[], Vec::as_slice)
    }
}

/// Where each of some values points to, for tests of the analysis: equal addresses are one class.
#[must_use]
pub fn addresses(program: &Program, values: &[(FunctionId, PointerId)]) -> Vec<Address> {
    let mut solver = solve(program);
    let cells: Vec<Cell> = values.iter().map(|&(function, pointer)| solver.value(function.index(), pointer)).collect();
    cells.into_iter().map(|cell| solver.classes.find(cell)).map(|cell| Address(cell.object.0, cell.offset)).collect()
}
