//! Finds the variables on which another thread had an *opportunity* to interleave a pair.
//!
//! That a pair was never interleaved is evidence only if it could have been. There is no opportunity if the program's synchronization
//! orders all accesses, as in an ownership transfer, or if the memory is written only before it is published. A write that never ran may
//! come at any time, so it always counts (Weeratunge et al., Fig. 1), unless it precedes all threads (`early`). Locks do not count as
//! ordering accesses, so atomicity across two critical sections stays visible. A deallocation counts only if a run saw it conflict with a
//! concurrent access (`blocks`).
//!
//! Not handled: ordering by atomics; writes by code that was not captured.

use model::ids::{FunctionId, SiteKey, VariableId};
use model::profile::Evidence;
use model::program::Program;

use crate::base::sets::Set;
use crate::paper::calls::access::Accesses;
use crate::paper::calls::early::Early;
use crate::paper::calls::summary::Touch;
use crate::variables::variable::Variables;

/// The two kinds of opportunity.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Exposure {
    /// Variables of which accesses by several threads could have come in another order.
    pub contended: Set<VariableId>,
    /// Variables with a write that could come between the accesses of others, or that never ran.
    pub written: Set<VariableId>,
}

impl Exposure {
    /// Collects both from what was seen of each site.
    pub(crate) fn of(program: &Program, evidence: &Evidence, accesses: &Accesses, variables: &Variables, early: &Early) -> Self {
        let seen = |site: SiteKey| evidence.sites.get(&site).map(|site| site.concurrent);
        let (mut contended, mut written) = (Set::default(), Set::default());
        for (&site, _) in evidence.sites.iter().filter(|(site, seen)| seen.concurrent && !variables.gives_back(**site)) {
            contended.extend(variables.of_site(site).iter().copied());
        }
        // What an end met is its variable; the others of the object may have been out of reach by then.
        for (end, other) in evidence.met.keys().flat_map(|&(a, b)| [(a, b), (b, a)]).filter(|&(end, _)| variables.gives_back(end)) {
            let ended = variables.of_site(end);
            written.extend(variables.of_site(other).iter().copied().filter(|variable| ended.contains(variable)));
        }
        for function in (0..program.functions.len()).map(FunctionId::new) {
            for (node, access) in
                accesses.of_function(function).filter(|(node, access)| Touch::Writes.is(access) && !early.has(function, *node))
            {
                let met = program.function(function).node(node).site.and_then(seen);
                if met.unwrap_or(true) {
                    written.insert(access.variable);
                }
            }
        }
        Self { contended, written }
    }
}
