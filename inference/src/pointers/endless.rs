//! Code from which control does not return: it ends the program or throws, whether or not it is declared `noreturn`.

use std::collections::BTreeSet;

use model::program::{Call, Callee, Function, NodeKind, Program};
use predictor::ordered::Gather;

/// The functions that never return, as calls name them.
pub(super) fn never_returning(program: &Program) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    loop {
        let more = program.functions.iter().filter(|function| returning(function, &found).first() == Some(&false));
        let more: BTreeSet<String> = more.map(Function::call_name).gather();
        if more.len() == found.len() {
            return found;
        }
        found = more;
    }
}

/// For each node, whether a return can follow it.
pub(super) fn returning(function: &Function, endless: &BTreeSet<String>) -> Vec<bool> {
    let mut found = vec![false; function.nodes.len()];
    let mut changed = true;
    while std::mem::take(&mut changed) {
        for (n, node) in function.nodes.iter().enumerate().rev() {
            let goes_on = || node.kind == NodeKind::Return || node.successors.iter().any(|next| found[next.index()]);
            let ends = || matches!(&node.kind, NodeKind::Call(Call { callee: Callee::Direct(name), .. }) if endless.contains(name));
            if !found[n] && goes_on() && !ends() {
                (found[n], changed) = (true, true);
            }
        }
    }
    found
}
