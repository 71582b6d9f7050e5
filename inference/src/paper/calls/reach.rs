//! Propagates facts such as "takes lock x" from callees to callers, 512 facts in each pass over the call graph.
//!
//! A full table would grow with functions times locks. A pass needs only one 512-bit block for each strongly connected component, and
//! computes only the requested facts.

use std::ops::Range;

use fixedbitset::FixedBitSet;
use model::ids::FunctionId;

use crate::calls::Calls;

/// The facts in one pass. The *slot* of a fact is its index modulo this.
pub(crate) const SLOTS: usize = 512;

/// The indices of a table of `len` things, cut into pieces of which a `Reach` each can be made.
pub(crate) fn pieces(len: usize) -> impl Iterator<Item = Range<usize>> {
    (0..len).step_by(SLOTS).map(move |start| start..len.min(start + SLOTS))
}

/// What functions do themselves, and after `close` also what they may do through those that they call.
#[derive(Clone, Debug)]
pub(crate) struct Reach<'a> {
    calls: &'a Calls,
    /// By component of the call graph.
    blocks: Vec<FixedBitSet>,
}

impl<'a> Reach<'a> {
    /// Nothing yet.
    pub(crate) fn new(calls: &'a Calls) -> Self {
        Self { calls, blocks: vec![FixedBitSet::new(); calls.components().len()] }
    }

    /// `function` does it.
    pub(crate) fn add(&mut self, function: FunctionId, fact: usize) {
        self.blocks[self.calls.component_of(function)].grow_and_insert(fact % SLOTS);
    }

    /// Passes on to callers what callees do.
    pub(crate) fn close(&mut self) {
        // Components are listed with callees before callers.
        for (component, callees) in self.calls.component_callees() {
            let (below, own) = self.blocks.split_at_mut(component);
            callees.iter().for_each(|&callee| own[0].union_with(&below[callee]));
        }
    }

    /// Whether a call of `function` may do it.
    pub(crate) fn has(&self, function: FunctionId, fact: usize) -> bool {
        self.blocks[self.calls.component_of(function)].contains(fact % SLOTS)
    }

    /// All of `slots` that calls of any of `functions` may do, in order.
    pub(crate) fn of_any(&self, functions: &[FunctionId], slots: Range<usize>) -> impl Iterator<Item = usize> + use<> {
        let mut block = FixedBitSet::new();
        functions.iter().for_each(|&function| block.union_with(&self.blocks[self.calls.component_of(function)]));
        block.into_ones().filter(move |slot| slots.contains(slot))
    }
}
