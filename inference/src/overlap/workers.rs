//! Pairs each *turn* of the library's own threads, from one wait to the next, with earlier calls of the test.
//!
//! A test waits for such a thread, so its runs look ordered. Its clients need not wait. A turn that works for an unfinished call, such as
//! one that stops the thread, is not in the survey: a client with one thread can make no call beside it.

use std::collections::BTreeMap;

use model::ids::FunctionId;

use super::candidates::{ALIKE, Candidate, MOST_TRIES, candidate, constructs, is_destructor, needs_object_of, path};
use super::code::{Callers, Code};
use super::contract::{Contract, is_outside_life, manages_library};
use super::footprint::Call;
use super::meeting::may_meet;
use super::rules::Rules;
use super::survey::Survey;

/// The pairs, the most promising first. Each function gets its first try before others get a second.
pub fn candidates<'s>(code: &Code, survey: &'s Survey, rules: &dyn Rules, callers: Callers) -> Vec<Candidate<'s>> {
    let mut latest: BTreeMap<FunctionId, Vec<(u64, &Call)>> = BTreeMap::new();
    let mut found: BTreeMap<[FunctionId; 2], Vec<(usize, Candidate<'_>)>> = BTreeMap::new();
    let (mut seen, mut names) = (BTreeMap::<_, usize>::new(), BTreeMap::new());
    for at in survey.calls.iter().filter(|call| !call.did.is_under_lock) {
        let (name, path) = (names.entry(at.function).or_insert_with(|| code.name(at.function)), path(at));
        if !at.id.is_turn() {
            if is_destructor(name) || constructs(survey, at) || at.frees_subject() {
                latest.values_mut().for_each(|calls| calls.retain(|(_, call)| !needs_object_of(call, at)));
            } else if !manages_library(survey, at) {
                let own = latest.entry(at.function).or_default();
                own.retain(|(other, _)| *other != path);
                own.drain(..(own.len() + 1).saturating_sub(ALIKE));
                own.push((path, at));
            }
            continue;
        }
        for &(other_path, repeated) in latest.values().flatten() {
            let both = [at, repeated].map(|call| &*names[&call.function]);
            let (key, is_declared) = ([path, other_path], rules.allow(both));
            if seen.get(&key) >= Some(&ALIKE)
                || !may_meet(at, repeated)
                || rules.forbid(both)
                || (!is_declared && code.has_all_callers(repeated.function, callers, true))
                || is_outside_life(survey, repeated, at)
            {
                continue;
            }
            let own = candidate(code, survey, [at, repeated], is_declared.then_some(Contract::Declared));
            let Some(own) = own.filter(|own| !own.suspects.is_empty()) else { continue };
            let alike = *seen.entry(key).and_modify(|count| *count += 1).or_insert(1);
            // A turn is no operation with a result, and may do the work of many calls.
            let own = Candidate { compares_results: false, is_for_program: is_declared, ..own };
            found.entry([at.function, repeated.function]).or_default().push((alike, own));
        }
    }
    let mut ranked = Vec::new();
    for mut tries in found.into_values() {
        tries.sort_by_key(|(alike, own)| (*alike, !own.has_race));
        ranked.extend(tries.into_iter().take(MOST_TRIES).enumerate().map(|(turn, (_, own))| Candidate { turn, ..own }));
    }
    ranked.sort_by_key(|own| (own.turn, !own.has_race, own.calls[0].began));
    ranked
}
