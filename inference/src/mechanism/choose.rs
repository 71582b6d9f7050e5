//! Chooses between the program's own mutex, a lock for each object and one by type, in that order of preference.

use std::collections::BTreeSet;

use model::address::Address;
use model::evidence::Evidence;
use model::plan::{Key, Risk};
use predictor::ordered::{Gather, set_of};
use rayon::prelude::*;

use super::atomic::sequences;
use super::forgotten::Forgotten;
use super::group::Group;
use super::injected::{by_type, crosses_mutex, has_one_address, one_object};
use super::mutex::{self, can_reserve, splits_critical_section};
use super::object::{self, by_object};
use crate::claim::Claim;
use crate::context::Context;
use crate::evidence;
use crate::held::holds::Holds;
use crate::locate::{MutexCalls, Question, Sought};
use crate::observed::spans::Does;
use crate::regions::refusal::Refusal;
use crate::sources::pairs::candidate::{Candidate, Unit};
use crate::sources::pairs::ruled;

/// The key of each candidate's lock.
pub(crate) fn keys(context: &Context<'_>, candidates: &[Candidate]) -> Vec<Key> {
    let can_reserve = context.target.mutex_calls == MutexCalls::Seen && can_reserve(context);
    let key = |candidate: &Candidate| match candidate.unit {
        Unit::Constraint => Key::Type,
        _ if can_reserve && splits_critical_section(context, candidate) => Key::Mutex,
        Unit::Address | Unit::Call if !crosses_mutex(context, candidate) && has_one_address(context, candidate) => Key::Object,
        _ => Key::Type,
    };
    candidates.iter().map(key).collect()
}

/// Gives each lock the program's own mutex if that fits, or else makes one by object of a lock by type on the fields of one object.
pub(crate) fn addressed(holds: &Holds<'_>, candidates: &[Candidate], groups: Vec<Group>) -> Vec<Group> {
    let context = holds.context;
    let ways: Vec<_> =
        groups.iter().map(|group| (Forgotten::all(holds, candidates, group), one_object(context, candidates, group))).collect();
    let mut wanted = BTreeSet::new();
    for (group, (mutexes, object)) in groups.iter().zip(&ways) {
        wanted.extend(mutexes.iter().flat_map(|way| way.places().into_iter().map(|point| (Key::Mutex, &way.address, point))));
        wanted.extend(at_accesses(group, object.as_ref()));
    }
    let found = locate(context, wanted);
    let best = |(group, (mutexes, object)): (&Group, &(Vec<Forgotten<'_>>, Option<Address>))| {
        let by_mutex = mutexes.iter().find_map(|way| way.lock(&|point| found.contains(&(Key::Mutex, &way.address, point))));
        let object = object.clone().filter(|address| at_accesses(group, Some(address)).all(|own| found.contains(&own)));
        by_mutex.unwrap_or_else(|| Group { key: if object.is_some() { Key::Object } else { group.key }, address: object, ..group.clone() })
    };
    groups.iter().zip(&ways).map(best).collect()
}

/// Keys the locks by type whose data lie only in objects, of which production may have any number. Also returns those that cannot be keyed.
pub(crate) fn keyed(context: &Context<'_>, candidates: &[Candidate], groups: Vec<Group>) -> (Vec<Group>, Vec<Group>) {
    let is_typed =
        |group: &Group| group.key == Key::Type && !group.accesses().any(|point| context.operands.names_global(&context.code, point));
    let (typed, mut found): (Vec<Group>, Vec<Group>) = groups.into_iter().partition(is_typed);
    // A lock by object cannot be hoisted above a mutex.
    let has_order = |group: &Group| group.candidates.iter().all(|&n| !candidates[n].spans(context, Does::SECTION));
    let objects = Vec::from_iter(typed.iter().map(|group| one_object(context, candidates, group).filter(|_| has_order(group))));
    let wanted = typed.iter().zip(&objects).flat_map(|(group, object)| at_accesses(group, object.as_ref()));
    let (located, mut left) = (locate(context, wanted.gather()), Vec::new());
    for (group, object) in typed.into_iter().zip(&objects) {
        match object.as_ref().filter(|&at| at_accesses(&group, Some(at)).all(|own| located.contains(&own))) {
            Some(address) => found.push(Group { key: Key::Object, address: Some(address.clone()), ..group }),
            None => left.push(group),
        }
    }
    (found, left)
}

/// What a lock by this object must know.
fn at_accesses<'a>(group: &Group, object: Option<&'a Address>) -> impl Iterator<Item = Question<'a>> {
    object.into_iter().flat_map(|address| group.accesses().map(move |point| (Key::Object, address, point)))
}

/// The locks of claims that are no pairs of the profile, each with its claim. The regions that they list are added to the candidates.
/// Those of claims with a guard are also added to `unlocked`, each with the reason to give if it ends up under no lock.
pub(crate) fn build<'c, 'a>(
    context: &Context<'_>,
    claims: &'c [Claim<'a>],
    all: &mut Vec<Candidate>,
    unlocked: &mut Vec<Candidate>,
) -> Vec<(&'c Claim<'a>, Group)> {
    let can_reserve = !claims.is_empty() && can_reserve(context);
    let of_mutexes = claims.iter().filter(|_| can_reserve).flat_map(|claim| mutex::questions(context, claim));
    let located = &locate(context, of_mutexes.chain(claims.iter().flat_map(object::questions)).gather());
    let locks = |claim: &Claim<'_>| match can_reserve.then(|| mutex::locks(context, claim, located)).flatten() {
        Some(by_mutex) => Ok(by_mutex),
        None if !mutex::may_stand_in(claim, located) => Err(Refusal::MutexOutOfReach),
        None if claim.evidence == Evidence::StaticState && claim.data.object.is_some() => {
            by_object(context, claim, located).map(|group| vec![group]).ok_or(Refusal::NoObject)
        }
        // Atomic instructions stand in for a lock by type, and keep objects apart at less cost. But they cannot pause, and a guard only guesses
        // that threads share an object.
        None => by_type(context, claim).map(|typed| {
            let is_better = |_: &Group| claim.evidence.is_of_guard() || sequences(context, &typed).is_none();
            vec![by_object(context, claim, located).filter(is_better).unwrap_or(typed)]
        }),
    };
    let mut found = Vec::new();
    for (claim, groups) in claims.iter().zip(claims.par_iter().map(locks).collect::<Vec<_>>()) {
        let (risk, why) = (evidence::risk(claim.evidence), groups.as_ref().err().cloned().unwrap_or(Refusal::MutexOutOfReach));
        let listed = claim.parts.iter().filter(|_| claim.guard.is_some()).flat_map(|part| &part.listed);
        let listed = listed.map(|own| ruled::listed(context, own, &claim.data, Risk::Opportunity)).filter(|own| own.region.is_ok());
        unlocked.extend(listed.map(|own| Candidate { region: Err(why.clone()), ..own }));
        for mut group in groups.unwrap_or_default() {
            for candidate in group.listed.drain(..).map(|region| ruled::listed(context, &region, &claim.data, risk)) {
                group.candidates.extend(candidate.region.is_ok().then_some(all.len()));
                all.push(candidate);
            }
            found.extend((!group.candidates.is_empty()).then(|| (claim, Group { risks: set_of([risk]), ..group })));
        }
    }
    found
}

/// The addresses that can be computed. Only the passes see types and data flow. They read the code anew each time, so all is asked at once.
fn locate<'a>(context: &Context<'_>, wanted: BTreeSet<Question<'a>>) -> BTreeSet<Question<'a>> {
    let key = |function| context.code.program.function(function).key;
    let sought = wanted.iter().map(|&(by, at, (function, node))| Sought { by, address: at.clone(), function: key(function), node });
    let answers = if wanted.is_empty() { Vec::new() } else { (context.target.locator)(&Vec::from_iter(sought)) };
    wanted.into_iter().zip(answers).filter_map(|(question, is_found)| is_found.then_some(question)).gather()
}
