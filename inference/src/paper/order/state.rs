//! What each function holds and acquires, updated as placements change.

use std::collections::{BTreeMap, BTreeSet};

use model::ids::{FunctionId, VariableId};
use model::pair::Mode;
use predictor::ordered::Gather;

use super::graph::OrderFacts;
use super::local::{Local, Takes};
use crate::paper::calls::program_lock::{LockStep, ProgramLockId};
use crate::paper::placement::Placements;

/// What every function holds and takes, kept up to date while placements change.
#[derive(Clone, Debug)]
pub(crate) struct Order<'a> {
    pub(crate) facts: &'a OrderFacts<'a>,
    /// By `FunctionId`.
    pub(super) locals: Vec<Takes>,
    /// The functions that wait for each of the program's locks, and how.
    pub(super) takers: BTreeMap<ProgramLockId, Vec<(FunctionId, Mode)>>,
}

impl<'a> Order<'a> {
    /// Looks at all functions.
    pub(crate) fn of(facts: &'a OrderFacts<'a>, placements: &Placements) -> Self {
        let mut takers: BTreeMap<ProgramLockId, Vec<(FunctionId, Mode)>> = BTreeMap::new();
        for (f, steps) in facts.locks.steps.iter().enumerate() {
            for step in steps.values().flatten() {
                if let LockStep::Take(lock, mode) = *step {
                    takers.entry(lock).or_default().push((FunctionId::new(f), mode));
                }
            }
        }
        let mut order = Self { facts, locals: vec![Takes::default(); facts.program.functions.len()], takers };
        order.look_at(placements, &(0..facts.program.functions.len()).map(FunctionId::new).gather());
        order
    }

    /// Looks at functions again, since their placements have changed.
    pub(crate) fn look_at(&mut self, placements: &Placements, functions: &BTreeSet<FunctionId>) {
        let mut injected: BTreeMap<FunctionId, BTreeMap<VariableId, _>> = BTreeMap::new();
        for (&(variable, function), placement) in placements.spots.iter().filter(|((_, function), _)| functions.contains(function)) {
            injected.entry(function).or_default().insert(variable, placement);
        }
        let none = BTreeMap::new();
        for &function in functions {
            let local = Local { facts: self.facts, function, injected: injected.get(&function).unwrap_or(&none) };
            self.locals[function.index()] = local.takes();
        }
    }
}
