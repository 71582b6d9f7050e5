//! Coverage: if a patch puts racing data under a mutex, every access to that data holds the mutex, whether it ran or not.
//!
//! Left to exploration are the accesses that no other thread can meet: while the object is made or ended, and in a function that itself
//! starts or joins the threads.

use std::collections::{BTreeMap, BTreeSet};

use outline::Role;

use crate::code::FunctionId;
use crate::compared::Compared;
use crate::data::{Data, Leaf};
use crate::flow::pointer::{Name, Pointer, Root};
use crate::flow::site::{Act, Site};
use crate::mutexes::Under;
use crate::verdict::{Refusal, Rule};
use crate::version::Version;
use crate::walk::Reached;
use crate::witness::Witness;

/// The racing data that has more accesses under a mutex after the patch than before.
pub(super) struct Claims {
    claims: BTreeMap<Leaf, BTreeSet<Claim>>,
    /// The accesses of the patched build to that data.
    accesses: BTreeMap<Leaf, Vec<Reached>>,
}

/// A mutex, and the name through which it reaches the data. A list that guards itself in one owner need not in another.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Claim {
    mutex: Name,
    owner: Name,
}

impl Claims {
    pub(super) fn of(compared: &Compared<'_>) -> Self {
        let (before, after) = (&compared.before.version, &compared.after.version);
        let weight = |version: &Version<'_>, holder: FunctionId| {
            let holds = version.facts[holder].sites.iter().flat_map(|site| &site.held);
            holds.map(|hold| 1 + usize::from(!hold.is_shared)).sum::<usize>()
        };
        let is_edited = |holder| {
            compared.after.changed_lines(holder).next().is_some()
                || compared.earlier(holder).is_none_or(|earlier| weight(before, earlier) != weight(after, holder))
        };
        let holders: Vec<FunctionId> = after.standing().filter(|&holder| weight(after, holder) > 0 && is_edited(holder)).collect();
        let mut known = covered(compared, before, holders.iter().filter_map(|&holder| compared.earlier(holder)));
        // A function that takes over the critical section of a callee protects nothing new.
        for (&holder, earlier) in holders.iter().filter_map(|holder| Some((holder, compared.earlier(*holder)?))) {
            let kept: BTreeSet<FunctionId> = after.facts[holder].callees.iter().filter_map(|&callee| compared.earlier(callee)).collect();
            let dropped = before.facts[earlier].callees.difference(&kept).copied();
            covered(compared, before, dropped).into_iter().for_each(|(key, places)| *known.entry(key).or_default() += places);
        }
        let mut claims = BTreeMap::<Leaf, BTreeSet<Claim>>::new();
        for (key, places) in covered(compared, after, holders.into_iter()) {
            if places > known.get(&key).copied().unwrap_or(0) {
                claims.entry(key.0).or_default().insert(key.1);
            }
        }
        for (leaf, claims) in &mut claims {
            // Beside the elements of its container, a function may read another object of their type, such as a key.
            let has_owner: BTreeSet<Name> =
                claims.iter().filter(|claim| claim.owner != leaf.name).map(|claim| claim.mutex.clone()).collect();
            claims.retain(|claim| {
                claim.owner != leaf.name || leaf.name.record() == claim.mutex.record() || !has_owner.contains(&claim.mutex)
            });
        }
        let claimed = Data { leaves: claims.keys().cloned().collect(), names: compared.racing.names.clone() };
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
        self.claims.values().flatten().map(|claim| [&claim.owner, &claim.mutex]).collect()
    }

    /// An access that holds none of the mutexes which could cover its data.
    pub(super) fn uncovered(&self, compared: &Compared<'_>) -> Option<Refusal> {
        let after = &compared.after.version;
        for (leaf, claims) in &self.claims {
            for claim in claims {
                let is_owned = |reached: &&Reached| reached.access().is_some_and(|(at, _)| at.names().any(|name| name == claim.owner));
                let all = self.accesses.get(leaf).map_or(&[][..], Vec::as_slice);
                let mut shared: Vec<&Reached> =
                    all.iter().filter(is_owned).filter(|reached| !is_unshared(compared, claim, reached, all)).collect();
                shared.retain(|reached| !self.is_run_by_guarded(after, claim, reached));
                if is_optional(compared, &claim.mutex) {
                    let held: BTreeSet<_> = shared.iter().filter(|own| holds(compared, own, &claim.mutex)).map(|own| &own.stack).collect();
                    shared.retain(|own| holds(compared, own, &claim.mutex) || !held.contains(&own.stack));
                }
                // Data that the patch makes atomic may be read without the mutex.
                let is_atomic = shared.iter().all(|reached| matches!(reached.act, Act::Access { is_atomic: true, .. }));
                let mutexes: BTreeSet<Name> =
                    shared.iter().flat_map(|reached| &reached.held).filter_map(|hold| compared.guards.name(&hold.mutex)).collect();
                if is_atomic || mutexes.iter().any(|mutex| shared.iter().all(|reached| holds(compared, reached, mutex))) {
                    continue;
                }
                let Some(bare) = shared.iter().find(|reached| !holds(compared, reached, &claim.mutex)) else { continue };
                let (data, mutex) = (leaf.name.told(&after.code), compared.told(Some(&claim.mutex)));
                let (function, writes) =
                    (after.code.functions[bare.frame().function].name(), bare.access().is_some_and(|(_, writes)| writes));
                let message =
                    format!("guards {data} with {mutex}, but {function} still {} it without that", if writes { "writes" } else { "reads" });
                return Some(Refusal::new(Rule::Coverage, message).at(after.lines(&bare.stack)));
            }
        }
        None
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

/// How many accesses to racing data some functions make under each of their mutexes. One under an exclusive lock counts twice.
fn covered(compared: &Compared<'_>, version: &Version<'_>, holders: impl Iterator<Item = FunctionId>) -> BTreeMap<(Leaf, Claim), usize> {
    let (racing, mut places) = (&compared.racing, BTreeMap::<(Leaf, Claim), BTreeSet<_>>::new());
    let all: Vec<Under> =
        version.searching(racing, |search| holders.flat_map(|holder| version.under(&compared.guards, holder, search)).collect());
    for Under { hold, mutex, reached, .. } in all {
        let Some(((at, _), mutex)) = reached.access().zip(mutex) else { continue };
        let Some(leaf) = at.leaf().filter(|leaf| racing.leaves.contains(leaf)) else { continue };
        let claim = Claim { owner: owner(at, &mutex), mutex };
        // Another list or vector than the one that races.
        if racing.names.contains(&claim.owner) {
            let weights = [false].into_iter().chain((!hold.is_shared).then_some(true));
            places.entry((leaf, claim)).or_default().extend(weights.map(|weight| (reached.stack[0], *reached.frame(), weight)));
        }
    }
    places.into_iter().map(|(key, places)| (key, places.len())).collect()
}

/// The field beside the mutex that leads to some memory; or else the global; or else the memory's own field.
fn owner(at: &Pointer, mutex: &Name) -> Name {
    let beside = at.names().rev().find(|name| name.record().is_some() && name.record() == mutex.record());
    let global = at.names().next().filter(|name| name.record().is_none());
    beside.or(global).or_else(|| at.names().next_back()).expect("the data has a name")
}

/// Whether the original takes a mutex only under a condition, as a library does that can also run without threads.
fn is_optional(compared: &Compared<'_>, mutex: &Name) -> bool {
    let before = &compared.before.version;
    before.standing().any(|function| {
        let accesses = before.own_sites(function).filter(|site| matches!(site.act, Act::Access { writes: true, .. }));
        let (held, bare): (Vec<&Site>, Vec<&Site>) =
            accesses.partition(|site| site.held.iter().any(|hold| compared.guards.name(&hold.mutex).as_ref() == Some(mutex)));
        held.iter().any(|one| bare.iter().any(|other| one.place == other.place))
    })
}

/// A reader's hold covers no write.
fn holds(compared: &Compared<'_>, reached: &Reached, mutex: &Name) -> bool {
    let writes = matches!(reached.act, Act::Access { writes: true, is_atomic: false, .. });
    reached.held.iter().any(|hold| compared.guards.name(&hold.mutex).as_ref() == Some(mutex) && !(hold.is_shared && writes))
}

/// Whether no other thread can have the object at an access. `all` are the accesses to its data.
fn is_unshared(compared: &Compared<'_>, claim: &Claim, reached: &Reached, all: &[Reached]) -> bool {
    let (version, Some((at, _))) = (&compared.after.version, reached.access()) else { return false };
    let (code, innermost) = (&version.code, reached.frame().function);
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
    // Set-up and tear-down of a module: what ran only before or after the threads, and does not depend on what it finds. Code
    // that takes a mutex expects other threads.
    let is_alone = |function: FunctionId| compared.witness.ran.get(&*code.functions[function].symbol) == Some(&false);
    let own = || all.iter().filter(|other| other.frame().function == innermost);
    let frees =
        version.own_sites(innermost).any(|site| matches!(&site.act, Act::Free(block) if block.names().any(|name| name == claim.owner)));
    let sets_up = frees || own().all(|other| other.access().is_some_and(|(_, writes)| writes));
    let is_closed = version.is_beside_main(innermost) && (matches!(at.root, Root::Global(_)) && code.functions[innermost].scope.is_empty());
    let is_directed = reached.stack.iter().rposition(|frame| version.directs_threads(frame.function)).is_some_and(|depth| {
        reached.stack[depth + 1..].iter().all(|frame| code.is_local(frame.function) && code.functions[frame.function].scope.is_empty())
    });
    // The compiler puts the initializers of globals into this section.
    let is_initializer = code.symbols[&code.functions[innermost].symbol].definition.is_some_and(|(own, _)| own.section == ".text.startup");
    at.is_private()
        || is_initializer
        || is_directed
        || reached.stack.iter().any(|frame| makes_or_ends(frame.function))
        || (is_alone(innermost) && reached.held.is_empty() && (sets_up || is_closed))
}
