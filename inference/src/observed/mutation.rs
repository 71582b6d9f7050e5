//! Whether a function of the C++ library writes the object that a parameter points to, by its bitcode.
//!
//! Only the object's own bytes count, not what it points to: an insertion changes a container's size, and a lookup changes nothing.

use std::collections::{BTreeMap, BTreeSet};

use model::ids::PointerId;
use model::pointer::{Called, Flow};
use model::program::{Function, Program};

/// What a function does with one pointer parameter.
#[derive(Clone, Copy, Debug, Default)]
struct Use {
    writes: bool,
    /// Whether its result may point into the same object.
    returns: bool,
}

/// The answers so far, by linkage name and position.
pub(super) struct Mutation<'a> {
    functions: BTreeMap<String, &'a Function>,
    known: BTreeMap<(&'a str, usize), Use>,
}

impl<'a> Mutation<'a> {
    pub(super) fn of(program: &'a Program) -> Self {
        Self { functions: program.functions.iter().map(|function| (function.call_name(), function)).collect(), known: BTreeMap::new() }
    }

    pub(super) fn writes(&mut self, callee: &'a str, position: usize) -> bool {
        self.use_of(callee, position).writes
    }

    fn use_of(&mut self, callee: &'a str, position: usize) -> Use {
        let Some(&function) = self.functions.get(callee) else {
            // Without bitcode, a member that is not const may write its object.
            return Use { writes: position == 0 && callee.starts_with("_ZN") && !callee.starts_with("_ZNK"), returns: false };
        };
        if let Some(&known) = self.known.get(&(callee, position)) {
            return known;
        }
        // A recursive call adds nothing.
        self.known.insert((callee, position), Use::default());
        let found = if position < function.pointers.parameters as usize { self.follow(function, position) } else { Use::default() };
        self.known.insert((callee, position), found);
        found
    }

    fn follow(&mut self, function: &'a Function, position: usize) -> Use {
        let (mut within, mut found) = (BTreeSet::from([PointerId::new(position)]), Use::default());
        loop {
            let before = within.len();
            for flow in &function.pointers.flows {
                match flow {
                    Flow::Copy { to, from } | Flow::Step { to, from, .. } if within.contains(from) => drop(within.insert(*to)),
                    Flow::Return { value } => found.returns |= within.contains(value),
                    Flow::Call { callee: Called::Named(callee), arguments, result, .. } => {
                        for (n, argument) in arguments.iter().enumerate() {
                            if argument.is_some_and(|argument| within.contains(&argument)) {
                                let inner = self.use_of(callee, n);
                                found.writes |= inner.writes;
                                within.extend(result.filter(|_| inner.returns));
                            }
                        }
                    }
                    _ => {}
                }
            }
            if within.len() == before {
                break;
            }
        }
        let is_within = |place| function.pointers.behind.iter().any(|(known, pointer)| known == place && within.contains(pointer));
        let mut accesses = function.nodes.iter().flat_map(|node| node.accesses());
        Use { writes: found.writes || accesses.any(|access| access.rw.writes() && is_within(&access.place)), ..found }
    }
}
