//! Interprets all functions that the project's code can reach, each after its callees.

use petgraph::graphmap::DiGraphMap;
use petgraph::visit::DfsPostOrder;
use predictor::ordered::Gather;

use super::call::merged;
use super::library::condensed;
use super::pointer::{Origin, Pointer, Root, Value};
use super::run::Run;
use super::site::{Facts, Imbalance};
use super::state::State;
use crate::code::{Code, FunctionId};

/// The facts of each function. Those of a library's function that nothing reaches are empty.
pub(crate) fn analyze(code: &Code<'_>) -> Vec<Facts> {
    let mut calls = DiGraphMap::<FunctionId, ()>::new();
    for id in 0..code.functions.len() {
        calls.add_node(id);
        calls.extend(code.called(id).filter_map(|symbol| Some((id, code.function(symbol)?))));
    }
    let (mut known, mut order) = (vec![None; code.functions.len()], DfsPostOrder::empty(&calls));
    for (root, _) in code.functions.iter().enumerate().filter(|(_, own)| own.is_project || code.symbols[&own.symbol].is_taken) {
        order.move_to(root);
        while let Some(id) = order.next(&calls) {
            known[id] = Some(facts(code, &known, id));
        }
    }
    known.into_iter().map(Option::unwrap_or_default).collect()
}

fn facts(code: &Code<'_>, known: &[Option<Facts>], id: FunctionId) -> Facts {
    let (function, mut run) = (&code.functions[id], Run::new(code, known, id));
    let registers = (0..function.outline.parameters).map(|n| (n, Value::of(Pointer::new(Root::Parameter(n))))).gather();
    let (exits, origin) = (run.function(id, State { registers, ..State::default() }, ()), Origin { activation: 0, register: 0 });
    let mut facts = run.facts;
    for exit in &exits {
        let held = exit.state.held.iter().map(|hold| (&hold.mutex, true));
        for (mutex, is_held) in held.chain(exit.state.released.iter().map(|mutex| (mutex, false))) {
            facts.imbalances.insert(Imbalance { mutex: mutex.clone(), is_held, line: exit.line });
            facts.is_wrapper = true;
        }
    }
    facts.result = merged(exits, origin).into_iter().map(|exit| exit.result).reduce(|one, other| one.merged(&other, origin));
    if function.is_project { facts } else { condensed(facts) }
}
