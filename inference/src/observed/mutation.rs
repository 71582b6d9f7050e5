//! Whether a function of the C++ library writes the object that a parameter points to, by its bitcode.
//!
//! Only the object's own bytes count, not what it points to: an insertion changes a container's size, and a lookup changes nothing.

use std::collections::{BTreeMap, BTreeSet};

use model::ids::PointerId;
use model::pointer::{Called, Flow};
use model::program::{Function, Program};

/// How a pointer leads to the object.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Reach {
    /// It points into it.
    Direct,
    /// It points to memory that holds such a pointer, as a guard or a closure does.
    Held,
}

/// What a function does with the object.
#[derive(Clone, Debug, Default)]
struct Use {
    writes: bool,
    returns: BTreeSet<Reach>,
    /// The parameters whose memory holds a pointer to it afterwards.
    holders: Vec<usize>,
}

/// The answers so far, by linkage name and position.
pub(super) struct Mutation<'a> {
    functions: BTreeMap<String, &'a Function>,
    known: BTreeMap<(&'a str, usize, Reach), Use>,
}

impl<'a> Mutation<'a> {
    pub(super) fn of(program: &'a Program) -> Self {
        Self { functions: program.functions.iter().map(|function| (function.call_name(), function)).collect(), known: BTreeMap::new() }
    }

    pub(super) fn writes(&mut self, callee: &'a str, position: usize) -> bool {
        self.use_of(callee, position, Reach::Direct).writes
    }

    fn use_of(&mut self, callee: &'a str, position: usize, reach: Reach) -> Use {
        let Some(&function) = self.functions.get(callee) else {
            // Without bitcode, a member that is not const may write its object.
            let is_member = callee.starts_with("_ZN") && !callee.starts_with("_ZNK");
            return Use { writes: is_member && (position, reach) == (0, Reach::Direct), ..Use::default() };
        };
        if let Some(known) = self.known.get(&(callee, position, reach)) {
            return known.clone();
        }
        // A recursive call adds nothing.
        self.known.insert((callee, position, reach), Use::default());
        let found = if position < function.pointers.parameters as usize { self.follow(function, position, reach) } else { Use::default() };
        self.known.insert((callee, position, reach), found.clone());
        found
    }

    fn follow(&mut self, function: &'a Function, position: usize, reach: Reach) -> Use {
        let (mut leads, mut found) = (BTreeSet::from([(PointerId::new(position), reach)]), Use::default());
        loop {
            let before = leads.len();
            function.pointers.flows.iter().for_each(|flow| self.step(flow, &mut leads, &mut found));
            if leads.len() == before {
                break;
            }
        }
        let is_within =
            |place| function.pointers.behind.iter().any(|(known, pointer)| known == place && leads.contains(&(*pointer, Reach::Direct)));
        found.writes |= function.nodes.iter().flat_map(|node| node.accesses()).any(|access| access.rw.writes() && is_within(&access.place));
        found.holders = (0..function.pointers.parameters as usize).filter(|&n| leads.contains(&(PointerId::new(n), Reach::Held))).collect();
        found
    }

    fn step(&mut self, flow: &'a Flow, leads: &mut BTreeSet<(PointerId, Reach)>, found: &mut Use) {
        for reach in [Reach::Direct, Reach::Held] {
            let is = |pointer: &PointerId| leads.contains(&(*pointer, reach));
            match (flow, reach) {
                (Flow::Copy { to, from } | Flow::Step { to, from, .. }, _) if is(from) => leads.extend([(*to, reach)]),
                (Flow::Step { to, from, .. }, Reach::Held) if is(to) => leads.extend([(*from, Reach::Held)]),
                (Flow::Store { at, value }, Reach::Direct) if is(value) && !is(at) => leads.extend([(*at, Reach::Held)]),
                (Flow::Load { to, from }, Reach::Held) if is(from) => leads.extend([(*to, Reach::Direct)]),
                (Flow::Return { value }, _) if is(value) => found.returns.extend([reach]),
                (Flow::Call { callee: Called::Named(callee), arguments, result, .. }, _) => {
                    for n in Vec::from_iter((0..arguments.len()).filter(|&n| arguments[n].as_ref().is_some_and(is))) {
                        let inner = self.use_of(callee, n, reach);
                        found.writes |= inner.writes;
                        leads.extend(result.iter().flat_map(|&result| inner.returns.iter().map(move |&reach| (result, reach))));
                        leads.extend(inner.holders.iter().filter_map(|&holder| Some(((*arguments.get(holder)?)?, Reach::Held))));
                    }
                }
                _ => {}
            }
        }
    }
}
