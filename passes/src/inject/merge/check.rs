//! Checks that merged critical sections still release their mutex. The runtime cannot revoke the program's own mutex, so nothing is merged
//! without this proof. A *gap* is the code after a deferred unlock, which now runs with the mutex held. A *hold* lasts from locking the
//! mutex to really unlocking it.
//!
//! It follows the mutex through the whole function as it will be compiled. It trusts neither the plan nor its scopes, and shares no code
//! with the search for gaps. It proves that:
//!
//! - no gap has a loop, or a call that could wait for ever;
//! - no loop carries the hold from a gap to the same gap;
//! - the hold began in this call of the function, so no loop in a caller carries it;
//! - the section after a gap makes no call of a function that is known to wait.
//!
//! So a hold passes each gap at most once, as it does in the original when no other thread gets in. A loop that lies wholly in one of the
//! program's own sections held the mutex before, and is allowed.

use std::collections::{HashMap, HashSet};

use model::abi;
use model::external::{self, Blocking, SyncOp};

use crate::llvm::{Function, Instruction, Value};

/// The changes to one function.
pub(super) struct Merge<'m> {
    /// The unlocks that are put off.
    pub(super) unlocks: HashSet<Instruction<'m>>,
    /// The locks that do nothing after such an unlock.
    pub(super) relocks: HashSet<Instruction<'m>>,
    /// The instructions before which such an unlock takes place.
    pub(super) exits: HashSet<Instruction<'m>>,
}

/// Whether every hold that these changes prolong comes to an end.
pub(super) fn is_bounded<'m>(function: Function<'m>, merge: &Merge<'m>) -> bool {
    // From each unlock that is put off to those that the same hold may reach next.
    let mut carried = HashMap::new();
    for unlock in function.instructions().filter(|one| merge.unlocks.contains(one)) {
        let mutex = unlock.argument(0);
        let (gap, ends) = walk(successors(unlock), |one| merge.relocks.contains(&one) || merge.exits.contains(&one));
        if gap.iter().any(|&one| may_wait(one)) || has_cycle(&gap, successors) {
            return false;
        }
        let relocks: Vec<_> = ends.into_iter().filter(|end| !merge.exits.contains(end)).collect();
        if relocks.is_empty() {
            continue;
        }
        let (before_any_lock, _) = walk(function.instructions().take(1).collect(), |one| does(one, SyncOp::Lock, mutex));
        let is_same_mutex = relocks.iter().all(|&relock| does(relock, SyncOp::Lock, mutex));
        let (section, next) = walk(relocks, |one| merge.unlocks.contains(&one) || does(one, SyncOp::Unlock, mutex));
        if !is_same_mutex || before_any_lock.contains(&unlock) || section.into_iter().any(is_known_wait) {
            return false;
        }
        // The gap of another mutex would hide where this hold goes on.
        if next.iter().any(|end| end.argument(0) != mutex) {
            return false;
        }
        carried.insert(unlock, next);
    }
    let joining: Vec<_> = function.instructions().filter(|one| carried.contains_key(one)).collect();
    !has_cycle(&joining, |unlock| carried[&unlock].clone())
}

fn successors(one: Instruction<'_>) -> Vec<Instruction<'_>> {
    one.next().map_or_else(|| one.successors().into_iter().filter_map(|block| block.start()).collect(), |next| vec![next])
}

/// The instructions that run from these on until an end, and the ends that are reached.
fn walk<'m>(mut work: Vec<Instruction<'m>>, is_end: impl Fn(Instruction<'m>) -> bool) -> (Vec<Instruction<'m>>, Vec<Instruction<'m>>) {
    let (mut seen, mut passed, mut ends) = (HashSet::new(), Vec::new(), Vec::new());
    while let Some(one) = work.pop() {
        if !seen.insert(one) {
            continue;
        }
        if is_end(one) {
            ends.push(one);
        } else {
            passed.push(one);
            work.extend(successors(one));
        }
    }
    (passed, ends)
}

/// Whether the edges among these nodes have no topological order.
fn has_cycle<'m>(nodes: &[Instruction<'m>], edges: impl Fn(Instruction<'m>) -> Vec<Instruction<'m>>) -> bool {
    let mut incoming: HashMap<_, usize> = nodes.iter().map(|&node| (node, 0)).collect();
    for to in nodes.iter().flat_map(|&node| edges(node)) {
        incoming.entry(to).and_modify(|count| *count += 1);
    }
    let mut ready: Vec<_> = nodes.iter().copied().filter(|node| incoming[node] == 0).collect();
    while let Some(node) = ready.pop() {
        incoming.remove(&node);
        for to in edges(node) {
            if let Some(count) = incoming.get_mut(&to) {
                *count -= 1;
                ready.extend((*count == 0).then_some(to));
            }
        }
    }
    !incoming.is_empty()
}

fn does<'m>(one: Instruction<'m>, operation: SyncOp, mutex: Option<Value<'m>>) -> bool {
    let sync = || external::lookup(&one.called().name()).and_then(|known| known.sync);
    one.is_call() && sync().is_some_and(|(own, _)| own == operation) && one.argument(0) == mutex
}

fn is_known_wait(one: Instruction<'_>) -> bool {
    one.is_call() && external::lookup(&one.called().name()).is_some_and(|known| known.blocking == Some(Blocking::Peer))
}

/// Any call may, except an intrinsic and a hook of an injected lock, whose wait the runtime can end.
fn may_wait(one: Instruction<'_>) -> bool {
    let hooks = || {
        abi::HOOKS
            .iter()
            .copied()
            .chain(model::budget::METERED.map(|(_, metered)| metered))
            .chain([model::budget::ARRIVE, model::budget::TOUCH])
    };
    let is_lock_hook = |name: &str| name != abi::ORDER.name && hooks().any(|hook| hook.name == name);
    one.is_call() && !one.called().as_function().is_some_and(|callee| callee.is_intrinsic() || is_lock_hook(&callee.name()))
}
