//! Pairs calls that the test makes on different objects, as in separate test cases: the earlier call is repeated on the later one's object.
//!
//! Types are unknown, so two objects match if they have the same size and the same function initialized both. The blocks that it allocated
//! for them are matched in allocation order, which predicts some of the moved call's accesses.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::event::Range;
use model::ids::FunctionId;

use super::code::Code;
use super::footprint::{Access, Argument, Call, Deeds, Hold, Time, classes};
use super::memory::Memory;
use super::spans::byte;

/// A function is moved to so many calls of another.
const MOST_MOVES: usize = 2;

/// An object, with the call that has set it up.
#[derive(Clone, Copy)]
struct Instance<'c> {
    memory: Range,
    founder: &'c Call,
}

/// The latest call of each function on objects that are alike.
type Latest<'c> = BTreeMap<FunctionId, (Instance<'c>, &'c Call)>;

/// The moved calls, by the beginning of the call whose object they get.
pub(super) fn moved(code: &Code, calls: &[Call], memory: &Memory) -> BTreeMap<Time, Vec<Call>> {
    let (mut founders, mut moves, mut found) = (BTreeMap::new(), BTreeMap::new(), BTreeMap::<Time, Vec<Call>>::new());
    let mut kinds: BTreeMap<(FunctionId, u32), Latest<'_>> = BTreeMap::new();
    for at in calls {
        let Some(object) = at.subject().map(|subject| subject.memory).filter(|object| object.length > 0) else { continue };
        let block = memory.block(object.address, at.began);
        let maker = block.and_then(|block| {
            calls[..calls.partition_point(|call| call.began < block.born)].last().filter(|call| call.did.allocated.contains(&block.range))
        });
        let identity = (object.address, object.length, block.map(|block| block.born).ok_or_else(|| code.function(at.id.site)));
        let founder = *founders.entry(identity).or_insert(maker.unwrap_or(at));
        let own = Instance { memory: object, founder };
        if own.founder.function == at.function {
            continue;
        }
        let earlier = kinds.entry((own.founder.function, object.length)).or_default();
        for (other, call) in earlier.values().filter(|(other, call)| other.founder.id != own.founder.id && call.function != at.function) {
            if *moves.entry([at.function, call.function]).and_modify(|count| *count += 1).or_insert(1) <= MOST_MOVES {
                found.entry(at.began).or_default().push(translated(call, *other, own));
            }
        }
        earlier.insert(at.function, (own, at));
    }
    found
}

/// Accesses to memory that has no counterpart are left out.
fn translated(call: &Call, from: Instance<'_>, to: Instance<'_>) -> Call {
    let blocks = from.founder.did.allocated.iter().zip(&to.founder.did.allocated).filter(|(old, new)| old.length == new.length);
    let parts = Vec::from_iter([(&from.memory, &to.memory)].into_iter().chain(blocks));
    let address = |at: u64| parts.iter().find(|(old, _)| old.overlaps(byte(at))).map(|(old, new)| new.address + (at - old.address));
    let range = |range: Range| Some(Range { address: address(range.address)?, ..range });
    let holds =
        |held: &Arc<[Hold]>| held.iter().map(|hold| Hold { mutex: address(hold.mutex).unwrap_or(hold.mutex), ..hold.clone() }).collect();
    let is_argument = |at: &Range| call.did.arguments.iter().any(|argument| argument.memory.overlaps(*at));
    let access = |own: &Access| {
        Some(Access { range: range(own.range).or(Some(own.range).filter(is_argument))?, held: holds(&own.held), ..own.clone() })
    };
    let argument = |own: &Argument| Argument { memory: if own.memory == from.memory { to.memory } else { own.memory }, ..*own };
    let did = Deeds {
        arguments: call.did.arguments.iter().map(argument).collect(),
        accesses: call.did.accesses.iter().filter_map(access).collect(),
        acquisitions: call.did.acquisitions.iter().map(holds).collect(),
        callbacks: call.did.callbacks.clone(),
        calling_back: call.did.calling_back.clone(),
        allocated: Vec::new(),
        has_only_temporaries: false,
        freed: call.did.freed.iter().copied().filter_map(range).collect(),
        managed: call.did.managed.iter().copied().filter_map(address).collect(),
        ..call.did
    };
    Call {
        within: Vec::new(),
        classes: classes(&did.accesses),
        transient: did.freed.iter().copied().collect(),
        did,
        is_moved: true,
        ..*call
    }
}
