//! Finds the instructions of a function that run between a `scope_open` of one lock and the matching `scope_close`.
//!
//! The two match if their label and frame arguments do. Paths that never reach the close, such as those of exceptions, count as outside.

use std::collections::HashSet;

use model::abi::{self, Hook};

use crate::graph::{reachable, reaching};
use crate::llvm::{Function, Instruction, Value};

/// A label and a frame.
type Origin<'m> = [Option<Value<'m>>; 2];

pub(super) struct Scopes<'m> {
    /// The calls that open and close them.
    pub(super) hooks: Vec<Instruction<'m>>,
    /// What runs after an open and before its close.
    pub(super) inside: HashSet<Instruction<'m>>,
}

impl<'m> Scopes<'m> {
    /// `None` if the function has none, or if one never closes or has a close within it that ends another.
    pub(super) fn of(function: Function<'m>, lock: Value<'m>) -> Option<Self> {
        let is = |one: Instruction<'m>, hook: Hook| calls(one, hook) && one.argument(0) == Some(lock);
        let opened = |open: Instruction<'m>| [open.argument(2), open.argument(3)];
        let ends = |(at, origin): (Instruction<'m>, Origin<'m>)| is(at, abi::SCOPE_CLOSE) && [at.argument(1), at.argument(2)] == origin;
        let hooks: Vec<_> = function.instructions().filter(|&one| is(one, abi::SCOPE_OPEN) || is(one, abi::SCOPE_CLOSE)).collect();
        let opens: Vec<_> = hooks.iter().filter(|&&one| is(one, abi::SCOPE_OPEN)).map(|&open| (open, opened(open))).collect();
        let onward = |(at, origin): (Instruction<'m>, Origin<'m>)| {
            let origin = if is(at, abi::SCOPE_OPEN) && opened(at)[1] == origin[1] { opened(at) } else { origin };
            if ends((at, origin)) { Vec::new() } else { at.following().into_iter().map(|next| (next, origin)).collect() }
        };
        let reached = reachable(opens.clone(), onward);
        let closes: Vec<_> = reached.iter().copied().filter(|&state| ends(state)).collect();
        let closing = reaching(&reached, closes.clone(), onward);
        let inside: HashSet<_> = closing.iter().filter(|&&state| !ends(state)).map(|&(at, _)| at).collect();
        let is_plain = opens.iter().all(|open| closing.contains(open)) && closes.iter().all(|(close, _)| !inside.contains(close));
        (is_plain && !opens.is_empty()).then_some(Self { hooks, inside })
    }
}

pub(super) fn calls(one: Instruction<'_>, hook: Hook) -> bool {
    one.is_call() && one.called().name() == hook.name
}
