//! Which mutexes a function may hold at a node, each by the global or field in which it was locked.
//!
//! A guard or a wrapper is given a pointer, so its lock often has no name of its own. Pointer analysis may even name it after an unrelated
//! global that is locked through the same code. The arguments of the call that took it stand in; the passes tell which of them is a mutex.
//!
//! One that is reached through a pointer is also known by the global or field that holds the pointer. No type tells the passes what lies
//! there, so such a name counts only if the runs locked a mutex by it.

use std::collections::{BTreeMap, BTreeSet};

use model::address::Address;
use model::external::{SyncOp, mutex_operation};
use model::ids::{FunctionId, PointerId, SiteKey};
use model::pair::Mode;
use model::pointer::{Flow, Pointers};
use model::program::{Callee, Place};

use super::nesting::Nesting;
use super::stripes::Stripes;
use crate::context::Context;
use crate::observed::code::Point;

/// The mutexes that the user's functions hold.
pub(super) struct Mutexes(BTreeMap<Point, BTreeSet<Address>>);

impl Mutexes {
    pub(super) fn of(nesting: &Nesting<'_>) -> Self {
        let (code, mut held) = (&nesting.context.code, BTreeMap::new());
        let locks_mutex = |name: &str| mutex_operation(name) == Some(SyncOp::Lock);
        let locking = nesting.context.executed_calls(|call| matches!(&call.callee, Callee::Direct(name) if locks_mutex(name)));
        let stripes = Stripes::of(code);
        let pointed: BTreeSet<Address> =
            locking.into_iter().filter_map(|point| behind_pointer(nesting.context, point)).filter(|mutex| !stripes.has(mutex)).collect();
        for function in code.functions() {
            let mut taken: BTreeMap<_, Vec<Address>> = BTreeMap::new();
            for (&node, holds) in &nesting.locks.arriving[function.index()] {
                let mut all = BTreeSet::new();
                for (&(lock, since), _) in holds.iter().filter(|(_, mode)| **mode == Mode::X) {
                    let named = || {
                        let (known, call) = (Address::of(nesting.locks.name(lock)), code.node((function, since)).site);
                        let is_field = |address: &Address| matches!(address, Address::Field { .. });
                        let mut found = if known.as_ref().is_some_and(is_field) { Vec::new() } else { given(nesting, function, call) };
                        found.retain(|address| known.is_none() || is_field(address));
                        let behind = behind_pointer(nesting.context, (function, since)).filter(|address| pointed.contains(address));
                        found.into_iter().chain(known).chain(element(nesting.locks.name(lock))).chain(behind).collect()
                    };
                    all.extend(taken.entry((lock, since)).or_insert_with(named).iter().cloned());
                }
                held.insert((function, node), all);
            }
        }
        Self(held)
    }

    /// Those that a node's own function holds there.
    pub(super) fn at(&self, point: Point) -> impl Iterator<Item = &Address> {
        self.0.get(&point).into_iter().flatten()
    }
}

fn element(lock: &Place) -> Option<Address> {
    let Place::GlobalElement { name, offset } = lock else { return None };
    Some(Address::Element { array: name.clone(), offset: *offset })
}

/// The pointer to the lock of a call. A wrapper's has none if the lock is a global.
pub(super) fn lock_pointer(context: &Context<'_>, point: Point) -> Option<PointerId> {
    let (pointers, site) = (&context.code.program.function(point.0).pointers, context.code.node(point).site?);
    context.code.call(point)?.sync.as_ref()?;
    if context.code.callee(point).is_some_and(|name| context.code.calls.is_defined(name)) {
        // `pointers::wrapper` has noted which lock a wrapper takes.
        pointers.behind.iter().find(|(place, _)| *place == Place::Pointer { site }).map(|&(_, pointer)| pointer)
    } else {
        let first = |flow: &Flow| match flow {
            Flow::Call { site: own, arguments, .. } if *own == Some(site) => arguments.iter().find_map(|&argument| argument),
            _ => None,
        };
        pointers.flows.iter().find_map(first)
    }
}

/// The lock of a call, if it lies behind a pointer that was loaded from a global or a field.
fn behind_pointer(context: &Context<'_>, point: Point) -> Option<Address> {
    let (pointers, lock) = (&context.code.program.function(point.0).pointers, lock_pointer(context, point)?);
    let (base, offset) = within(pointers, lock).unwrap_or((lock, 0));
    let from =
        pointers.flows.iter().find_map(|flow| if let Flow::Load { to, from } = *flow { (to == base).then_some(from) } else { None })?;
    Some(Address::Behind { offset, pointer: Box::new(name(pointers, from)?) })
}

/// The globals and fields that a call is given.
fn given(nesting: &Nesting<'_>, function: FunctionId, call: Option<SiteKey>) -> Vec<Address> {
    let pointers = &nesting.context.code.program.function(function).pointers;
    let calls = pointers
        .flows
        .iter()
        .filter_map(|flow| if let Flow::Call { site, arguments, .. } = flow { (*site == call).then_some(arguments) } else { None });
    calls.flatten().flatten().filter_map(|&argument| name(pointers, argument).or_else(|| beside_a_field(pointers, argument))).collect()
}

fn name(pointers: &Pointers, pointer: PointerId) -> Option<Address> {
    pointers.behind.iter().filter(|(_, own)| *own == pointer).find_map(|(place, _)| Address::of(place))
}

/// A pointer as a field of the record whose other fields the function accesses through the same base.
fn beside_a_field(pointers: &Pointers, pointer: PointerId) -> Option<Address> {
    let (base, offset) = within(pointers, pointer)?;
    pointers.behind.iter().find_map(|(place, other)| match place {
        Place::Field { record, offset: own } if within(pointers, *other) == Some((base, *own)) => {
            Some(Address::Field { record: record.clone(), offset })
        }
        _ => None,
    })
}

/// The object that a pointer is a field of, and the field's offset.
pub(super) fn within(pointers: &Pointers, field: PointerId) -> Option<(PointerId, u64)> {
    let step = |&(pointer, offset): &(PointerId, i64)| {
        let back =
            |flow: &Flow| if let Flow::Step { to, from, bytes } = *flow { (to == pointer).then_some((from, offset + bytes)) } else { None };
        pointers.flows.iter().find_map(back)
    };
    let (base, offset) = std::iter::successors(step(&(field, 0)), step).take(pointers.flows.len()).last()?;
    Some((base, u64::try_from(offset).ok()?))
}
