//! Finds the phis that select a branch target. The compiler routes `return`, `break` and `goto` through shared clean-up code, and such a
//! phi says where to continue. Without tracking it, each path through the clean-up would seem to reach the others' targets.

use std::collections::{BTreeMap, BTreeSet};

use outline::{BlockId, End, Function, Operand, Register};

/// Each block with the selectors that are live in it.
pub(crate) fn selectors(function: &Function) -> BTreeSet<(BlockId, Register)> {
    let (mut phis, mut predecessors, mut open) = (BTreeMap::new(), BTreeMap::<BlockId, Vec<BlockId>>::new(), Vec::new());
    for (id, block) in (0..).zip(&function.blocks) {
        phis.extend(block.phis.iter().map(|(register, values)| (*register, (id, values))));
        if let End::Jump { on, cases, others } = &block.end {
            cases.iter().map(|case| &case.1).chain(others).for_each(|&to| predecessors.entry(to).or_default().push(id));
            open.push((id, *on));
        }
    }
    let mut live = BTreeSet::new();
    while let Some((block, value)) = open.pop() {
        let Operand::Register(register) = value else { continue };
        match phis.get(&register).filter(|_| live.insert((block, register))) {
            Some(&(home, values)) if home == block => open.extend(values),
            Some(_) => open.extend(predecessors.get(&block).into_iter().flatten().map(|&from| (from, value))),
            None => {}
        }
    }
    live
}
