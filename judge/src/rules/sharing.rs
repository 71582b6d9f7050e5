//! Which data belongs to a mutex, and when no other thread can have it.

use outline::Role;

use crate::code::FunctionId;
use crate::compared::Compared;
use crate::flow::pointer::{Name, Pointer, Root};
use crate::flow::site::{Act, Site};
use crate::version::Version;
use crate::walk::Reached;

/// A mutex, and the name through which it reaches some data. A list that guards itself in one owner need not in another.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Claim {
    pub(super) mutex: Name,
    pub(super) owner: Name,
}

impl Claim {
    /// The owner is the field beside the mutex that leads to the memory; or else the global; or else the memory's own field.
    pub(super) fn of(at: &Pointer, mutex: Name) -> Self {
        let beside = at.names().rev().find(|name| name.record().is_some() && name.record() == mutex.record());
        let global = at.names().next().filter(|name| name.record().is_none());
        Self { owner: beside.or(global).or_else(|| at.names().next_back()).expect("the data has a name"), mutex }
    }

    /// Whether an access is certainly to shared memory, with no other mutexes than it seems to hold. What lies behind a pointer may have been
    /// handed over, a function that starts or joins threads may run without them, and a lock under a condition may be a caller's.
    pub(super) fn is_certain_at(&self, version: &Version<'_>, reached: &Reached) -> bool {
        let (Some((at, _)), frame) = (reached.access(), reached.frame()) else { return false };
        let is_beside = match &self.owner {
            Name::Field(field) => at.hops.last().is_some_and(|hop| hop.fields.contains(field)),
            Name::Global(_) => at.hops.len() == 1,
        };
        let is_conditional = reached.stack.iter().any(|frame| {
            let mut here = version.facts[frame.function].sites.iter().filter(|site| site.stack[0] == *frame);
            here.any(|site| site.held.len() > reached.held.len())
        });
        is_beside
            && self.owner.record() == self.mutex.record()
            && !matches!(at.root, Root::Unknown(_))
            && !is_conditional
            && version.starts_unlocked(reached.stack[0].function)
            && !version.directs_threads(frame.function)
    }
}

/// Whether an access comes while its object is made or ended.
pub(super) fn is_made_or_ended(compared: &Compared<'_>, version: &Version<'_>, claim: &Claim, reached: &Reached) -> bool {
    let (code, Some((at, _))) = (&version.code, reached.access()) else { return false };
    let makes_or_ends = |function: FunctionId| {
        let own = &code.functions[function];
        let is_of_object = own.outline.role != Role::Plain && at.names().any(|name| name.record() == Some(&own.scope));
        let is_entered_for_it = own.outline.role != Role::Plain && function == reached.stack[0].function && at.root == Root::Parameter(0);
        let manages = |site: &Site| match &site.act {
            Act::Initialize { .. } if site.stack.iter().skip(1).any(|callee| version.initializes_lazily(callee.function)) => false,
            Act::Initialize { mutex, .. } | Act::Destroy(mutex) => compared.guards.name(mutex).as_ref() == Some(&claim.mutex),
            Act::Free(block) => {
                block.hops.len() == 1
                    && block.fields().next().is_none()
                    && matches!(block.root, Root::Parameter(_))
                    && claim.owner.record().is_some()
            }
            _ => false,
        };
        is_of_object || is_entered_for_it || (&*own.symbol != "main" && version.facts[function].sites.iter().any(manages))
    };
    // The compiler puts the initializers of globals into this section.
    let is_initializer =
        code.symbols[&code.functions[reached.frame().function].symbol].definition.is_some_and(|(own, _)| own.section == ".text.startup");
    at.is_private() || is_initializer || reached.stack.iter().any(|frame| makes_or_ends(frame.function))
}
