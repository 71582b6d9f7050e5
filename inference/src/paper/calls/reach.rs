//! Propagates facts such as "accesses variable x" from callees to callers, 512 facts in each pass over the call graph.
//!
//! A full table would grow with functions times variables. A pass needs only one 512-bit block for each strongly connected component, and
//! computes only the requested facts. A block is a cache line: walking the graph costs more than the union of eight words.

use std::ops::Range;

use model::ids::FunctionId;

use crate::calls::Calls;

/// The facts in one pass. The *slot* of a fact is its index modulo this.
pub(crate) const SLOTS: usize = 64 * WORDS;

/// Words of a block.
const WORDS: usize = 8;

/// Slots as bits.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[repr(align(64))]
struct Block([u64; WORDS]);

impl Block {
    fn unite(&mut self, other: &Self) {
        self.0.iter_mut().zip(&other.0).for_each(|(word, more)| *word |= more);
    }

    fn bit(fact: usize) -> (usize, u64) {
        (fact % SLOTS / 64, 1 << (fact % 64))
    }

    /// Keeps only slots in a range.
    fn within(mut self, slots: &Range<usize>) -> Self {
        for (w, word) in self.0.iter_mut().enumerate() {
            let below = |end: usize| match end.saturating_sub(w * 64) {
                bits @ 0..64 => (1_u64 << bits) - 1,
                _ => u64::MAX,
            };
            *word &= below(slots.end) & !below(slots.start);
        }
        self
    }
}

/// The indices of a table of `len` things, cut into pieces of which a `Reach` each can be made.
pub(crate) fn pieces(len: usize) -> impl Iterator<Item = Range<usize>> {
    (0..len).step_by(SLOTS).map(move |start| start..len.min(start + SLOTS))
}

/// What functions do themselves, and after `close` also what they may do through those that they call.
#[derive(Clone, Debug)]
pub(crate) struct Reach<'a> {
    calls: &'a Calls,
    /// By component of the call graph; empty as long as nothing does anything.
    blocks: Vec<Block>,
}

impl<'a> Reach<'a> {
    /// Nothing yet.
    #[must_use]
    pub(crate) fn new(calls: &'a Calls) -> Self {
        Self { calls, blocks: Vec::new() }
    }

    /// `function` does it.
    pub(crate) fn add(&mut self, function: FunctionId, fact: usize) {
        let (word, bit) = Block::bit(fact);
        self.blocks.resize(self.calls.components().len(), Block::default());
        self.blocks[self.calls.component_of(function)].0[word] |= bit;
    }

    /// Passes on to callers what callees do.
    pub(crate) fn close(&mut self) {
        // Components are listed with callees before callers.
        for (component, callees) in self.calls.component_callees().take(self.blocks.len()) {
            let mut block = self.blocks[component];
            callees.iter().for_each(|&callee| block.unite(&self.blocks[callee]));
            self.blocks[component] = block;
        }
    }

    /// Whether a call of `function` may do it.
    #[must_use]
    pub(crate) fn has(&self, function: FunctionId, fact: usize) -> bool {
        let (word, bit) = Block::bit(fact);
        self.blocks.get(self.calls.component_of(function)).is_some_and(|block| block.0[word] & bit != 0)
    }

    /// What any of `functions` may do among `slots`, by place in the piece.
    fn block(&self, functions: &[FunctionId], slots: &Range<usize>) -> Block {
        let mut block = Block::default();
        for &function in functions {
            self.blocks.get(self.calls.component_of(function)).into_iter().for_each(|more| block.unite(more));
        }
        block.within(slots)
    }

    /// How many of `slots` calls of any of `functions` may do.
    #[must_use]
    pub(crate) fn count_any(&self, functions: &[FunctionId], slots: Range<usize>) -> usize {
        self.block(functions, &slots).0.iter().map(|word| word.count_ones() as usize).sum()
    }

    /// All of `slots` that calls of any of `functions` may do, in order.
    pub(crate) fn of_any(&self, functions: &[FunctionId], slots: Range<usize>) -> impl Iterator<Item = usize> + use<> {
        self.block(functions, &slots).0.into_iter().enumerate().flat_map(|(w, word)| {
            let rests = core::iter::successors(Some(word), |rest| Some(rest & rest.wrapping_sub(1)));
            rests.take_while(|&rest| rest != 0).map(move |rest| w * 64 + rest.trailing_zeros() as usize)
        })
    }
}

#[cfg(test)]
mod tests;
