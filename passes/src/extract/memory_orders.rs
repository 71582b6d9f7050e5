//! Finds where a function specifies the memory orders of its atomic operations.
//!
//! In C the order is part of the atomic instruction. In C++ it is an argument to a method of `std::atomic`, which selects an instruction
//! from it, so the call of that method is the location that matters.

use model::ids::SiteKey;
use model::memory::{Author, Operation, Order, OrderSite, Orders};
use model::operation::is_standard_library;

use super::collect::{Act, Body, Target, bodies};
use crate::PassError;
use crate::llvm::{Instruction, Value, demangle, source_of, with_module};

/// Fences are numbered from here, far from the ordinals of nodes.
const FIRST_FENCE: u32 = 1 << 31;

/// An instruction or a call with orders.
#[derive(Clone, Copy)]
pub(crate) struct Ordered<'m> {
    pub(crate) instruction: Instruction<'m>,
    pub(crate) site: SiteKey,
    pub(crate) operation: Operation,
    pub(crate) orders: Orders,
}

/// Whose the atomic instructions of a function are.
pub(crate) fn author(function: &str) -> Author {
    const CLASSES: [&str; 7] =
        ["atomicI", "atomic_", "__atomic_baseI", "__atomic_floatI", "__atomic_refI", "__atomic_impl", "__cxx_atomic_"];
    if !is_standard_library(function) {
        return Author::User;
    }
    let name = function.trim_start_matches(['_', 'Z', 'N', 'V', 'K']).strip_prefix("St").unwrap_or_default();
    let name = name.trim_start_matches("3__1").trim_start_matches(|letter: char| letter.is_ascii_digit());
    // Lambdas in these functions are the library's ways of waiting.
    if !function.starts_with("_ZZ") && CLASSES.iter().any(|class| name.starts_with(class)) { Author::Caller } else { Author::Library }
}

/// Whose an atomic access to this address is, in a function of this author. The compiler itself loads the guards of local statics.
pub(crate) fn author_of_access(function: Author, address: Value<'_>) -> Author {
    if address.name().starts_with("_ZGV") { Author::Library } else { function }
}

/// The fences of a body.
pub(crate) fn fences<'m>(body: &Body<'m>) -> Vec<Ordered<'m>> {
    let all = body.function.instructions().filter_map(|instruction| Some((instruction, instruction.memory_orders()?)));
    let fences = (FIRST_FENCE..).zip(all.filter(|(_, (operation, _))| *operation == Operation::Fence));
    fences
        .map(|(number, (instruction, (operation, orders)))| Ordered { instruction, site: SiteKey::of(body.key, number), operation, orders })
        .collect()
}

/// The places of the user's code whose orders could be stronger.
pub(crate) fn weak_orders<'m>(body: &Body<'m>) -> Vec<Ordered<'m>> {
    if author(&body.function.name()) != Author::User {
        return Vec::new();
    }
    let nodes = body.points.iter().filter_map(|point| {
        let (instruction, (operation, orders)) = match &point.act {
            Act::Access(touch) if touch.is_ordered && author_of_access(Author::User, touch.address) == Author::User => {
                (touch.instruction, touch.instruction.memory_orders()?)
            }
            Act::Call(call) if let Target::Defined(callee) = call.target => (call.instruction, of_call(call.instruction, &callee.name())?),
            _ => return None,
        };
        Some(Ordered { instruction, site: point.site?, operation, orders })
    });
    let is_weak = |one: &Ordered<'_>| one.orders != Orders::single(Order::SeqCst);
    nodes.chain(fences(body)).filter(is_weak).collect()
}

/// What a call of `std::atomic` does, if its last arguments are orders. One that is known only at run time may be relaxed.
fn of_call(call: Instruction<'_>, callee: &str) -> Option<(Operation, Orders)> {
    let readable = (callee.contains("memory_order") && author(callee) == Author::Caller).then(|| demangle(callee))??;
    let has = |words: &[&str]| words.iter().any(|word| readable.contains(word));
    let order = |argument: Value<'_>| {
        let known = argument.as_integer().map_or(Order::Relaxed, |number| Order::from_number(number.cast_unsigned()));
        (argument.ty().integer_bits() == Some(32)).then_some(known)
    };
    let mut arguments = call.arguments().into_iter().rev().map(order);
    let last = arguments.next()??;
    let operation = match () {
        () if readable.matches("::memory_order").count() == 2 => {
            return Some((Operation::Compare, Orders { order: arguments.next()??, failure: last }));
        }
        () if has(&["::wait(", "_wait_explicit", "signal_fence"]) => return None,
        // A relaxed fence runs no instruction whose order the gate could raise.
        () if has(&["thread_fence"]) => Some(Operation::Fence).filter(|_| last != Order::Relaxed)?,
        () if has(&["::load(", "::test(", "atomic_load_", "_test_explicit"]) => Operation::Load,
        () if has(&["::store(", "::clear(", "atomic_store_", "_clear_explicit"]) => Operation::Store,
        () => Operation::Update,
    };
    Some((operation, Orders::single(last)))
}

/// Those places in a unit.
pub(crate) fn order_sites(bitcode: &[u8]) -> Result<Vec<OrderSite>, PassError> {
    with_module(bitcode, |module| {
        let mut sites = Vec::new();
        for body in bodies(module)? {
            sites.extend(weak_orders(&body).into_iter().map(|Ordered { instruction, site, operation, orders }| {
                let position = source_of(Some(instruction), body.function).0.swap_remove(0);
                OrderSite { function: body.key, site, operation, orders, is_call: instruction.is_call(), position }
            }));
        }
        Ok(sites)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_interface_of_atomics_is_told_from_the_rest_of_the_library() {
        for (name, expected) in [
            ("push", Author::User),
            ("_ZN5queue6atomicIiE4loadEv", Author::User),
            ("_ZNKSt13__atomic_baseIiE4loadESt12memory_order", Author::Caller),
            ("_ZNSt6atomicIbE5storeEbSt12memory_order", Author::Caller),
            ("_ZSt19atomic_thread_fenceSt12memory_order", Author::Caller),
            ("_ZNSt3__118__cxx_atomic_storeIiEEvPNS_22__cxx_atomic_base_implIT_EES2_NS_12memory_orderE", Author::Caller),
            ("_ZZNKSt13__atomic_baseIiE4waitEiSt12memory_orderENKUlvE_clEv", Author::Library),
            ("_ZNSt23__atomic_futex_unsignedILj2147483648EE7_M_loadESt12memory_order", Author::Library),
            ("_ZN9__gnu_cxx18__exchange_and_addEPVii", Author::Library),
        ] {
            assert_eq!(author(name), expected, "{name}");
        }
    }
}
