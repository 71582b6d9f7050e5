//! The calls that one test makes into the code under test, without those of its test framework.

use std::collections::{BTreeMap, BTreeSet};

use model::event::Range;
use model::ids::{FunctionId, SiteKey, ThreadId};
use model::overlap::Pair;

use super::boundary::is_installed;
use super::code::Code;
use super::footprint::{Access, Call, Time};
use super::framework::framework;
use super::memory::{Memory, Object};
use super::moved::moved;
use super::scratch::{constant, inherited};
use super::spans::Spans;
use super::trace::Run;

pub struct Survey {
    /// In the order in which they began.
    pub calls: Vec<Call>,
    /// Earlier calls on the object of the call that began at each time.
    pub(super) moved: BTreeMap<Time, Vec<Call>>,
    pub(super) memory: Memory,
    /// The functions that the library itself wraps in a critical section, and that so leave the locking to their callers.
    pub(super) unlocked_variants: BTreeSet<FunctionId>,
    /// All functions that it has called within one.
    pub(super) called_locked: BTreeSet<FunctionId>,
    /// The accesses and calls that have run with no mutex held.
    pub(super) ran_unlocked: BTreeSet<SiteKey>,
    /// What any of them has accessed under a mutex.
    pub(super) locked: Spans,
    /// The part of that which was written so, by the birth of its heap block. A later block at the same address is other data.
    guarded: BTreeMap<Option<Time>, Spans>,
    /// What was written under a static mutex.
    pub(super) statically_guarded: Spans,
    /// Their reads of static memory that the same call has not written before, and the memory of these.
    pub(super) inherited: Vec<Access>,
    pub(super) carried: Spans,
    /// The static memory that they only ever fill with the same value.
    pub(crate) constant: Spans,
    /// When the first of them began that takes a mutex.
    pub(super) first_lock: Option<Time>,
    /// The mutexes that the library's own threads take.
    pub(super) internal_mutexes: BTreeSet<u64>,
    /// The sites whose calls enter the code under test.
    entering: BTreeSet<SiteKey>,
    /// The source files of the test framework.
    pub framework: BTreeSet<String>,
    pub(super) has_threads: bool,
    /// Whether the code under test has created a thread.
    pub has_own_thread: bool,
    /// The functions that only created threads have called, each while all others waited for its end.
    pub(super) solitary: BTreeSet<FunctionId>,
}

impl Survey {
    pub fn of(code: &Code, run: Run) -> Self {
        let framework = framework(code, &run);
        let Run { mut calls, mut memory, entries, threads, creators, .. } = run;
        let is_tested = |function: FunctionId| code.role(function).is_tested() && !framework.contains(code.file(function));
        let entering: BTreeSet<SiteKey> = entries.into_iter().filter(|(_, function)| is_tested(*function)).map(|(site, _)| site).collect();
        let accompanied: BTreeSet<FunctionId> =
            calls.iter().filter(|call| call.thread == ThreadId(0) || threads[&call.thread].had_company).map(|call| call.function).collect();
        // What a callback calls may rely on the call that it runs in.
        calls
            .retain(|call| is_tested(call.function) && !call.classes.is_empty() && !call.within.iter().any(|site| entering.contains(site)));
        // Beside the project's own code, installed headers are the test's tools.
        let is_own = |call: &Call| !is_installed(code.program.function(call.function));
        if calls.iter().any(is_own) {
            calls.retain(is_own);
        }
        calls.sort_by_key(|call| call.began);
        calls.iter().for_each(|call| memory.learn(call));
        let accesses = calls.iter().flat_map(|call| &call.did.accesses);
        let is_under_static = |access: &&Access| access.writes && access.held.iter().any(|hold| memory.is_static(hold.mutex));
        let mut guarded: BTreeMap<_, Spans> = BTreeMap::new();
        for write in accesses.clone().filter(|access| access.writes && !access.held.is_empty()) {
            guarded.entry(memory.birth(write.range.address, write.time)).or_default().insert(write.range);
        }
        let inherited = Vec::from_iter(calls.iter().flat_map(|call| inherited(code, call, &memory)).cloned());
        let survey = Self {
            framework: framework.iter().map(|&file| file.to_owned()).collect(),
            carried: inherited.iter().map(|access| access.range).collect(),
            inherited,
            constant: constant(&calls, &memory),
            moved: moved(code, &calls, &memory),
            unlocked_variants: BTreeSet::new(),
            called_locked: called_locked(code, accesses.clone()),
            ran_unlocked: ran_unlocked(accesses.clone()),
            guarded,
            statically_guarded: accesses.clone().filter(is_under_static).map(|access| access.range).collect(),
            locked: accesses.filter(|access| !access.held.is_empty()).map(|access| access.range).collect(),
            internal_mutexes: threads.values().flat_map(|thread| &thread.own_mutexes).copied().collect(),
            solitary: calls.iter().map(|call| call.function).filter(|function| !accompanied.contains(function)).collect(),
            first_lock: calls.iter().find(|call| call.mutexes().next().is_some()).map(|call| call.began),
            has_threads: threads.len() > 1,
            has_own_thread: !creators.is_disjoint(&entering),
            calls,
            memory,
            entering,
        };
        Self { unlocked_variants: survey.calls.iter().flat_map(|call| wrapped(code, call, &survey)).collect(), ..survey }
    }

    /// Whether a call writes under a mutex what lies there at this time. Settings and constants are read under one that does not guard them.
    pub(super) fn is_guarded(&self, range: Range, now: Time) -> bool {
        self.guarded.get(&self.memory.birth(range.address, now)).is_some_and(|written| written.overlaps(range))
    }

    /// The two calls of a pair that was chosen in another build of the test.
    pub fn calls_of(&self, pair: &Pair) -> Option<[&Call; 2]> {
        let at = self.calls.iter().find(|call| call.id == pair.at)?;
        let earlier = if pair.object.is_some() { self.moved.get(&at.began)? } else { &self.calls };
        Some([at, earlier.iter().find(|call| call.id == pair.repeated)?])
    }

    /// Whether an access of a call is to static memory that the test has never passed as an argument. A block counts too that an earlier
    /// call of the same function has allocated for a static variable. That of another function may be an object with a numeric handle.
    pub(crate) fn is_hidden(&self, call: &Call, access: &Access) -> bool {
        let object = self.memory.object(access.range.address, call);
        (self.memory.is_static(access.range.address) || object.is_some_and(|object| object.static_of == Some(call.function)))
            && !object.is_some_and(|object| object.is_exposed)
    }

    /// Whether an object belongs to the code under test, and not to its caller.
    pub(super) fn is_librarys(&self, object: &Object) -> bool {
        object.mutex.is_some() || object.maker.is_some_and(|site| self.entering.contains(&site))
    }
}

fn ran_unlocked<'c>(accesses: impl Iterator<Item = &'c Access>) -> BTreeSet<SiteKey> {
    let (mut found, mut seen) = (BTreeSet::new(), BTreeSet::new());
    for access in accesses.filter(|access| access.held.is_empty()) {
        for place in access.place.outward() {
            found.insert(place.site);
            if !seen.insert(place.activation) {
                break;
            }
        }
    }
    found
}

fn called_locked<'c>(code: &Code, accesses: impl Iterator<Item = &'c Access>) -> BTreeSet<FunctionId> {
    let (mut found, mut seen) = (BTreeSet::new(), BTreeSet::new());
    for (access, hold) in accesses.filter_map(|access| Some((access, access.held.first()?))) {
        let frames = access.place.outward().take_while(|place| place.activation > hold.since && seen.insert(place.activation));
        found.extend(frames.filter_map(|place| code.function(place.site)));
    }
    found
}

/// The functions that a call enters under a mutex, and that make all its accesses to guarded data.
fn wrapped(code: &Code, call: &Call, survey: &Survey) -> Vec<FunctionId> {
    let mut accesses = call.did.accesses.iter().filter(|access| survey.is_guarded(access.range, access.time));
    let Some((first, hold)) = accesses.next().and_then(|first| Some((first, first.held.first()?))) else { return Vec::new() };
    let frames = first.place.stack().into_iter().zip(accesses.next_back().unwrap_or(first).place.stack());
    let inner = frames.filter(|(one, other)| one.activation == other.activation && one.activation > hold.since);
    inner.filter_map(|(place, _)| code.function(place.site)).collect()
}
