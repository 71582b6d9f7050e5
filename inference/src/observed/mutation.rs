//! What a function does to the object that a parameter points to, by its bitcode.
//!
//! Only the object's own bytes count, not what it points to: an insertion changes a container's size, and a lookup changes nothing.

use std::collections::{BTreeMap, BTreeSet};

use model::ids::{FunctionKey, PointerId};
use model::pair::Rw;
use model::pointer::{Called, Flow};
use model::program::{Call, Function, NodeKind, Program};
use predictor::ordered::{Gather, set_of};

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
pub(crate) struct Use {
    pub(crate) reads: bool,
    pub(crate) writes: bool,
    /// Whether it accesses it atomically, or uses a lock, a condition or a futex in it.
    pub(crate) synchronizes: bool,
    returns: BTreeSet<Reach>,
    /// The parameters whose memory holds a pointer to it afterwards.
    holders: Vec<usize>,
}

/// The answers so far, by function and position.
pub(crate) struct Mutation<'a> {
    functions: BTreeMap<String, &'a Function>,
    known: BTreeMap<(FunctionKey, usize, Reach), Use>,
    /// Whether all that is loaded from an object which holds the pointer counts as that pointer.
    follows_holders: bool,
}

impl<'a> Mutation<'a> {
    pub(crate) fn of(program: &'a Program) -> Self {
        Self {
            functions: program.functions.iter().map(|function| (function.call_name(), function)).gather(),
            known: BTreeMap::new(),
            follows_holders: true,
        }
    }

    /// For the user's functions. They keep a pointer in objects with many others, so it is followed only through the same field in the same function.
    pub(crate) fn of_own_code(program: &'a Program) -> Self {
        Self { follows_holders: false, ..Self::of(program) }
    }

    pub(crate) fn use_by(&mut self, callee: &'a str, position: usize) -> Use {
        self.use_of(callee, position, Reach::Direct)
    }

    pub(crate) fn use_in(&mut self, function: &'a Function, position: usize) -> Use {
        self.use_within(function, position, Reach::Direct)
    }

    fn use_of(&mut self, callee: &'a str, position: usize, reach: Reach) -> Use {
        let Some(&function) = self.functions.get(callee) else {
            // Without bitcode, a member that is not const may write its object.
            let is_member = callee.starts_with("_ZN") && !callee.starts_with("_ZNK");
            // A futex has no function of its own in libc.
            let synchronizes = callee == "syscall" && reach == Reach::Direct;
            return Use { writes: is_member && (position, reach) == (0, Reach::Direct), synchronizes, ..Use::default() };
        };
        self.use_within(function, position, reach)
    }

    fn use_within(&mut self, function: &'a Function, position: usize, reach: Reach) -> Use {
        let callee = function.key;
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
        let (mut leads, mut found) = (set_of([(PointerId::new(position), reach)]), Use::default());
        loop {
            let before = leads.len();
            function.pointers.flows.iter().for_each(|flow| self.step(flow, &mut leads, &mut found));
            if !self.follows_holders {
                leads.extend(reloaded(function, &leads));
            }
            if leads.len() == before {
                break;
            }
        }
        let is_within =
            |place| function.pointers.behind.iter().any(|(known, pointer)| known == place && leads.contains(&(*pointer, Reach::Direct)));
        // A function that copies an object accesses the same field of two.
        let is_direct = |pointer: &PointerId| leads.contains(&(*pointer, Reach::Direct));
        let is_only = |place| function.pointers.behind.iter().all(|(known, pointer)| known != place || is_direct(pointer));
        let stores = function.pointers.flows.iter().any(|flow| matches!(flow, Flow::Store { at, .. } if is_direct(at)));
        for node in &function.nodes {
            for access in node.accesses().iter().filter(|access| is_within(&access.place)) {
                found.reads |= access.rw != Rw::Write;
                found.writes |= access.rw.writes() && (self.follows_holders || is_only(&access.place) || stores);
                found.synchronizes |= access.atomic;
            }
            found.synchronizes |=
                matches!(&node.kind, NodeKind::Call(Call { sync: Some((_, objects)), .. }) if objects.iter().any(is_within));
        }
        found.holders = (0..function.pointers.parameters as usize).filter(|&n| leads.contains(&(PointerId::new(n), Reach::Held))).collect();
        found
    }

    fn step(&mut self, flow: &'a Flow, leads: &mut BTreeSet<(PointerId, Reach)>, found: &mut Use) {
        for reach in [Reach::Direct].into_iter().chain(self.follows_holders.then_some(Reach::Held)) {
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
                        found.reads |= inner.reads;
                        found.writes |= inner.writes;
                        found.synchronizes |= inner.synchronizes;
                        leads.extend(result.iter().flat_map(|&result| inner.returns.iter().map(move |&reach| (result, reach))));
                        leads.extend(
                            inner
                                .holders
                                .iter()
                                .filter(|_| self.follows_holders)
                                .filter_map(|&holder| Some(((*arguments.get(holder)?)?, Reach::Held))),
                        );
                    }
                }
                _ => {}
            }
        }
    }
}

/// The values that a function loads from the very field in which it has stored a pointer into the object.
fn reloaded(function: &Function, leads: &BTreeSet<(PointerId, Reach)>) -> Vec<(PointerId, Reach)> {
    let flows = &function.pointers.flows;
    let is_stored = |value: PointerId| leads.contains(&(value, Reach::Direct));
    let stored = flows
        .iter()
        .filter_map(|flow| if let Flow::Store { at, value } = *flow { is_stored(value).then(|| field(flows, at)) } else { None });
    let stored: BTreeSet<(PointerId, i64)> = stored.gather();
    let loaded = flows.iter().filter(|_| !stored.is_empty()).filter_map(|flow| match *flow {
        Flow::Load { to, from } if stored.contains(&field(flows, from)) => Some((to, Reach::Direct)),
        _ => None,
    });
    loaded.collect()
}

/// The object that a pointer lies in, and its offset there.
pub(crate) fn field(flows: &[Flow], pointer: PointerId) -> (PointerId, i64) {
    let back = |&(pointer, offset): &(PointerId, i64)| {
        flows.iter().find_map(|flow| match *flow {
            Flow::Step { to, from, bytes } if to == pointer => Some((from, offset.wrapping_add(bytes))),
            _ => None,
        })
    };
    std::iter::successors(back(&(pointer, 0)), back).take(flows.len()).last().unwrap_or((pointer, 0))
}
