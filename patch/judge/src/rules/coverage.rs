//! Coverage: if a patch puts racing data under a mutex, every access to that data holds the mutex, whether it ran or not.
//!
//! Accesses that are presumably not concurrent are left to exploration: those during the object's construction or destruction, and those in
//! a function that itself starts or joins the threads.

use std::collections::{BTreeMap, BTreeSet};

use predictor::ordered::Gather;

use super::sharing::{Claim, holds_no_more, is_made_or_ended};
use crate::code::FunctionId;
use crate::compared::{Build, Compared};
use crate::data::{Data, Leaf};
use crate::flow::pointer::{Name, Pointer, Root};
use crate::flow::site::{Act, Frame, Hold, Site};
use crate::mutexes::Under;
use crate::verdict::{Finding, Refusal, Rule, gravest};
use crate::version::Version;
use crate::walk::{Reached, Search};
use crate::witness::Witness;

/// The racing data of which a patch puts some access under a mutex.
pub(super) struct Claims {
    claims: BTreeMap<Leaf, BTreeSet<Claim>>,
    /// The accesses of the patched build to that data.
    accesses: BTreeMap<Leaf, Vec<Reached>>,
}

/// An access under a mutex, as both builds name it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Covered<'b> {
    leaf: Leaf,
    claim: Claim,
    /// The line of the mutex's holder; see [`Build::unchanged`].
    line: Option<(&'b str, usize)>,
    writes: bool,
    is_shared: bool,
}

impl Claims {
    pub(super) fn of(compared: &Compared<'_>) -> Self {
        let (after, mut claims) = (&compared.after.version, BTreeMap::<Leaf, BTreeSet<Claim>>::new());
        let (before, racing) = (&compared.before.version, &compared.racing);
        for (leaf, claim) in before.searching(racing, |old| after.searching(racing, |new| newly_covered(compared, [old, new]))) {
            claims.entry(leaf).or_default().insert(claim);
        }
        for (leaf, claims) in &mut claims {
            // Beside the elements of its container, a function may read another object of their type, such as a key.
            let has_owner: BTreeSet<Name> =
                claims.iter().filter(|claim| claim.owner != leaf.name).map(|claim| claim.mutex.clone()).gather();
            claims.retain(|claim| {
                claim.owner != leaf.name || leaf.name.record() == claim.mutex.record() || !has_owner.contains(&claim.mutex)
            });
        }
        let claimed = Data { leaves: claims.keys().cloned().gather(), names: compared.racing.names.clone() };
        Self { claims, accesses: after.accesses_to(&claimed) }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.claims.is_empty()
    }

    pub(super) fn data(&self) -> impl Iterator<Item = &Name> {
        self.claims.keys().map(|leaf| &leaf.name)
    }

    /// The variables through which the data is reached, each with its mutex.
    pub(super) fn guarded(&self) -> BTreeSet<[&Name; 2]> {
        self.claims.values().flatten().map(|claim| [&claim.owner, &claim.mutex]).gather()
    }

    /// An access that holds none of the mutexes which could cover its data.
    pub(super) fn uncovered(&self, compared: &Compared<'_>) -> Option<Finding> {
        let (after, mut found) = (&compared.after.version, Vec::new());
        for (leaf, claims) in &self.claims {
            for claim in claims {
                let is_owned = |reached: &&Reached| reached.access().is_some_and(|(at, _)| at.names().any(|name| name == claim.owner));
                let all = self.accesses.get(leaf).map_or(&[][..], Vec::as_slice);
                let mut shared: Vec<&Reached> =
                    all.iter().filter(is_owned).filter(|reached| !is_made_or_ended(compared, after, claim, reached)).collect();
                shared.retain(|reached| !is_directed(after, reached) && !self.is_run_by_guarded(after, claim, reached));
                if compared.before.version.is_optional(&compared.guards, &claim.mutex) {
                    let held: BTreeSet<_> = shared.iter().filter(|own| holds(compared, own, &claim.mutex)).map(|own| &own.stack).gather();
                    shared.retain(|own| holds(compared, own, &claim.mutex) || !held.contains(&own.stack));
                }
                // Data that the patch makes atomic may be read without the mutex.
                let is_atomic = shared.iter().all(|reached| matches!(reached.act, Act::Access { is_atomic: true, .. }));
                let mutexes: BTreeSet<Name> =
                    shared.iter().flat_map(|reached| &reached.held).filter_map(|hold| compared.guards.name(&hold.mutex)).gather();
                if is_atomic || mutexes.iter().any(|mutex| shared.iter().all(|reached| holds(compared, reached, mutex))) {
                    continue;
                }
                let bare = shared.iter().filter(|reached| !holds(compared, reached, &claim.mutex));
                let bare = bare.map(|bare| (bare, bare.held.is_empty() && writes_beside_section(compared, claim, bare)));
                let Some((bare, is_certain)) = bare.min_by_key(|(_, is_certain)| !is_certain) else { continue };
                let (data, mutex) = (leaf.name.told(&after.code), compared.told(Some(&claim.mutex)));
                let (function, writes) =
                    (after.code.functions[bare.frame().function].name(), bare.access().is_some_and(|(_, writes)| writes));
                let message = format!(
                    "guards {data} with {mutex}, but {function} still {} it without that mutex",
                    if writes { "writes" } else { "reads" }
                );
                found.push(Refusal::new(Rule::Coverage, message).at(after.lines(&bare.stack)).proved_if(is_certain));
            }
        }
        gravest(found)
    }

    /// Whether an access is to an argument of a function that only guarded data is given, as a sorted vector is its comparator.
    /// The function then runs when that data is used, and those uses are covered on their own account.
    fn is_run_by_guarded(&self, version: &Version<'_>, claim: &Claim, reached: &Reached) -> bool {
        let entry = reached.stack[0].function;
        let is_guarded = |name: Name| self.claims.values().flatten().any(|own| own.mutex == claim.mutex && own.owner == name);
        reached.access().is_some_and(|(at, _)| matches!(at.root, Root::Parameter(_)))
            && version.is_given_only_to(entry, |object| object.names().any(is_guarded))
    }

    pub(super) fn race_left(&self, compared: &Compared<'_>, patched: &Witness) -> Option<Refusal> {
        let after = &compared.after.version;
        let racing = after.accesses_at(patched.racing.iter().map(|side| after.stack(side)));
        let is_claimed = |at: &Pointer| self.claims.get(&at.leaf()?)?.iter().find(|claim| at.names().any(|name| name == claim.owner));
        let written = Data::written(&racing).leaves;
        let found = racing.iter().filter_map(|reached| Some((reached, reached.access()?.0.leaf()?, is_claimed(reached.access()?.0)?)));
        let found = found.filter(|(_, leaf, _)| written.contains(leaf));
        let (reached, leaf, claim) = found.min_by_key(|(reached, _, claim)| holds(compared, reached, &claim.mutex))?;
        let message =
            format!("guards {} with {}, but a data race on it is left", leaf.name.told(&after.code), compared.told(Some(&claim.mutex)));
        Some(Refusal::new(Rule::Coverage, message).at(after.lines(&reached.stack)))
    }
}

/// The racing data that an edited function accesses under a mutex as it did not before.
fn newly_covered(compared: &Compared<'_>, [old, new]: [&Search<'_>; 2]) -> Vec<(Leaf, Claim)> {
    let (before, after, mut found) = (&compared.before, &compared.after, Vec::new());
    // An edit of a wrapper changes what its callers hold.
    let is_wrapper = |callee: &FunctionId| after.edited.contains(callee) && after.version.facts[*callee].is_wrapper;
    let is_edited = |&own: &FunctionId| after.edited.contains(&own) || after.version.facts[own].callees.iter().any(is_wrapper);
    for holder in after.version.standing().filter(is_edited) {
        let mut known = BTreeSet::new();
        if let Some(earlier) = compared.earlier(holder) {
            known = covered(compared, before, old, earlier);
            // A function that takes over the critical section of a callee protects nothing new.
            let kept = after.version.facts[holder].callees.iter().filter_map(|&callee| compared.earlier(callee)).gather();
            let taken = before.version.facts[earlier].callees.difference(&kept).flat_map(|&callee| covered(compared, before, old, callee));
            known.extend(taken.flat_map(|own| [Covered { line: None, ..own.clone() }, own]));
            // Of several rewritten accesses, the one under the mutex may be one that was not.
            for site in before.version.own_sites(earlier).filter(|site| site.held.is_empty() && before.unchanged(&site.stack[0]).is_none())
            {
                let Act::Access { at, writes, .. } = &site.act else { continue };
                known.retain(|own| own.line.is_some() || own.writes != *writes || at.leaf().as_ref() != Some(&own.leaf));
            }
        }
        found.extend(covered(compared, after, new, holder).difference(&known).map(|own| (own.leaf.clone(), own.claim.clone())));
    }
    found
}

/// The accesses to racing data under the mutexes of one function. One under an exclusive lock is also one under a shared lock.
fn covered<'b>(compared: &Compared<'_>, build: &'b Build<'_>, search: &Search<'_>, holder: FunctionId) -> BTreeSet<Covered<'b>> {
    let (racing, version, mut found) = (&compared.racing, &build.version, BTreeSet::new());
    for Under { hold, mutex, reached, .. } in version.under(&compared.guards, holder, search) {
        let Some(((at, writes), mutex)) = reached.access().zip(mutex) else { continue };
        let Some(leaf) = at.leaf().filter(|leaf| racing.leaves.contains(leaf)) else { continue };
        let own =
            Covered { leaf, claim: Claim::of(at, mutex), line: build.unchanged(&reached.stack[0]), writes, is_shared: hold.is_shared };
        // Another list or vector than the one that races.
        if racing.names.contains(&own.claim.owner) {
            found.extend([Covered { is_shared: true, ..own.clone() }, own]);
        }
    }
    found
}

/// A reader's hold covers no write.
fn holds(compared: &Compared<'_>, reached: &Reached, mutex: &Name) -> bool {
    let writes = matches!(reached.act, Act::Access { writes: true, is_atomic: false, .. });
    reached.held.iter().any(|hold| compared.guards.name(&hold.mutex).as_ref() == Some(mutex) && !(hold.is_shared && writes))
}

/// Whether an access is made by a function that starts or joins the threads, or by a local helper of it. Exploration judges those.
fn is_directed(version: &Version<'_>, reached: &Reached) -> bool {
    let is_helper = |frame: &Frame| version.code.is_local(frame.function) && version.code.functions[frame.function].scope.is_empty();
    let director = reached.stack.iter().rposition(|frame| version.directs_threads(frame.function));
    director.is_some_and(|depth| reached.stack[depth + 1..].iter().all(is_helper))
}

/// Whether an access is a write in a function that takes the mutex at another place, and so expects other threads.
fn writes_beside_section(compared: &Compared<'_>, claim: &Claim, reached: &Reached) -> bool {
    let (version, Act::Access { at, writes: true, is_atomic: false }) = (&compared.after.version, &reached.act) else { return false };
    let sites = || version.facts[reached.frame().function].sites.iter();
    let own: Vec<&Site> =
        sites().filter(|site| site.stack == [*reached.frame()] && site.act.pointers().any(|own| own.leaf() == at.leaf())).collect();
    let is_its = |hold: &Hold| {
        let is_of_object = own.iter().flat_map(|site| site.act.pointers()).any(|at| at.root == hold.mutex.root);
        compared.guards.name(&hold.mutex).as_ref() == Some(&claim.mutex) && (is_of_object || claim.mutex.record().is_none())
    };
    claim.lies_beside_mutex(reached)
        && holds_no_more(version, reached)
        && sites().any(|site| matches!(&site.act, Act::Acquire { hold, .. } if is_its(hold)))
}
