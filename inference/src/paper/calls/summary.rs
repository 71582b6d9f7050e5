//! Phase 2: what a call may do, transitively, over the strongly connected components of the call graph.
//!
//! An indirect call may reach what points-to analysis found (`indirect`), else every function of the type that it names whose address is
//! taken. Not handled: calls back into the program by libraries that `points_to` knows nothing of; they are taken to do nothing.

use std::collections::{BTreeMap, VecDeque};

use model::ids::{FunctionId, NodeId, VariableId};
use model::pair::Rw;
use model::program::Program;

use crate::base::sets::Set;
use crate::calls::{Above, Calls, waits};
use crate::paper::calls::access::{Accesses, NodeAccess};

/// Why each function may wait for another thread or a peer and then return, if it may. Indexed by `FunctionId`, as `returning` is (`ends`).
pub(crate) fn blocking(program: &Program, calls: &Calls, returning: &[Set<NodeId>]) -> Vec<Option<String>> {
    // What waits elsewhere, or calls what waits, does not come back.
    let own = |f: FunctionId| program.function(f).calls().filter(move |(node, _)| returning[f.index()].contains(*node));
    let why = |f| own(f).find_map(|(_, call)| waits(call)).map(|what| format!("{what} in {}", program.function(f).name));
    let (mut all, mut callers) = (Vec::from_iter(calls.functions().map(why)), vec![Vec::new(); returning.len()]);
    for f in calls.functions() {
        own(f).flat_map(|(node, _)| calls.callees_at(f, node)).for_each(|callee| callers[callee.index()].push(f.index()));
    }
    let mut work = VecDeque::from_iter((0..all.len()).filter(|&f| all[f].is_some()));
    while let Some(callee) = work.pop_front() {
        for &caller in &callers[callee] {
            if all[caller].is_none() {
                all[caller] = all[callee].clone();
                work.push_back(caller);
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
    pub(crate) fn is(self, access: &NodeAccess) -> bool {
        self.includes(access.rw) && !access.ends
    }

    pub(crate) fn includes(self, rw: Rw) -> bool {
        if self == Self::Reads { rw != Rw::Write } else { rw.writes() }
    }
}

/// Which functions may read, or write, some variables, themselves or through calls. It is best asked in the order of variables.
pub(crate) struct Touching<'a> {
    pub(crate) how: Touch,
    calls: &'a Calls,
    /// The functions that do so themselves.
    direct: BTreeMap<VariableId, Vec<FunctionId>>,
    last: Option<(VariableId, Above<'a>)>,
}

impl<'a> Touching<'a> {
    pub(crate) fn of(calls: &'a Calls, accesses: &Accesses, how: Touch) -> Self {
        let mut direct = BTreeMap::<_, Vec<_>>::new();
        for function in calls.functions() {
            let touched = accesses.of_function(function).filter(|(_, access)| how.is(access));
            touched.for_each(|(_, access)| direct.entry(access.variable).or_default().push(function));
        }
        Self { how, calls, direct, last: None }
    }

    /// Whether a call of any of `callees` may touch `variable` so.
    pub(crate) fn any_may(&mut self, callees: &[FunctionId], variable: VariableId) -> bool {
        self.last.take_if(|last| last.0 != variable);
        let above = || (variable, self.calls.may_reach(self.direct.get(&variable).into_iter().flatten().copied()));
        !callees.is_empty() && self.last.get_or_insert_with(above).1.any(callees)
    }
}
