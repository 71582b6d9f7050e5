//! Finds the code that a repair must cover: both failing calls, and the test's other calls that conflict with the faulty one.

use std::collections::BTreeSet;

use model::ids::FunctionId;
use model::overlap::Pair;

use super::boundary::positions;
use super::candidates::{Candidate, path};
use super::code::Code;
use super::contract::{Contract, manages_library};
use super::covered::{Covered, racing_callees};
use super::footprint::{Access, Call, Hold, Place};
use super::meeting::{Meeting, Side};
use super::rules::Rules;
use super::scratch;
use super::spans::Spans;
use super::survey::Survey;
use crate::witness::{StoredParty, StoredWitness, file_name};

/// The repairs to try for two calls, given in both serial orders: the cheapest first. Each has one or two entries, whose texts are left empty.
pub fn entries(
    code: &Code,
    survey: &Survey,
    (candidates, rules): (&[Candidate<'_>], &dyn Rules),
    (pair, controls): (&Pair, &[[Call; 2]; 2]),
) -> Vec<Vec<StoredWitness>> {
    let is_shown = |own: &&Candidate<'_>| (own.pair.at, own.pair.repeated, own.pair.object) == (pair.at, pair.repeated, pair.object);
    let shown = candidates.iter().find(is_shown).expect("a witness was a candidate");
    let orders = |counts: Counts<'_>| Meeting::of_orders(controls).map(|meeting| shown.part_of(survey, meeting).within(counts));
    // The cheaper one first, if there are two.
    let covering = |counts: Counts<'_>| {
        let orders = orders(counts);
        let writers = orders.each_ref().map(|meeting| meeting.0.each_ref().map(Side::writes));
        let is_lazy = (shown.contract == Contract::HiddenState || shown.is_first_use_only) && writers == [[true, false], [false, true]];
        let entry = |extent| entry(code, survey, (candidates, rules), (shown, &orders, counts), extent);
        let whole = entry(Extent::Calls);
        let is_inner = || shown.contract != Contract::Unknown && !whole.needs_lock && races_in_callees(&orders);
        (is_lazy.then_some(Extent::Initializations).or_else(|| is_inner().then_some(Extent::RacingCallees)).map(entry), whole)
    };
    let all = orders(&|_| true);
    let scratch = scratch::memory(code, &survey.inherited, &Vec::from_iter(all.iter().flat_map(|own| &own.0).flat_map(Side::accesses)));
    let (narrow, whole) = covering(&|_| true);
    // Scratch variables get copies, and only other data that races a lock.
    let divided = scratch.filter(|_| whole.scratch.is_empty()).map(|scratch| {
        let has_race = |is_scratch: &bool| all.iter().flat_map(Meeting::unprotected).any(|own| scratch.overlaps(own.range) == *is_scratch);
        let parts = [true, false]
            .into_iter()
            .filter(|is_scratch| *is_scratch || has_race(is_scratch))
            .map(|is_scratch| covering(&|access| scratch.overlaps(access.range) == is_scratch));
        Vec::from_iter(parts.map(|(narrow, whole)| narrow.unwrap_or(whole)).filter(|entry| entry.faults().next().is_some()))
    });
    let divided = divided.filter(|entries| entries.iter().any(|entry| !entry.scratch.is_empty()));
    let locked = (!whole.needs_lock).then(|| StoredWitness { needs_lock: true, ..whole.clone() });
    divided.into_iter().chain(narrow.into_iter().chain([whole]).chain(locked).map(|entry| vec![entry])).collect()
}

/// Whether an entry is to cover an access.
type Counts<'c> = &'c dyn Fn(&Access) -> bool;

/// How much of two calls an entry covers.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Extent {
    /// Those that the first call makes, and not the later uses of their data.
    Initializations,
    /// The functions that take the mutex too late, or release it too early.
    RacingCallees,
    Calls,
}

/// Whether all races lie in such functions, and these are less than the calls.
fn races_in_callees(orders: &[Meeting<'_>; 2]) -> bool {
    let sides = orders.iter().flat_map(|meeting| meeting.0.iter().map(move |side| Some((side, racing_callees(meeting, side)?))));
    let Some(sides) = sides.collect::<Option<Vec<_>>>() else { return false };
    let is_less =
        |(side, callees): &(&Side<'_>, Vec<Vec<&Access>>)| !side.is_locked() && callees.iter().all(|own| own.len() < side.conflicts.len());
    sides.iter().any(|(_, callees)| !callees.is_empty()) && sides.iter().any(is_less)
}

fn entry(
    code: &Code,
    survey: &Survey,
    (candidates, rules): (&[Candidate<'_>], &dyn Rules),
    (shown, orders, counts): (&Candidate<'_>, &[Meeting<'_>; 2], Counts<'_>),
    extent: Extent,
) -> StoredWitness {
    let is_lazy = extent == Extent::Initializations;
    let is_set_up = shown.is_first_use_only && manages_library(survey, shown.calls[0]);
    let (test, is_first_use) = ((!shown.is_for_program).then_some(shown.pair.tests_call().site), is_lazy || is_set_up);
    let mut entry = StoredWitness { test, is_first_use, ..StoredWitness::default() };
    let (mut at_fault, mut conflicts) = (BTreeSet::new(), Vec::new());
    for meeting in orders.iter().filter(|meeting| meeting.can_interleave()) {
        at_fault.extend(meeting.suspects().flat_map(|side| side.accesses().map(|access| (side.call.function, access.place.site))));
        conflicts.extend(meeting.0.iter().flat_map(Side::accesses));
        match extent {
            Extent::Initializations => meeting.0.iter().for_each(|side| add_initializations(&mut entry, side)),
            Extent::RacingCallees => meeting.0.iter().for_each(|side| add_racing_callees(&mut entry, meeting, side)),
            Extent::Calls => add(&mut entry, code, survey, meeting, &|_| true),
        }
    }
    let (covered, faulty) = (Covered::by(&entry), BTreeSet::from_iter(at_fault.iter().map(|&(function, _)| function)));
    for candidate in candidates.iter().filter(|own| own.contract != Contract::Unknown && !own.suspects.is_disjoint(&at_fault)) {
        let meeting =
            candidate.part_of(survey, Meeting::expected(candidate.calls[0], candidate.calls[1], &candidate.copied)).within(counts);
        // Without a witness of its own, a single read or a use of atomics is taken to be meant without a lock.
        let only_peeks = |side: &Side<'_>| {
            ((side.conflicts.len() == 1 && !side.writes()) || side.accesses().all(|own| own.is_atomic)) && !side.is_locked()
        };
        let begins_with_check = |side: &Side<'_>| side.accesses().next().is_some_and(|first| entry.data.contains(&first.place.site));
        if !(meeting.0.iter().any(only_peeks) || (is_lazy && meeting.0.iter().all(begins_with_check))) {
            conflicts.extend(meeting.0.iter().flat_map(Side::accesses));
            // Nor is it a fault to have several critical sections, or to call the function that is repaired.
            let takes_part = |side: &Side<'_>| {
                (extent != Extent::RacingCallees && faulty.contains(&side.call.function))
                    || side.is_locked()
                    || !side.inverted.is_empty()
                    || covered.is_raced_by(&meeting, side)
            };
            add(&mut entry, code, survey, &meeting, &takes_part);
        }
    }
    entry.scratch = scratch::variables(code, &survey.inherited, &conflicts).into_iter().flatten().collect();
    if shown.contract == Contract::HiddenState && extent == Extent::Calls && !is_first_use && entry.scratch.is_empty() {
        let racing = orders.iter().flat_map(Meeting::unprotected).filter(|own| survey.memory.is_static(own.range.address));
        add_other_writers(&mut entry, (code, survey, rules), shown, &racing.map(|own| own.range).collect());
    }
    // A critical section that no test runs tells the repair which mutex to take.
    if shown.contract == Contract::Locked && entry.parties.iter().all(|party| party.lock.is_empty()) {
        entry.parties.extend(conflicts.iter().find_map(|access| code.lacked_mutex(&access.place)).map(|suspect| StoredParty {
            sites: suspect.rivals.last().copied().into_iter().collect(),
            callers: Vec::new(),
            lock: suspect.locks.first().copied().into_iter().collect(),
            writes: true,
            ..StoredParty::default()
        }));
    }
    let sites: BTreeSet<_> =
        entry.parties.iter().flat_map(|party| party.callers.iter().chain(&party.lock)).chain(&entry.data).copied().collect();
    let functions: BTreeSet<FunctionId> = sites.iter().filter_map(|&site| code.function(site)).collect();
    for (position, site) in functions.into_iter().flat_map(|function| positions(code.program.function(function), code.naming.plain)) {
        if sites.contains(&site) {
            entry.positions.entry(position).or_default().insert(site);
        }
    }
    for (site, function) in Vec::from_iter(entry.faults().filter_map(|site| Some((site, code.function(site)?)))) {
        entry.files.entry(file_name(code.program.function(function)).to_owned()).or_default().insert(site);
    }
    entry
}

/// Adds the test's other calls that write this static memory without a mutex. Some are in no pair, such as one that frees a handle's slot,
/// and they may reach the memory through a pointer, which the analysis of the code does not follow.
fn add_other_writers(
    entry: &mut StoredWitness,
    (code, survey, rules): (&Code, &Survey, &dyn Rules),
    shown: &Candidate<'_>,
    memory: &Spans,
) {
    let sites: BTreeSet<_> = entry.faults().collect();
    let is_open_write = |own: &Access| {
        own.writes
            && !own.is_atomic
            && !own.is_in_test
            && own.held.is_empty()
            && memory.overlaps(own.range)
            && !own.place.outward().any(|place| sites.contains(&place.site))
    };
    let (mut paths, rivals) = (BTreeSet::new(), &shown.calls[usize::from(std::ptr::eq(shown.calls[0], shown.calls[1]))..]);
    for call in survey.calls.iter().filter(|call| call.did.accesses.iter().any(is_open_write) && paths.insert(path(call))) {
        for rival in rivals.iter().filter(|rival| !rules.forbid([&code.name(call.function), &code.name(rival.function)])) {
            let meeting = Meeting::expected(rival, call, &[]).within(|own| memory.overlaps(own.range));
            add(entry, code, survey, &meeting, &|side| std::ptr::eq(side.call, call) && side.writes());
        }
    }
}

fn add(entry: &mut StoredWitness, code: &Code, survey: &Survey, meeting: &Meeting<'_>, takes_part: &dyn Fn(&Side<'_>) -> bool) {
    let is_static = |address| survey.memory.is_static(address);
    // The mutex of one object does not guard static data. Nor does either of two that the calls hold.
    let is_local_lock = |access: &Access| !access.held.is_empty() && !access.held.iter().any(|hold| is_static(hold.mutex));
    let has_static_race = meeting.unprotected().any(|access| is_static(access.range.address));
    entry.needs_lock |=
        (has_static_race && meeting.0.iter().flat_map(Side::accesses).any(is_local_lock)) || meeting.0.iter().all(Side::is_locked);
    let has_unguarded_static =
        meeting.unprotected().any(|own| is_static(own.range.address) && !survey.statically_guarded.overlaps(own.range));
    for side in meeting.0.iter().filter(|side| takes_part(side)) {
        let at_fault = meeting.suspects().any(|suspect| std::ptr::eq(suspect, side));
        let accesses: Vec<&Access> = side.accesses().collect();
        // A call may use a static buffer or counter many times over. Each use begins with the same access.
        let begins_anew = |next: &Access| {
            is_static(next.range.address) && (next.site, next.range.address) == (accesses[0].site, accesses[0].range.address)
        };
        let is_repeated = accesses.iter().take(2).any(|own| own.writes && own.range == accesses[0].range) && accesses[0].held.is_empty();
        for episode in accesses.chunk_by(|_, next| !(is_repeated && begins_anew(next))) {
            let hold = side.sections().last().or(episode[0].held.last());
            let stacks = Vec::from_iter(episode.iter().map(|access| access.place.stack()));
            let (depth, writes) = (common_depth(&stacks), episode.iter().any(|access| access.writes));
            // A lock in a helper that the library also calls under the mutex would slow down the callers that are right.
            let is_helper = |place: &&Place| code.function(place.site).is_some_and(|function| survey.called_locked.contains(&function));
            let caller = stacks[0][1..=depth].iter().position(is_helper).filter(|_| hold.is_none() && !has_unguarded_static);
            add_party(entry, &stacks, caller.unwrap_or(depth), hold, (writes, at_fault));
            if at_fault {
                add_split_callees(entry, episode, &stacks, depth + 1);
            }
            // Others may directly call the function that makes all the writes.
            let writing = Vec::from_iter(episode.iter().zip(&stacks).filter(|(own, _)| own.writes).map(|(_, stack)| stack.clone()));
            let callees = writing.iter().take(1).flatten().enumerate().take(common_depth(&writing) + 1).skip(depth + 1);
            let is_exported = |place: &Place| code.function(place.site).is_some_and(|function| !code.program.function(function).local);
            if let Some((inner, place)) = callees.take_while(|(_, place)| !is_helper(place)).find(|(_, place)| is_exported(place))
                && at_fault
                && hold.is_none()
            {
                let within = stacks.iter().filter(|stack| stack.get(inner).is_some_and(|own| own.activation == place.activation));
                add_party(entry, &Vec::from_iter(within.cloned()), inner, None, (true, true));
            }
        }
        let acquisitions = Vec::from_iter(side.inverted.iter().filter_map(|hold| hold.place.as_deref()).map(Place::stack));
        entry.needs_lock |= !acquisitions.is_empty();
        add_party(entry, &acquisitions, common_depth(&acquisitions), None, (true, true));
    }
}

/// With the side's critical sections, which are not at fault.
fn add_racing_callees<'c>(entry: &mut StoredWitness, meeting: &Meeting<'c>, side: &Side<'c>) {
    let (callees, locked) = (racing_callees(meeting, side), Vec::from_iter(side.accesses().filter(|own| !own.held.is_empty())));
    let sections = locked.chunk_by(|one, next| one.held[0].since == next.held[0].since).map(|own| (own, false));
    for (accesses, at_fault) in callees.iter().flatten().map(|own| (&own[..], true)).chain(sections) {
        let stacks = Vec::from_iter(accesses.iter().map(|own| own.place.stack()));
        add_party(entry, &stacks, common_depth(&stacks), accesses[0].held.last(), (accesses.iter().any(|own| own.writes), at_fault));
    }
}

/// Each reaches from the check of a variable to the last write in the function that has both that check and the variable's write.
fn add_initializations(entry: &mut StoredWitness, side: &Side<'_>) {
    let written: Spans = side.accesses().filter(|access| access.writes).map(|access| access.range).collect();
    let accesses = Vec::from_iter(side.accesses().filter(|access| written.overlaps(access.range)));
    let mut rest = &accesses[..accesses.iter().rposition(|access| access.writes).map_or(0, |last| last + 1)];
    while let Some((check, write)) = rest
        .iter()
        .enumerate()
        .find_map(|(at, own)| Some((at, rest[at..].iter().find(|later| later.writes && later.range.overlaps(own.range))?)))
    {
        rest = &rest[check..];
        let ends = [rest[0].place.stack(), write.place.stack()];
        let activation = ends[0][common_depth(&ends)].activation;
        let last = rest.iter().rposition(|own| own.writes && own.place.outward().any(|place| place.activation == activation)).unwrap_or(0);
        let stacks = Vec::from_iter(rest[..=last].iter().map(|own| own.place.stack()));
        add_party(entry, &stacks, common_depth(&stacks), None, (true, true));
        rest = &rest[last + 1..];
    }
}

/// Adds the callees from this depth on whose own accesses lie in several critical sections of one mutex. Others may call them directly.
fn add_split_callees(entry: &mut StoredWitness, mut accesses: &[&Access], stacks: &[Vec<&Place>], depth: usize) {
    let activation = |stack: &[&Place]| stack.get(depth).map(|place| place.activation);
    for stacks in stacks.chunk_by(|one, other| activation(one) == activation(other)) {
        let own = accesses.split_off(..stacks.len()).expect("each access has a stack");
        if let (Some(_), Some(first), Some(last)) = (activation(&stacks[0]), own[0].held.first(), own[own.len() - 1].held.first())
            && first.mutex == last.mutex
            && first.since != last.since
        {
            let inner = common_depth(stacks).max(depth);
            add_party(entry, stacks, inner, Some(first), (own.iter().any(|access| access.writes), true));
            add_split_callees(entry, own, stacks, inner + 1);
        }
    }
}

/// That of the innermost activation which all stacks have.
fn common_depth(stacks: &[Vec<&Place>]) -> usize {
    let is_common =
        |&(depth, place): &(usize, &&Place)| stacks.iter().all(|own| own.get(depth).is_some_and(|own| own.activation == place.activation));
    stacks.iter().take(1).flatten().enumerate().take_while(is_common).count().saturating_sub(1)
}

fn add_party(entry: &mut StoredWitness, stacks: &[Vec<&Place>], depth: usize, hold: Option<&Hold>, (writes, at_fault): (bool, bool)) {
    let Some(first) = stacks.first() else { return };
    entry.data.extend(stacks.iter().flat_map(|stack| &stack[depth..]).map(|place| place.site));
    entry.parties.insert(StoredParty {
        sites: stacks.iter().map(|stack| stack[depth].site).collect(),
        callers: first[..depth].iter().rev().map(|place| place.site).collect(),
        lock: hold.and_then(|hold| hold.place.as_ref()).iter().flat_map(|place| place.stack()).map(|place| place.site).collect(),
        writes,
        at_fault,
        ..StoredParty::default()
    });
}
