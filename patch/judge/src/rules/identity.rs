//! A mutex excludes only if all threads reach the same one, and it is initialized once.
//!
//! Its *handle* is the pointer to it, or the flag of its initialization on first use. If the failure's accesses race though they hold a
//! mutex, and its handle races too, the bug is in that handle. A patch that protects only the data or one caller hides it from the test,
//! and leaves it in every other section of the mutex.

use std::collections::{BTreeMap, BTreeSet};

use predictor::ordered::Gather;

use super::coverage::Claims;
use crate::compared::{Build, Compared};
use crate::data::Leaf;
use crate::flow::pointer::Pointer;
use crate::flow::site::Act;
use crate::verdict::{Finding, Refusal, Rule};
use crate::witness::Witness;

/// The racing handles of a mutex that all of the failure's accesses to some racing data hold.
pub(super) fn racing_handles(compared: &Compared<'_>) -> BTreeSet<Leaf> {
    let (version, racing) = (&compared.before.version, &compared.racing.leaves);
    let accesses = || compared.failing.iter().filter_map(|own| Some((own.access()?.0.leaf().filter(|leaf| racing.contains(leaf))?, own)));
    let mut flags = BTreeSet::new();
    for (flag, store) in accesses().filter(|(_, own)| own.held.is_empty() && version.initializes_lazily(own.frame().function)) {
        for site in &version.facts[store.frame().function].sites {
            let Act::Initialize { mutex, .. } = &site.act else { continue };
            flags.extend(mutex.leaf().map(|mutex| (mutex.name, flag.clone())));
        }
    }
    let mut by_data = BTreeMap::<Leaf, BTreeSet<Leaf>>::new();
    for (data, reached) in accesses() {
        let mut own = BTreeSet::new();
        for mutex @ Pointer { root, hops } in reached.held.iter().map(|hold| &hold.mutex) {
            own.extend((1..hops.len()).filter_map(|end| Pointer { root: root.clone(), hops: hops[..end].to_vec() }.leaf()));
            own.extend(flags.iter().filter(|(name, _)| mutex.names().any(|part| part == *name)).map(|(_, flag)| flag.clone()));
        }
        // A pointer that also leads to the data keeps the two together.
        own.retain(|leaf| racing.contains(leaf) && reached.access().is_some_and(|(at, _)| at.names().all(|name| name != leaf.name)));
        by_data.entry(data).and_modify(|common| *common = &*common & &own).or_insert(own);
    }
    by_data.into_values().flatten().gather()
}

/// A lock function that sets one of those handles and stays as it is, while the patch puts the handle under a mutex of some caller.
pub(super) fn locked_by_caller(compared: &Compared<'_>, handles: &BTreeSet<Leaf>, claims: &Claims) -> Option<Finding> {
    let Build { version, edited, .. } = &compared.before;
    compared.failing.iter().find_map(|reached| {
        let (at, _) = reached.access().filter(|(_, writes)| *writes)?;
        let handle = handles.get(&at.leaf()?).filter(|own| claims.data().any(|name| *name == own.name))?;
        let within = &reached.stack[reached.stack.iter().position(|frame| version.facts[frame.function].is_wrapper)?..];
        let (wrapper, name) = (within[0].function, handle.name.told(&version.code));
        let message = format!(
            "locks around {}, which races on {name}; its mutex still excludes no other caller",
            version.code.functions[wrapper].name()
        );
        let is_unchanged = within.iter().all(|frame| !edited.contains(&frame.function));
        is_unchanged.then(|| Refusal::new(Rule::Owner, message).proved_if(!version.code.is_local(wrapper)))
    })
}

/// A store to one of those handles that still races in traces of the patched build, and is neither atomic nor under a mutex.
pub(super) fn race_left(compared: &Compared<'_>, handles: &BTreeSet<Leaf>, patched: &Witness) -> Option<Refusal> {
    let after = &compared.after.version;
    let stacks = patched.racing.iter().filter(|_| !handles.is_empty()).map(|side| after.stack(side));
    after.accesses_at(stacks).iter().filter(|reached| reached.held.is_empty()).find_map(|reached| {
        let Act::Access { at, writes: true, is_atomic: false } = &reached.act else { return None };
        let name = handles.get(&at.leaf()?)?.name.told(&after.code);
        let message = format!("leaves the data race on {name}, so two threads can still hold its mutex at once");
        Some(Refusal::new(Rule::Coverage, message).at(after.lines(&reached.stack)))
    })
}
