//! Associates data with its mutex, and recognizes accesses that cannot be concurrent, as during construction and destruction.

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

    /// Whether an access is to the mutex's own object, or to a global if the mutex is one. Other memory may have been handed over.
    pub(super) fn lies_beside_mutex(&self, reached: &Reached) -> bool {
        let is_beside = |(at, _): (&Pointer, bool)| match &self.owner {
            Name::Field(field) => at.hops.last().is_some_and(|hop| hop.fields.contains(field)) && !matches!(at.root, Root::Unknown(_)),
            Name::Global(_) => at.hops.len() == 1,
        };
        self.owner.record() == self.mutex.record() && reached.access().is_some_and(is_beside)
    }
}

/// Whether nothing protects an access but the mutexes that it seems to hold: no unknown caller's, none under a condition, and no start or
/// join of a thread in its function.
pub(super) fn holds_no_more(version: &Version<'_>, reached: &Reached) -> bool {
    let is_conditional = reached.stack.iter().any(|frame| {
        let mut here = version.facts[frame.function].sites.iter().filter(|site| site.stack[0] == *frame);
        here.any(|site| site.held.len() > reached.held.len())
    });
    !is_conditional && version.starts_unlocked(reached.stack[0].function) && !version.directs_threads(reached.frame().function)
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
