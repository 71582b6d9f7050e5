//! Chooses the pairs of calls to overlap by the memory that they accessed, and the buffers to copy for the repeated call.

use std::collections::{BTreeMap, BTreeSet};

use model::event::Range;
use model::ids::{FunctionId, SiteKey};
use model::overlap::Pair;
use model::program::NodeKind;
use model::trace::mix;

use super::code::{Callers, Code};
use super::contract::{self, Contract, is_outside_life, manages_library};
use super::first_use::may_initialize;
use super::footprint::{Access, Argument, Call, is_on_stack};
use super::meeting::{Meeting, may_meet};
use super::outputs::{Written, outputs};
use super::rules::Rules;
use super::spans::byte;
use super::survey::Survey;

/// So many calls that took one path through a function are looked at, and so many earlier paths of each function are repeated.
pub(super) const ALIKE: usize = 3;
/// So many pairs are tried for two functions, and so many with the same conflicts.
pub const MOST_TRIES: usize = 8;
/// A request names at most so many blocks to copy.
pub const MOST_BLOCKS: usize = 1024;

pub struct Candidate<'s> {
    /// The call at which the pair runs, and the repeated one.
    pub calls: [&'s Call; 2],
    pub pair: Pair,
    /// The memory of the arguments that the pair copies.
    pub(super) copied: Vec<Range>,
    /// By the survey. The serial orders decide.
    pub contract: Contract,
    pub(crate) shares_object: bool,
    pub compares_results: bool,
    /// For each call that may be at fault: its function, and the sites of its conflicts.
    pub suspects: BTreeSet<(FunctionId, SiteKey)>,
    /// Whether only its races on static memory count. The calls share an object that they must not, but would race so on separate ones too.
    pub is_static_only: bool,
    /// Whether it may be an initialization of static data, by one call beside itself. Nothing shows that they may overlap.
    pub is_first_use_only: bool,
    /// Whether the program itself makes these calls in different threads, or a rule says that it may.
    pub(crate) is_for_program: bool,
    /// The round in which it is tried. Any two functions have one pair in each.
    pub turn: usize,
    /// See [`Meeting::signature`].
    pub signature: u64,
    pub(super) has_race: bool,
}

impl<'s> Candidate<'s> {
    /// The results that its calls have written to buffers which the other does not get.
    pub fn outputs(&self, code: &Code, survey: &Survey) -> Vec<Written<'s>> {
        let [at, repeated] = self.calls;
        let is_copied = |own: &&Argument| self.pair.arguments.iter().any(|&(operand, _)| operand == own.operand);
        let buffers = at.did.arguments.iter().filter(|own| is_private(code, survey, repeated, at, own)).collect();
        outputs(code, [(at, buffers), (repeated, repeated.did.arguments.iter().filter(is_copied).collect())])
    }

    /// What counts of a meeting between its calls.
    pub(crate) fn part_of<'c>(&self, survey: &Survey, meeting: Meeting<'c>) -> Meeting<'c> {
        meeting.within(|access| !self.is_static_only || survey.is_hidden(self.calls[0], access))
    }
}

/// The pairs, the most promising first. Any two functions get their first try before others get a second.
pub fn candidates<'s>(code: &Code, survey: &'s Survey, rules: &dyn Rules, callers: Callers) -> Vec<Candidate<'s>> {
    let functions = BTreeSet::from_iter(survey.calls.iter().map(|call| call.function));
    let names = BTreeMap::from_iter(functions.into_iter().map(|function| (function, code.name(function))));
    let is_closed = |function| code.has_all_callers(function, callers, survey.has_threads);
    let is_open = |function: FunctionId| !is_closed(function) || survey.solitary.contains(&function);
    let mut latest: BTreeMap<FunctionId, Vec<(u64, &Call)>> = BTreeMap::new();
    let mut found: BTreeMap<[&str; 2], Vec<(usize, Candidate<'_>)>> = BTreeMap::new();
    let (mut repeatable, mut initializers, mut first_uses) = (BTreeSet::new(), BTreeSet::new(), Vec::new());
    let mut seen: BTreeMap<_, usize> = BTreeMap::new();
    for at in survey.calls.iter().filter(|call| !call.did.is_under_lock) {
        let destroys = is_destructor(&names[&at.function]);
        if destroys || constructs(survey, at) {
            latest.values_mut().for_each(|calls| calls.retain(|(_, call)| !needs_object_of(call, at)));
        }
        let twice = [&*names[&at.function]; 2];
        let is_set_up = manages_library(survey, at) && !rules.allow(twice);
        let is_ruled = rules.forbid(twice) || rules.allow(twice);
        if !destroys && !is_closed(at.function) && !is_ruled && !initializers.contains(&at.function) && may_initialize(survey, at) {
            let own = candidate(code, survey, [at, at], None).filter(|own| is_set_up || own.contract == Contract::Unknown);
            let own = own.filter(|own| !own.suspects.is_empty() && !at.frees_subject());
            first_uses.extend(own.filter(|_| initializers.insert(at.function)).map(|own| Candidate {
                contract: Contract::Unknown,
                is_first_use_only: true,
                compares_results: rules.are_atomic(twice),
                ..own
            }));
        }
        if is_set_up {
            continue;
        }
        let (path, own) = (path(at), latest.entry(at.function).or_default());
        let previous =
            own.iter().position(|(other, _)| *other == path).or((own.len() == ALIKE).then_some(0)).map(|index| own.remove(index));
        own.extend((!destroys).then_some((path, at)));
        repeatable.extend((!destroys && !constructs(survey, at)).then_some(at.function));
        let is_movable =
            |call: &&Call| !destroys && repeatable.contains(&call.function) && !call.did.is_under_lock && !call.frees_subject();
        let moved = survey.moved.get(&at.began).into_iter().flatten().filter(is_movable).map(|call| (!self::path(call), call));
        for (other_path, repeated) in latest.values().flatten().chain(&previous).copied().chain(moved) {
            let key = (path, other_path, std::ptr::eq(at, repeated));
            let both = [&*names[&at.function], &*names[&repeated.function]];
            if seen.get(&key) >= Some(&ALIKE) || !may_meet(at, repeated) || rules.forbid(both) {
                continue;
            }
            let Some(mut candidate) = candidate(code, survey, [at, repeated], rules.allow(both).then_some(Contract::Declared)) else {
                continue;
            };
            let turn = *seen.entry(key).and_modify(|count| *count += 1).or_insert(1);
            let is_for_threads = |call: &Call| !is_closed(call.function) || (call.thread.index() > 0 && at.thread != repeated.thread);
            if candidate.contract == Contract::Declared {
                candidate.is_for_program = true;
            } else if !(candidate.suspects.iter().any(|&(function, _)| is_open(function)) && is_for_threads(at) && is_for_threads(repeated))
                || is_outside_life(survey, at, repeated)
                || is_outside_life(survey, repeated, at)
            {
                continue;
            }
            candidate.is_for_program |= is_closed(at.function);
            candidate.compares_results = rules.are_atomic(both);
            let functions = [both[0].min(both[1]), both[0].max(both[1])];
            found.entry(functions).or_default().extend((!candidate.suspects.is_empty()).then_some((turn, candidate)));
        }
    }
    let mut ranked = Vec::new();
    for mut tries in found.into_values() {
        tries.sort_by_key(|(turn, candidate)| {
            (candidate.contract == Contract::Unknown, *turn, candidate.calls[1].is_moved, !candidate.shares_object)
        });
        ranked.extend(tries.into_iter().map(|(_, candidate)| candidate).take(MOST_TRIES).enumerate());
    }
    ranked.retain(|(turn, candidate)| *turn == 0 || candidate.contract != Contract::Unknown);
    ranked.retain(|(_, own)| own.contract != Contract::Unknown || first_uses.iter().all(|first| first.pair != own.pair));
    ranked.splice(..0, first_uses.into_iter().map(|own| (0, own)));
    ranked.sort_by_key(|(turn, own)| (own.contract == Contract::Unknown, *turn, !own.has_race, own.calls[0].began));
    // Few calls can follow the end of their object.
    ranked.into_iter().map(|(turn, own)| Candidate { turn: turn + usize::from(own.calls[0].frees_subject()), ..own }).collect()
}

/// A hash of the sites that a call has passed.
pub fn path(call: &Call) -> u64 {
    let sites: BTreeSet<u64> = call.did.accesses.iter().map(|access| access.site.0).collect();
    sites.into_iter().fold(call.did.accesses.first().map_or(0, |first| first.place.stack()[0].site.0), mix)
}

/// `None` if an object of the repeated call is gone, and no copy stands for it. It has no suspects if the calls cannot interleave.
pub fn candidate<'s>(code: &Code, survey: &Survey, [at, repeated]: [&'s Call; 2], declared: Option<Contract>) -> Option<Candidate<'s>> {
    let object = repeated.subject().zip(at.subject()).filter(|_| repeated.is_moved).map(|(own, other)| (own.operand, other.operand));
    let arguments = repeated.did.arguments.iter().filter(|argument| object.is_none_or(|(own, _)| own != argument.operand));
    let is_constructed = |own: &Argument| {
        repeated.subject().is_some_and(|this| this.operand == own.operand) && !repeated.is_moved && constructs(survey, repeated)
    };
    let (copied, mut kept): (Vec<&Argument>, Vec<&Argument>) =
        arguments.partition(|argument| is_constructed(argument) || is_private(code, survey, at, repeated, argument));
    // The second caller has an object of its own in place of one that the call frees.
    let is_freed = |argument: &mut &Argument| !repeated.is_moved && repeated.did.freed.iter().any(|block| block.overlaps(argument.memory));
    let is_cloned = kept.extract_if(.., is_freed).count() > 0;
    // Such an argument may belong to the call's own object, as an iterator does.
    if repeated.is_moved && kept.iter().any(|argument| repeated.touches(argument.memory)) {
        return None;
    }
    let block = |range: Range| survey.memory.block(range.address, repeated.began);
    if kept.iter().any(|argument| block(argument.memory).is_some_and(|block| block.died < at.began || at.transient.overlaps(block.range))) {
        return None;
    }
    // Another function of the test may have another variable at the same place of the stack.
    let is_elsewhere = code.function(at.id.site) != code.function(repeated.id.site);
    let is_replaced = |argument: &&Argument| match argument.memory {
        memory if at.id.is_turn() => repeated.touches(memory) && !at.touches(memory),
        memory => memory.length > 0 && at.did.arguments.iter().all(|own| own.memory != memory),
    };
    if is_elsewhere && kept.iter().any(|argument| is_on_stack(repeated.stack, argument.memory.address) && is_replaced(argument)) {
        return None;
    }
    // What the test has built for this call, such as the text of a string.
    let traced = &survey.calls[survey.calls.partition_point(|call| call.began < repeated.began)];
    let touched = traced.did.accesses.iter().filter(|_| !copied.is_empty()).filter_map(|access| block(access.range));
    let inputs = touched.filter(|block| !survey.is_librarys(block) && !block.is_exposed && block.first_use == repeated.began);
    let used = traced.did.accesses.iter().map(|access| access.range).chain(traced.did.freed.iter().copied());
    let parts = Vec::from_iter(used.filter(|_| is_cloned).filter_map(block).filter(|own| own.mutex.is_none()).map(|own| own.range));
    let blocks: BTreeMap<u64, Range> = inputs.map(|block| block.range).chain(parts.clone()).map(|own| (own.address, own)).collect();
    let mut pair = Pair { object, ..Pair::new(at.id, repeated.id) };
    // A call beside itself can share its inputs. A copy may be no valid object: a pointer to a base class points into the middle of one.
    let shares_inputs = std::ptr::eq(at, repeated) && !is_cloned && !blocks.values().any(|&block| repeated.changes(block));
    let needs_copy =
        |argument: &&&Argument| !shares_inputs || argument.is_value || is_constructed(argument) || repeated.changes(argument.memory);
    pair.arguments = copied.iter().filter(needs_copy).map(|argument| (argument.operand, argument.memory.length)).collect();
    // A part of an object is no object, so such a pair stays too large to be run.
    pair.blocks = blocks.into_values().take(MOST_BLOCKS + usize::from(is_cloned)).collect();
    let copied = Vec::from_iter(copied.iter().map(|argument| argument.memory).chain(parts));
    let meeting = Meeting::expected(at, repeated, &copied);
    let shares_object = repeated.is_moved || kept.iter().any(|argument| is_given(at, argument));
    let observed = |meeting: &Meeting<'_>| contract::observed(code, survey, [at, repeated], shares_object, meeting);
    let contract = declared.unwrap_or_else(|| observed(&meeting));
    let statics =
        (contract == Contract::Unknown).then(|| Meeting::expected(at, repeated, &copied).within(|access| survey.is_hidden(at, access)));
    let statics = statics.filter(|statics| observed(statics) == Contract::HiddenState);
    let is_static_only = statics.is_some();
    let (contract, meeting) = statics.map_or((contract, meeting), |statics| (Contract::HiddenState, statics));
    // Nothing that is registered points to a copy, so it only stands for a separate object.
    if is_cloned && contract != Contract::HiddenState {
        return None;
    }
    let sides = meeting.suspects().filter(|_| meeting.can_interleave());
    let suspects = sides.flat_map(|side| {
        let places = side.accesses().map(|access| &access.place).chain(side.inverted.iter().flat_map(|hold| &hold.place));
        places.map(|place| (side.call.function, place.site))
    });
    let (suspects, has_race) = (suspects.collect(), meeting.unprotected().next().is_some());
    Some(Candidate {
        calls: [at, repeated],
        pair,
        copied,
        contract,
        shares_object,
        compares_results: true,
        suspects,
        is_static_only,
        is_first_use_only: false,
        is_for_program: false,
        turn: 0,
        signature: meeting.signature(),
        has_race,
    })
}

pub(super) fn is_destructor(name: &str) -> bool {
    name.contains("::~")
}

/// C++ allows no call on an object beside its constructor or destructor. These may overlap calls on others.
pub(super) fn needs_object_of(call: &Call, other: &Call) -> bool {
    other.subject().is_some_and(|this| is_given(call, this) || call.mutexes().any(|mutex| this.memory.overlaps(byte(mutex))))
}

/// Whether a call makes its object: it is a constructor, or it overwrites the object's mutex, as an inherited one does.
pub(super) fn constructs(survey: &Survey, call: &Call) -> bool {
    let mutex = call.subject().filter(|_| !call.frees_subject()).and_then(|this| survey.memory.object(this.memory.address, call)?.mutex);
    let overwrites =
        |mutex: u64| call.did.accesses.iter().any(|access| !access.reads && !access.is_atomic && access.range.overlaps(byte(mutex)));
    call.did.is_constructor || mutex.is_some_and(overwrites)
}

/// A turn has no arguments, and is given what it uses.
fn is_given(call: &Call, argument: &Argument) -> bool {
    call.did.arguments.iter().any(|own| own.memory.address == argument.memory.address)
        || (call.id.is_turn() && call.touches(argument.memory))
}

/// Whether an argument is the caller's input or output buffer, of which a second caller would have its own.
fn is_private(code: &Code, survey: &Survey, at: &Call, repeated: &Call, argument: &Argument) -> bool {
    let memory = argument.memory;
    let is_librarys = survey.memory.object(memory.address, repeated).is_some_and(|object| survey.is_librarys(object));
    // A `FILE` is input or output too. Only calls of the C library touch it, which lock it.
    let is_of_stream =
        |access: &&Access| access.is_atomic && matches!(code.node(access.site).map(|node| &node.kind), Some(NodeKind::Call(_)));
    let mut accesses = repeated.did.accesses.iter().filter(|access| access.range.overlaps(memory));
    let has_state = accesses.find(|access| !is_of_stream(access)).is_some_and(|first| first.reads);
    let is_subject = repeated.subject().is_some_and(|subject| subject.operand == argument.operand);
    memory.length > 0
        && (argument.is_value || (repeated.touches(memory) && !is_librarys && !(is_subject && has_state && is_given(at, argument))))
}
