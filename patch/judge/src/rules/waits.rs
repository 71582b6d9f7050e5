//! Checks that a lost wake-up is fixed everywhere: if a patch makes one function test a flag under the mutex that it waits with, every
//! function that waits for that flag must do so.
//!
//! The `coverage` rule is not enough: it applies only to data races, and such a flag is often atomic.

use std::collections::BTreeMap;

use crate::code::FunctionId;
use crate::compared::Compared;
use crate::data::{Data, Leaf};
use crate::flow::site::Act;
use crate::verdict::{Refusal, Rule};
use crate::version::Version;
use crate::walk::Reached;

pub(super) fn check(compared: &Compared<'_>) -> Option<Refusal> {
    let (before, after, data) = (&compared.before.version, &compared.after.version, Data::written(&compared.failing));
    let is = Some(blind_waiters(after, &data)).filter(|is| !is.is_empty())?;
    let was = blind_waiters(before, &data);
    let is_mended = |(function, leaf): &(FunctionId, Leaf)| {
        after.code.function(&before.code.functions[*function].symbol).is_some_and(|own| !is.contains_key(&(own, leaf.clone())))
    };
    let ((function, leaf), read) = is.iter().find(|((_, leaf), _)| was.keys().any(|old| old.1 == *leaf && is_mended(old)))?;
    let (name, function) = (leaf.name.told(&after.code), after.code.functions[*function].name());
    let message =
        format!("tests {name} under the condition variable's mutex, but {function} still tests it only outside that mutex before waiting");
    Some(Refusal::new(Rule::Coverage, message).at(after.lines(&read.stack)))
}

/// The functions that read some data in their own lines, then take a mutex and wait, and never read it under a mutex; with such a read.
fn blind_waiters(version: &Version<'_>, data: &Data) -> BTreeMap<(FunctionId, Leaf), Reached> {
    let mut found = BTreeMap::new();
    for function in version.standing() {
        let sites = &version.facts[function].sites;
        let Some(wait) = version.own_sites(function).filter(|site| matches!(site.act, Act::Wait(_))).last() else { continue };
        if !sites.iter().any(|site| matches!(site.act, Act::Acquire { .. }) && site.place < wait.place) {
            continue;
        }
        let all = version.searching(data, |search| version.walk(sites.iter(), search));
        let read = |reached: &Reached| reached.access().filter(|(_, writes)| !writes)?.0.leaf().filter(|leaf| data.leaves.contains(leaf));
        for reached in version.own_sites(function).filter(|site| site.place < wait.place).map(Reached::of) {
            let is_locked = |leaf: &Leaf| all.iter().any(|other| !other.held.is_empty() && read(other).as_ref() == Some(leaf));
            found.extend(read(&reached).filter(|leaf| !is_locked(leaf)).map(|leaf| ((function, leaf), reached)));
        }
    }
    found
}
