//! Infers from a library's behavior whether it allows two calls to run concurrently.

use std::collections::BTreeSet;

use super::code::Code;
use super::footprint::{Access, Call};
use super::meeting::{Meeting, Side};
use super::spans::byte;
use super::survey::Survey;
use crate::decide::Suspect;

/// Why two calls may overlap.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Contract {
    /// A rule of `atomfix.toml` says so.
    Declared,
    /// The library uses a mutex for the data in which they meet.
    Locked,
    /// They work on separate objects, and meet in static data that their callers cannot know of.
    HiddenState,
    /// Nothing shows that they may. Their witness fails no run, and gets only a precaution.
    Unknown,
}

impl Contract {
    /// The reason, for people.
    #[must_use]
    pub fn words(self) -> &'static str {
        match self {
            Self::Declared => "atomfix.toml says that they may overlap",
            Self::Locked => "the library uses a mutex for this data",
            Self::HiddenState => "they work on separate objects, and share only the library's static data",
            Self::Unknown => "nothing shows that they may overlap",
        }
    }
}

/// What the library's behavior says of a meeting between two surveyed calls, the second of which is repeated at the first.
pub(crate) fn observed(code: &Code, survey: &Survey, [at, repeated]: [&Call; 2], shares_object: bool, meeting: &Meeting<'_>) -> Contract {
    if at.id.is_turn() {
        let [turn, call] = meeting.0.each_ref().map(|side| side.call);
        return if turn.mutexes().any(|mutex| call.mutexes().any(|own| own == mutex)) { Contract::Locked } else { Contract::Unknown };
    }
    let racing: Vec<&Access> = meeting.unprotected().filter(|access| !access.is_in_test && !meeting.is_transient(access.range)).collect();
    let object = |access: &Access| survey.memory.object(access.range.address, at);
    let is_exposed = |access: &Access| object(access).is_some_and(|object| object.is_exposed);
    let is_hidden = |access: &Access| survey.is_hidden(at, access);
    // To read the caller's object under a mutex of the library says nothing about that object.
    let is_guarded = |access: &Access| {
        object(access).is_some_and(|object| object.mutex.is_some() || object.is_written_locked)
            || (!is_exposed(access) && survey.is_guarded(access.range, at.began))
    };
    let [one, other] = &meeting.0;
    let mutexes = || one.call.mutexes().chain(other.call.mutexes());
    let uses_mutex =
        one.call.mutexes().any(|mutex| other.call.mutexes().any(|theirs| theirs == mutex))
            || meeting.0.iter().flat_map(Side::accesses).any(|access| {
                survey.is_guarded(access.range, at.began) || (!access.held.is_empty() && (access.writes || is_guarded(access)))
            });
    // A mutex may be there only for the library's own threads. Then it takes a call that has locked all its writes.
    let is_careful = |side: &Side<'_>| {
        side.accesses().any(|access| !access.held.is_empty())
            && side.accesses().all(|own| !own.writes || own.is_atomic || !own.held.is_empty() || meeting.is_transient(own.range))
    };
    let is_for_callers = !mutexes().any(|mutex| survey.internal_mutexes.contains(&mutex)) || is_careful(one) || is_careful(other);
    // What a guarded object points to is a part of it, unless the test knows that as an object of its own.
    let has_guarded = racing.iter().any(|access| is_guarded(access));
    let leaves_locking = |side: &Side<'_>| survey.unlocked_variants.contains(&side.call.function) && side.call.mutexes().next().is_none();
    if uses_mutex
        && !meeting.0.iter().any(leaves_locking)
        && !meeting.0.iter().zip([at, repeated]).any(|(side, call)| precedes_publication(survey, at, call, side))
        && is_for_callers
        && !is_mostly_unlocked(code, survey, at, meeting)
        && racing.iter().all(|access| is_guarded(access) || is_hidden(access) || (has_guarded && !is_exposed(access)))
    {
        return Contract::Locked;
    }
    let has_object = |call: &Call| {
        let is_made = |address| survey.memory.object(address, call).is_some_and(|object| survey.is_librarys(object));
        call.did.gives_object
            || call.did.has_only_temporaries
            || call.did.arguments.iter().any(|argument| call.writes(argument.memory) || is_made(argument.memory.address))
    };
    // Static data may point to more, and so may an object that both are given.
    let is_behind_static = |access: &&Access| is_hidden(access) || !(shares_object || is_exposed(access));
    let is_scratch = || {
        racing.iter().any(|access| access.reads)
            && racing.iter().all(|own| survey.memory.is_static(own.range.address) && is_hidden(own) && !survey.carried.overlaps(own.range))
    };
    let is_callers_job = |access: &Access| meeting.0.iter().any(leaves_locking) && survey.statically_guarded.overlaps(access.range);
    // A library may lock only once its caller has asked for threads. Until then, any failure may be due to that.
    let skips_lock = |own: &&Access| own.writes && own.held.is_empty() && code.is_in_section(&own.place);
    let is_early = |access: &Access| !shares_object && survey.memory.is_early(access.range.address, at.began);
    if racing.iter().any(|access| (is_hidden(access) || is_early(access)) && !is_callers_job(access))
        && racing.iter().all(is_behind_static)
        && ((has_object(at) && has_object(repeated)) || is_scratch())
        && !racing.iter().any(skips_lock)
    {
        return Contract::HiddenState;
    }
    // The test need not call the functions that take the mutex. If it does and they take none, its locking is turned off.
    let is_on = |suspect: &Suspect| !suspect.rivals.iter().any(|site| survey.ran_unlocked.contains(site));
    let lacking = Vec::from_iter(racing.iter().filter(|access| !uses_mutex && code.lacked_mutex(&access.place).is_some_and(is_on)));
    let objects = BTreeSet::from_iter(lacking.iter().filter_map(|access| Some(object(access)?.range.address)));
    let is_of_these = |access: &&Access| {
        let is_part = || object(access).is_none_or(|own| !own.is_exposed || objects.contains(&own.range.address));
        if objects.is_empty() { is_behind_static(access) } else { is_part() }
    };
    if !lacking.is_empty() && racing.iter().all(is_of_these) { Contract::Locked } else { Contract::Unknown }
}

/// Whether callers are likely to overlap two conflicting calls, though nothing allows it: both are `const` methods of C++, or one has to do
/// with a mutex or writes hidden static data.
#[must_use]
pub fn is_plausible(code: &Code, survey: &Survey, calls: [&Call; 2]) -> bool {
    // The Itanium ABI marks the qualifiers of `this` so.
    let is_const = |call: &&Call| code.program.function(call.function).name.starts_with("_ZNK");
    let has_mutex = |call: &Call| call.subject().and_then(|this| survey.memory.object(this.memory.address, call)?.mutex).is_some();
    let writes_hidden = |call: &Call| call.did.accesses.iter().any(|own| own.writes && !own.is_atomic && survey.is_hidden(call, own));
    calls.iter().all(is_const) || calls.iter().any(|call| call.mutexes().next().is_some() || has_mutex(call) || writes_hidden(call))
}

/// Whether more functions write data that is never locked, than use data that is. The mutex is then for one part of a large object,
/// such as the pool of strings in a parser's context.
fn is_mostly_unlocked(code: &Code, survey: &Survey, at: &Call, meeting: &Meeting<'_>) -> bool {
    let (mut guarded, mut others) = (BTreeSet::new(), BTreeSet::new());
    for access in meeting.0.iter().flat_map(Side::accesses).filter(|own| !own.is_in_test && !own.is_atomic) {
        let Some(function) = code.function(access.place.site) else { continue };
        if !access.held.is_empty() || survey.called_locked.contains(&function) || survey.is_guarded(access.range, at.began) {
            guarded.insert(function);
        } else if access.writes && !survey.is_hidden(at, access) {
            others.insert(function);
        }
    }
    others.len() > guarded.len().max(1)
}

/// Whether a call works without a lock on objects that come under a mutex only later, as on options that the test then hands over.
fn precedes_publication(survey: &Survey, at: &Call, call: &Call, side: &Side<'_>) -> bool {
    let mut objects = side.accesses().filter_map(|access| survey.memory.object(access.range.address, at)).peekable();
    // A getter that the test calls before the first locked setter is no such call.
    let began = match () {
        () if !side.writes() => at.began,
        () if call.is_moved => at.began - 1,
        () => call.began,
    };
    side.accesses().all(|access| access.held.is_empty() && !survey.is_hidden(at, access))
        && objects.peek().is_some()
        && objects.all(|object| object.mutex.is_none() && object.first_locked > began)
}

/// Whether a surveyed call sets up or tears down the whole library.
pub(crate) fn manages_library(survey: &Survey, call: &Call) -> bool {
    let did = &call.did;
    let is_called_again =
        || survey.calls.iter().any(|other| other.function == call.function && other.did.managed.is_empty() && other.began > call.began);
    // A call that initializes lazily goes on to take the mutex, as its later calls do.
    if did.gives_object || (!did.managed.is_empty() && call.mutexes().next().is_some() && is_called_again()) {
        return false;
    }
    let first_locked = did.accesses.iter().find(|access| survey.locked.overlaps(access.range) && !call.transient.overlaps(access.range));
    let initializes = Some(call.began) < survey.first_lock && first_locked.is_some_and(|access| !access.reads);
    let sets_static =
        did.accesses.iter().any(|access| access.writes && access.held.is_empty() && survey.memory.is_static(access.range.address));
    let has_object = did.arguments.iter().any(|argument| call.writes(argument.memory));
    let only_frees = did.arguments.is_empty() && did.allocated.is_empty() && !did.freed.is_empty();
    initializes
        || did.managed.iter().any(|&object| survey.memory.is_static(object))
        || (sets_static && !has_object && (only_frees || !did.managed.is_empty()))
}

/// Whether a surveyed call makes or ends a mutex that the other takes or that lies in the other's object, or comes before that exists.
pub(crate) fn is_outside_life(survey: &Survey, call: &Call, other: &Call) -> bool {
    let manages = |mutex: u64| call.did.managed.contains(&mutex) || call.transient.overlaps(byte(mutex)) || call.writes(byte(mutex));
    let is_younger = |mutex: u64| !call.is_moved && survey.memory.block(mutex, other.began).is_some_and(|block| block.born > call.began);
    let is_lazy = std::ptr::eq(call, other) && call.did.freed.is_empty();
    let is_of_other = |object: &u64| other.subject().is_some_and(|subject| subject.memory.overlaps(byte(*object)));
    let manages_object = call.mutexes().next().is_none() && call.did.managed.iter().any(is_of_other);
    // A table may make and remove entries that have mutexes, under a mutex of its own.
    manages_object || (!is_lazy && call.mutexes().all(manages) && other.mutexes().any(|mutex| manages(mutex) || is_younger(mutex)))
}
