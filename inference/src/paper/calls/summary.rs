//! Phase 2: what a call may do, transitively, over the strongly connected components of the call graph.
//!
//! An indirect call may reach what points-to analysis found (`indirect`), else every function of the type that it names whose address is
//! taken. Not handled: calls back into the program by libraries that `points_to` knows nothing of; they are taken to do nothing.

use std::collections::VecDeque;

use model::ids::{FunctionId, NodeId, VariableId};
use model::pair::Rw;
use model::program::{NodeKind, Program};

use super::reach::{Reach, SLOTS};
use crate::base::sets::Set;
use crate::calls::{Calls, waits};
use crate::paper::calls::access::{Accesses, NodeAccess};

/// Why each function may wait for another thread or a peer and then return, if it may. Indexed by `FunctionId`, as `returning` is (`ends`).
#[must_use]
pub(crate) fn blocking(program: &Program, calls: &Calls, returning: &[Set<NodeId>]) -> Vec<Option<String>> {
    let mut all = vec![None; program.functions.len()];
    let mut callers: Vec<Vec<FunctionId>> = vec![Vec::new(); all.len()];
    let mut work = VecDeque::new();
    for (f, function) in program.functions.iter().enumerate() {
        let id = FunctionId::new(f);
        // What waits elsewhere, or calls what waits, does not come back.
        for node in returning[f].iter() {
            calls.callees_at(id, node).iter().for_each(|callee| callers[callee.index()].push(id));
            if let (NodeKind::Call(call), None) = (&function.node(node).kind, &all[f]) {
                all[f] = waits(call).map(|what| format!("{what} in {}", function.name));
            }
        }
        work.extend(all[f].as_ref().map(|_| id));
    }
    while let Some(function) = work.pop_front() {
        let why = all[function.index()].clone();
        for caller in &callers[function.index()] {
            if all[caller.index()].is_none() {
                all[caller.index()].clone_from(&why);
                work.push_back(*caller);
            }
        }
    }
    all
}

/// How memory is touched.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Touch {
    /// It is read, updates included.
    Reads,
    /// It is written, updates included.
    Writes,
}

impl Touch {
    /// Whether an access is such. To give an object back is neither: nobody finds another value in it.
    #[must_use]
    pub(crate) fn is(self, access: &NodeAccess) -> bool {
        self.includes(access.rw) && !access.ends
    }

    pub(crate) fn includes(self, rw: Rw) -> bool {
        if self == Self::Reads { rw != Rw::Write } else { rw.writes() }
    }
}

/// Which functions may read, or write, some variables, themselves or through calls; asked in the order of variables, it is computed piece by
/// piece (`reach`).
#[derive(Clone, Debug)]
pub(crate) struct Touching<'a> {
    how: Touch,
    calls: &'a Calls,
    /// The variables, sorted.
    about: Vec<VariableId>,
    /// Places in `about` with the functions that do so themselves, sorted.
    direct: Vec<(usize, FunctionId)>,
    piece: Option<(usize, Reach<'a>)>,
}

impl<'a> Touching<'a> {
    /// Collects who does so itself to one of the variables `about`.
    #[must_use]
    pub(crate) fn of(calls: &'a Calls, accesses: &Accesses, how: Touch, about: &Set<VariableId>) -> Self {
        let about: Vec<VariableId> = about.iter().collect();
        let mut direct = Vec::new();
        for function in calls.functions() {
            let touched = accesses.of_function(function).filter(|(_, access)| how.is(access));
            direct.extend(touched.filter_map(|(_, access)| Some((about.binary_search(&access.variable).ok()?, function))));
        }
        direct.sort_unstable();
        direct.dedup();
        Self { how, calls, about, direct, piece: None }
    }

    /// Which way of touching.
    #[must_use]
    pub(crate) fn how(&self) -> Touch {
        self.how
    }

    /// Whether a call of any of `callees` may touch `variable`, one of those that were asked about, so.
    pub(crate) fn any_may(&mut self, callees: &[FunctionId], variable: VariableId) -> bool {
        if callees.is_empty() {
            return false;
        }
        let Ok(index) = self.about.binary_search(&variable) else {
            debug_assert!(false, "{variable} was not asked about");
            return true;
        };
        let piece = index / SLOTS;
        let reach = match self.piece.take() {
            Some((known, reach)) if known == piece => reach,
            _ => self.reach(piece),
        };
        let may = callees.iter().any(|&callee| reach.has(callee, index));
        self.piece = Some((piece, reach));
        may
    }

    fn reach(&self, piece: usize) -> Reach<'a> {
        let mut reach = Reach::new(self.calls);
        let before = |end: usize| self.direct.partition_point(|&(index, _)| index < end);
        for &(index, function) in &self.direct[before(piece * SLOTS)..before((piece + 1) * SLOTS)] {
            reach.add(function, index);
        }
        reach.close();
        reach
    }
}
