//! Phase 3: decides which observed pairs are *admitted*, that is, get a lock.
//!
//! Observations are grouped by variable and by frontier: the two nodes that contain the accesses in their innermost common call. A group
//! has the weakest atomicity observed. It is admitted unless another thread's write interleaved it (NONE), the program's locks already keep
//! it atomic, nothing could have interleaved it (`exposure`), or it is *refused*, with a reason for the report. A data race is not
//! required, since many real atomicity bugs have none.
//!
//! Limits: locks known only by number (`LockName::Other`) are compared within one run only, since numbers differ between runs. A class of
//! heap locks is assumed to be the accessed object's own lock, if the lock *instances* seen for the pair suggest so.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use model::ids::{SiteKey, VariableId};
use model::pair::Atomicity;
use model::plan::confidence;
use model::profile::{LockName, PairEvidence, PairKey, SiteEvidence};
use predictor::ordered::{Arrange, Gather, set_of};

use super::pair::{Admission, AdmittedPair, refusal};
use super::spin::refuse_spins;
use super::weaken::weakened;
use crate::base::sets::Set;
use crate::config::{Config, Reads};
use crate::paper::calls::summary::{Touch, Touching};
use crate::paper::evidence::meeting::Meetings;
use crate::paper::facts::{Facts, Place, node_text, region, site_text};

struct Group {
    evidence: PairEvidence,
    runs: u32,
    /// The accesses at both ends, which a call at an end hides.
    accesses: BTreeSet<SiteKey>,
}

/// Sorts the observed pairs.
pub(crate) fn admit(facts: &Facts<'_>, config: &Config) -> Admission {
    let mut admission = Admission::default();
    let common = common_locks(facts);
    admission.shared = shared_variables(facts);
    admission.unprotected = admission.shared.iter().filter(|variable| common.get(variable).is_none_or(|locks| locks.is_empty())).collect();
    let (groups, sundered) = group(facts, &mut admission);
    for (key, evidence) in sundered {
        let ends = (site_text(facts, key.head), site_text(facts, key.tail));
        admission.refused.push(refusal(facts, None, ends, evidence.seen, "its ends are not in one function"));
    }
    let meetings = Meetings::of(facts.evidence, facts.variables, |locks| trusted(facts, locks));
    let mut writing = Touching::of(facts.calls, facts.accesses, Touch::Writes);
    let observed = groups.iter().map(|(&place, group)| (place, group.evidence.atomicity)).gather();
    let weakened = match config.reads {
        Reads::Shared => weakened(facts, &mut writing, &observed),
        Reads::AsSeen => BTreeSet::new(),
    };
    for (place, group) in groups {
        sort_group(facts, config, place, &group, &meetings, &weakened, &mut admission);
    }
    refuse_spins(facts, &mut writing, &mut admission);
    admission.refused.arrange_by(Ord::cmp);
    admission.refused.dedup();
    admission
}

fn sort_group(
    facts: &Facts<'_>,
    config: &Config,
    place: Place,
    group: &Group,
    meetings: &Meetings<'_>,
    weakened: &BTreeSet<Place>,
    admission: &mut Admission,
) {
    let (variable, function, head, tail) = place;
    let evidence = &group.evidence;
    if evidence.atomicity == Atomicity::None {
        admission.interleaved += 1;
        return;
    }
    if facts.early.has(function, tail) {
        admission.early += 1;
        return;
    }
    let held = trusted(facts, &evidence.locks);
    let kept = if weakened.contains(&place) { Atomicity::Read } else { evidence.atomicity };
    if meetings.keep_out(variable, &group.accesses, &held, kept) {
        admission.guaranteed += 1;
        return;
    }
    if is_private(facts, variable, evidence, &admission.shared) && !meetings.met_an_end(&group.accesses) {
        admission.private += 1;
        return;
    }
    if !facts.exposure.contended.contains(variable) || is_handed_over(facts, variable, &group.accesses) {
        admission.handed_over += 1;
        return;
    }
    if config.reads == Reads::Shared && !facts.exposure.written.contains(variable) {
        admission.constant += 1;
        return;
    }
    let ends = (node_text(facts, function, head), node_text(facts, function, tail));
    let body = &facts.program.functions[function.index()];
    let why = if let Some(why) = &body.refused {
        Err(format!("its function cannot be instrumented: {why}"))
    } else if evidence.seen < config.support {
        Err(format!("seen fewer than {} times", config.support))
    } else if confidence(evidence.near) < config.confidence {
        Err(format!("its confidence score is below {} %", config.confidence))
    } else {
        region(facts, place)
    };
    match why {
        Ok((interior, except)) => admission.pairs.push(AdmittedPair {
            variable,
            function,
            head,
            tail,
            atomicity: kept,
            seen: evidence.seen,
            near: evidence.near,
            threads: evidence.threads,
            runs: group.runs,
            interior,
            except,
        }),
        Err(why) => admission.refused.push(refusal(facts, Some(variable), ends, evidence.seen, &why)),
    }
}

/// Whether the memory was one thread's until then: who comes to it later is not looked at. A global has one instance, so it is shared if it ever was; of a class of many instances
/// the pair itself must have met a shared one, unless it was seen too seldom to tell.
fn is_private(facts: &Facts<'_>, variable: VariableId, evidence: &PairEvidence, shared: &Set<VariableId>) -> bool {
    const ENOUGH_TO_TELL: u64 = 64;
    let one_instance = facts.variables.get(variable).is_single_instance();
    evidence.shared == 0 && (!shared.contains(variable) || (!one_instance && evidence.seen >= ENOUGH_TO_TELL))
}

/// Whether, of memory with many instances, a pair's accesses only ever ran on instances that no other thread could have come to at that
/// time, though others of the class are contended. Of a global this is asked for all its accesses together: what never ran may come at any time.
fn is_handed_over(facts: &Facts<'_>, variable: VariableId, accesses: &BTreeSet<SiteKey>) -> bool {
    let met = |site: &SiteKey| facts.evidence.sites.get(site).is_none_or(|site| site.concurrent);
    !facts.variables.get(variable).is_single_instance() && !accesses.iter().any(met)
}

fn group(facts: &Facts<'_>, admission: &mut Admission) -> (BTreeMap<Place, Group>, Vec<(PairKey, PairEvidence)>) {
    let mut groups: BTreeMap<Place, Group> = BTreeMap::new();
    let mut sundered = Vec::new();
    let no_set = |site| match facts.variables.of_site(site) {
        all if all.iter().any(|&v| facts.variables.get(v).is_set()) => {
            Cow::Owned(all.iter().copied().filter(|&v| !facts.variables.get(v).is_set()).collect())
        }
        all => all,
    };
    let of_addresses = facts.evidence.pairs.iter().map(|(key, seen)| (key, seen, no_set(key.first), no_set(key.second)));
    let of_sets = facts.joint.iter().flat_map(|observed| {
        let set: Cow<'_, [VariableId]> = Cow::Borrowed(core::slice::from_ref(&observed.correlated.variable));
        observed.pairs.iter().map(move |&(key, seen)| (key, seen, set.clone(), set.clone()))
    });
    for (key, (evidence, runs), first, second) in of_addresses.chain(of_sets) {
        let (Some(&(function, head)), Some(&(other, tail))) = (facts.sites.get(&key.head), facts.sites.get(&key.tail)) else {
            admission.unknown += 1;
            continue;
        };
        if function != other {
            sundered.push((*key, evidence.clone()));
            continue;
        }
        let both = first.iter().filter(|variable| second.contains(variable));
        if both.clone().next().is_none() {
            admission.unrelated += 1;
        }
        for &variable in both {
            groups
                .entry((variable, function, head, tail))
                .and_modify(|group| {
                    group.evidence.absorb(evidence);
                    group.runs = group.runs.max(*runs);
                    group.accesses.extend([key.first, key.second]);
                })
                .or_insert_with(|| Group { evidence: evidence.clone(), runs: *runs, accesses: set_of([key.first, key.second]) });
        }
    }
    (groups, sundered)
}

/// Per variable, the locks held at every execution of every site of it on shared memory.
fn common_locks(facts: &Facts<'_>) -> BTreeMap<VariableId, BTreeSet<LockName>> {
    let mut common: BTreeMap<VariableId, BTreeSet<LockName>> = BTreeMap::new();
    // An object that is out of reach needs no lock to be given back.
    let out_of_reach = |site: SiteKey, seen: &SiteEvidence| !seen.concurrent && facts.variables.gives_back(site);
    for (&site, evidence) in facts.evidence.sites.iter().filter(|(site, seen)| !out_of_reach(**site, seen)) {
        let Some(locks) = &evidence.locks else { continue };
        let locks = trusted(facts, locks);
        for &variable in facts.variables.of_site(site).iter() {
            common.entry(variable).and_modify(|known| known.retain(|lock| locks.contains(lock))).or_insert_with(|| locks.clone());
        }
    }
    common
}

fn trusted(facts: &Facts<'_>, locks: &BTreeSet<LockName>) -> BTreeSet<LockName> {
    let numbered = |lock: &LockName| matches!(lock, LockName::Other(_));
    locks.iter().filter(|lock| facts.evidence.runs <= 1 || !numbered(lock)).cloned().gather()
}

fn shared_variables(facts: &Facts<'_>) -> Set<VariableId> {
    let sites = facts.evidence.sites.iter().filter(|(_, evidence)| evidence.shared > 0).map(|(&site, _)| site);
    let pairs = facts.evidence.pairs.iter().filter(|(_, (evidence, _))| evidence.shared > 0).map(|(key, _)| key.first);
    let mut shared = Set::default();
    for site in sites.chain(pairs) {
        shared.extend(facts.variables.of_site(site).iter().copied());
    }
    shared
}
