//! The code that the repair of a witness must cover: both calls, and the test's other calls that meet the one at fault.

use std::collections::BTreeSet;

use model::ids::FunctionId;

use super::candidates::Candidate;
use super::code::Code;
use super::contract::Contract;
use super::footprint::{Access, Call, Hold, Place};
use super::meeting::{Meeting, Side};
use super::survey::Survey;
use crate::build::witnessed::positions;
use crate::project::witnesses::{StoredParty, StoredWitness};

/// The entry for two calls, given in both serial orders. Its texts are left empty.
pub(crate) fn parties(code: &Code, survey: &Survey, candidates: &[Candidate<'_>], controls: &[[Call; 2]; 2]) -> StoredWitness {
    let is_shown = |own: &&Candidate<'_>| own.calls.map(|call| call.id) == controls[0].each_ref().map(|call| call.id);
    let shown = candidates.iter().find(is_shown).expect("a witness was a candidate");
    let (mut entry, mut at_fault) =
        (StoredWitness { test: (!shown.is_for_program).then_some(shown.pair.at.site), ..StoredWitness::default() }, BTreeSet::new());
    for meeting in controls.iter().map(|[at, repeated]| shown.part_of(survey, Meeting::of(at, repeated))).filter(Meeting::can_interleave) {
        at_fault.extend(meeting.suspects().flat_map(|side| side.accesses().map(|access| (side.call.function, access.place.site))));
        add(&mut entry, survey, &meeting);
    }
    for candidate in candidates.iter().filter(|own| own.contract != Contract::Unknown && !own.suspects.is_disjoint(&at_fault)) {
        let meeting = candidate.part_of(survey, Meeting::expected(candidate.calls[0], candidate.calls[1], &candidate.copied));
        // Without a witness of its own, a single read is taken to be meant without a lock.
        let only_peeks = |side: &Side<'_>| side.conflicts.len() == 1 && !side.writes() && !side.is_locked();
        if !meeting.0.iter().any(only_peeks) {
            add(&mut entry, survey, &meeting);
        }
    }
    let sites: BTreeSet<_> =
        entry.parties.iter().flat_map(|party| party.callers.iter().chain(&party.lock)).chain(&entry.data).copied().collect();
    let functions: BTreeSet<FunctionId> = sites.iter().filter_map(|&site| code.function(site)).collect();
    for (position, site) in functions.into_iter().flat_map(|function| positions(code.program.function(function))) {
        if sites.contains(&site) {
            entry.positions.entry(position).or_default().insert(site);
        }
    }
    entry
}

fn add(entry: &mut StoredWitness, survey: &Survey, meeting: &Meeting<'_>) {
    let is_static = |address| survey.memory.is_static(address);
    // The mutex of one object does not guard static data. Nor does either of two that the calls hold.
    let is_local_lock = |access: &Access| !access.held.is_empty() && !access.held.iter().any(|hold| is_static(hold.mutex));
    let has_static_race = meeting.unprotected().any(|access| is_static(access.range.address));
    entry.needs_lock |=
        (has_static_race && meeting.0.iter().flat_map(Side::accesses).any(is_local_lock)) || meeting.0.iter().all(Side::is_locked);
    for side in &meeting.0 {
        let at_fault = meeting.suspects().any(|suspect| std::ptr::eq(suspect, side));
        let accesses: Vec<&Access> = side.accesses().collect();
        // A call may use a static buffer or counter many times over. Each use begins with the same access.
        let begins_anew = |next: &Access| {
            is_static(next.range.address) && (next.site, next.range.address) == (accesses[0].site, accesses[0].range.address)
        };
        let is_repeated = accesses.iter().take(2).any(|own| own.writes && own.range == accesses[0].range) && accesses[0].held.is_empty();
        for episode in accesses.chunk_by(|_, next| !(is_repeated && begins_anew(next))) {
            let hold = side.sections().last().or(episode[0].held.last());
            let places = Vec::from_iter(episode.iter().map(|access| &*access.place));
            add_party(entry, &places, hold, (episode.iter().any(|access| access.writes), at_fault));
        }
        let acquisitions = Vec::from_iter(side.inverted.iter().filter_map(|hold| hold.place.as_deref()));
        entry.needs_lock |= !acquisitions.is_empty();
        add_party(entry, &acquisitions, None, (true, true));
    }
}

fn add_party(entry: &mut StoredWitness, places: &[&Place], hold: Option<&Hold>, (writes, at_fault): (bool, bool)) {
    let stacks: Vec<Vec<&Place>> = places.iter().map(|place| place.stack()).collect();
    let Some(first) = stacks.first() else { return };
    let is_common =
        |depth: &usize| stacks.iter().all(|stack| stack.get(*depth).is_some_and(|own| own.activation == first[*depth].activation));
    let depth = (0..first.len()).take_while(is_common).last().unwrap_or(0);
    entry.data.extend(stacks.iter().flat_map(|stack| &stack[depth..]).map(|place| place.site));
    entry.parties.insert(StoredParty {
        sites: stacks.iter().map(|stack| stack[depth].site).collect(),
        callers: first[..depth].iter().rev().map(|place| place.site).collect(),
        lock: hold.and_then(|hold| hold.place.as_ref()).iter().flat_map(|place| place.stack()).map(|place| place.site).collect(),
        writes,
        at_fault,
    });
}
