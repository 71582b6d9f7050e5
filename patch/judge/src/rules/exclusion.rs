//! Exclusion is kept: two conflicting accesses that held a common mutex before a patch still do, whether they ran or not.

use std::collections::{BTreeMap, BTreeSet};

use predictor::ordered::{Gather, set_of};

use super::sharing::{Claim, holds_no_more, is_made_or_ended};
use crate::code::FunctionId;
use crate::compared::{Build, Compared};
use crate::data::{Data, Leaf};
use crate::flow::pointer::{Name, Root};
use crate::flow::site::{Act, Facts, Frame, Hold, Site};
use crate::verdict::{Finding, Refusal, Rule, gravest};
use crate::walk::{Reached, Search};

/// An access that other threads can meet.
struct Shared<'r> {
    reached: &'r Reached,
    function: String,
    /// Its entry, if that is edited.
    entry: Option<&'r str>,
    /// See [`Build::unchanged`].
    line: Option<(&'r str, usize)>,
    kind: Kind,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Kind {
    writes: bool,
    is_atomic: bool,
    /// Each mutex, and whether it is held as a reader.
    held: BTreeSet<(Option<Name>, bool)>,
}

impl Kind {
    /// A mutex without a name may be any.
    fn races_with(&self, other: &Self) -> bool {
        let excludes = |(mutex, is_shared): &(Option<Name>, bool)| {
            other.held.iter().any(|own| (own.0 == *mutex || own.0.is_none() || mutex.is_none()) && !(own.1 && *is_shared))
        };
        (self.writes || other.writes) && !(self.is_atomic && other.is_atomic) && !self.held.iter().any(excludes)
    }
}

pub(super) fn check(compared: &Compared<'_>) -> Option<Finding> {
    let guarded = guarded(compared);
    let data =
        Data { leaves: guarded.iter().map(|own| own.0.clone()).gather(), names: guarded.iter().map(|own| own.1.owner.clone()).gather() };
    let [before, after] = [&compared.before, &compared.after].map(|build| {
        let mut all = build.version.accesses_to(&data);
        // A walk enters a helper only for the first of its callers that hold the same mutexes.
        for &entry in build.edited.intersection(&build.version.entries) {
            for (leaf, own) in build.version.accesses_from(&set_of([entry]), &data) {
                all.entry(leaf).or_default().extend(own);
            }
        }
        all
    });
    let mutexes: BTreeSet<&Name> = guarded.iter().map(|own| &own.1.mutex).gather();
    let optional: BTreeSet<&Name> =
        mutexes.into_iter().filter(|mutex| compared.before.version.is_optional(&compared.guards, mutex)).gather();
    let [was_covered, is_covered] = [&compared.before.version, &compared.after.version].map(|version| {
        let sites = version.project().filter(|_| !optional.is_empty()).flat_map(|function| &version.facts[function].sites);
        let holds = sites.flat_map(|site| site.held.iter().map(|hold| (site.stack[0], &hold.mutex)));
        holds.filter_map(|(frame, mutex)| Some((frame, *optional.get(&compared.guards.name(mutex)?)?))).gather::<BTreeSet<_>>()
    });
    gravest(guarded.iter().filter_map(|(leaf, claim)| {
        let old = shared(compared, &compared.before, claim, &was_covered, before.get(leaf)?);
        lost(compared, (leaf, claim), &old, &shared(compared, &compared.after, claim, &is_covered, after.get(leaf)?))
    }))
}

/// What the edited functions of the original, and those that they call, use under their mutexes.
fn guarded(compared: &Compared<'_>) -> BTreeSet<(Leaf, Claim)> {
    let (version, edited) = (&compared.before.version, &compared.before.edited);
    let holders: BTreeSet<FunctionId> = edited.iter().flat_map(|&own| &version.facts[own].callees).chain(edited).copied().gather();
    let is_access = |site: &Site| matches!(site.act, Act::Access { .. });
    let search = Search { is_wanted: &is_access, enters: &|_, _| true, notable: &BTreeSet::new() };
    let all = holders.into_iter().flat_map(|holder| version.under(&compared.guards, holder, &search));
    let claims = all.filter_map(|under| {
        let (at, _) = under.reached.access().filter(|(at, _)| !at.is_private())?;
        Some((at.leaf()?, Claim::of(at, under.mutex.clone()?)))
    });
    let leaked = mended_leaks(compared);
    claims.filter(|(_, claim)| claim.owner != claim.mutex && !leaked.contains(&claim.mutex)).gather()
}

/// The mutexes that an edited function still takes, and no longer leaves locked. What followed it in the original held them by accident.
fn mended_leaks(compared: &Compared<'_>) -> BTreeSet<Name> {
    let (before, after) = (&compared.before.version, &compared.after.version);
    let left = |facts: &Facts| -> BTreeSet<Name> {
        facts.imbalances.iter().filter(|own| own.is_held).filter_map(|own| compared.guards.name(&own.mutex)).gather()
    };
    let mended = compared.edited().filter(|&(function, _)| after.facts[function].locks());
    mended.flat_map(|(function, earlier)| &left(&before.facts[earlier]) - &left(&after.facts[function])).gather()
}

/// `covered` has the places that may hold a mutex which the original takes only under a condition. Their ways without it do not count.
fn shared<'r>(
    compared: &Compared<'_>,
    build: &'r Build<'_>,
    claim: &Claim,
    covered: &BTreeSet<(Frame, &Name)>,
    accesses: &'r [Reached],
) -> Vec<Shared<'r>> {
    let (version, mut found) = (&build.version, BTreeMap::new());
    let is_it = |hold: &Hold| compared.guards.name(&hold.mutex).as_ref() == Some(&claim.mutex);
    let is_skipped = |own: &Reached| own.stack.iter().any(|&frame| covered.contains(&(frame, &claim.mutex))) && !own.held.iter().any(is_it);
    for reached in accesses.iter().filter(|reached| !is_skipped(reached)) {
        let Act::Access { ref at, writes, is_atomic } = reached.act else { continue };
        let is_own = matches!(&at.root, Root::Global(own) if version.code.variable(own).is_some_and(|own| own.is_thread_local));
        let is_unshared =
            || at.is_private() || at.is_taken_out() || (reached.held.is_empty() && is_made_or_ended(compared, version, claim, reached));
        if at.names().any(|name| name == claim.owner) && !is_own && !is_unshared() {
            let held = reached.held.iter().map(|hold| (compared.guards.name(&hold.mutex), hold.is_shared)).gather();
            let (frame, kind) = (reached.frame(), Kind { writes, is_atomic, held });
            let (function, line) = (version.code.functions[frame.function].name(), build.unchanged(frame));
            let entry = build.edited.get(&reached.stack[0].function).map(|&own| &*version.code.functions[own].symbol);
            let key = (frame, entry, kind.clone(), version.starts_unlocked(reached.stack[0].function));
            found.entry(key).or_insert(Shared { reached, function, entry, line, kind });
        }
    }
    found.into_values().collect()
}

/// An access that has lost a hold, and can now meet one that it could not meet before.
fn lost(compared: &Compared<'_>, (leaf, claim): (&Leaf, &Claim), old: &[Shared<'_>], new: &[Shared<'_>]) -> Option<Finding> {
    let after = &compared.after.version;
    // The original's accesses in the same line, from the same entry if there are any; or else in the same function, or else all.
    let earlier = |own: &Shared<'_>| {
        let tests: [&dyn Fn(&&Shared<'_>) -> bool; 4] = [
            &|old| old.kind.writes == own.kind.writes && old.line.is_some() && old.line == own.line && old.entry == own.entry,
            &|old| old.kind.writes == own.kind.writes && old.line.is_some() && old.line == own.line,
            &|old| old.kind.writes == own.kind.writes && old.function == own.function,
            &|_| true,
        ];
        tests.iter().map(|test| old.iter().filter(test).map(|old| &old.kind).gather::<BTreeSet<_>>()).find(|all| !all.is_empty())
    };
    let new: Vec<_> = new.iter().filter_map(|own| Some((own, earlier(own)?))).collect();
    let holds =
        |kind: &Kind| kind.held.iter().any(|(mutex, is_shared)| mutex.as_ref() == Some(&claim.mutex) && !(*is_shared && kind.writes));
    let bare = new.iter().filter(|(own, was)| !holds(&own.kind) && was.iter().copied().all(holds));
    gravest(bare.filter_map(|(bare, _)| {
        let met =
            new.iter().filter(|(other, was)| bare.kind.races_with(&other.kind) && (holds(&other.kind) || was.iter().copied().all(holds)));
        let (other, _) = met.min_by_key(|(other, _)| (!holds(&other.kind), other.function == bare.function))?;
        let (data, mutex) = (leaf.name.told(&after.code), compared.told(Some(&claim.mutex)));
        let [does, meets] = [bare, other].map(|own| if own.kind.writes { "write" } else { "read" });
        let message =
            format!("lets {} {does} {data} without {mutex}, which protected it from the {meets} in {}", bare.function, other.function);
        // If no access holds the mutex any more, new code may synchronize in a way that is not seen.
        let is_only_deleted = bare.reached.stack.iter().all(|frame| compared.after.changed_lines(frame.function).next().is_none());
        // A shorter section may have handed its data over. Without any section, nothing has.
        let has_no_section = is_only_deleted && !bare.reached.stack.iter().any(|frame| after.facts[frame.function].locks());
        let is_certain = (holds(&other.kind) || is_only_deleted)
            && !bare.kind.is_atomic
            && holds_no_more(after, bare.reached)
            && (has_no_section || claim.lies_beside_mutex(bare.reached))
            && ((has_no_section && bare.kind.writes) || !makes_way(compared, claim, bare.reached));
        Some(Refusal::new(Rule::Coverage, message).at(after.lines(&bare.reached.stack)).proved_if(is_certain))
    }))
}

/// Whether the patch takes a wait, a lock or foreign code out from under the mutex on the way to an access. A deadlock is repaired so,
/// and a protocol then often protects what those calls use.
fn makes_way(compared: &Compared<'_>, claim: &Claim, reached: &Reached) -> bool {
    let nested = |build: &Build<'_>, holder: FunctionId| {
        build.nested.iter().filter(|under| under.reached.stack[0].function == holder && under.mutex.as_ref() == Some(&claim.mutex)).count()
    };
    let mut holders = reached.stack.iter().filter_map(|frame| Some((frame.function, compared.earlier(frame.function)?)));
    holders.any(|(holder, earlier)| nested(&compared.after, holder) < nested(&compared.before, earlier))
}
