//! The hooks that instrumented and hardened code calls. Their signatures are those of `model::abi`.

mod notices;
mod overlap;
mod rust;
mod sized;
mod tasks;

use explorer::races::Party;
use model::abi::{KIND_ATOMIC, KIND_UNCHECKED, KIND_VTABLE, LENGTH_STRING, MODE_RESUMES};
use model::cause::Cause;
use model::event::{EventKind, Range};
use model::external::Unseen;
use model::external::handed::Handing;
use model::ids::{Label, SiteKey};
use model::memory::{self, Author, Unfollowed};
use model::order::Role;
use model::pair::{Mode, Rw};
use model::trace;

use super::{export, locks, mutex, orders};
use crate::engine::libraries::handed::{self, Touch};
use crate::engine::points::atomics::{self, Step};
use crate::engine::points::{coarse, fast_forward, interrupts, lifetime, quick, sampled};
use crate::engine::runtime::circle;
use crate::engine::runtime::fiber::Fiber;
use crate::engine::runtime::instance::{Engine, running};
use crate::engine::syscalls::libc_threads;
use crate::engine::traps::signals;
use crate::gate::ask::{Ask, Request};
use crate::gate::compare::{WORD, word};
use crate::gate::holds::{Hold, Kind};
use crate::gate::thread::Hope;
use crate::sys::frame::{PUSHED, framed};

fn rw(kind: u32) -> Rw {
    match kind & 3 {
        0 => Rw::Read,
        1 => Rw::Write,
        _ => Rw::Update,
    }
}

/// An access: noted, and a scheduling point when it is atomic or to memory known to be shared; whether it was one.
fn access(engine: &Engine, range: Range, kind: u32, site: SiteKey, frame: usize) -> bool {
    let rw = rw(kind);
    let atomic = kind & KIND_ATOMIC != 0;
    let party = Party { thread: engine.current(), site, rw, atomic };
    let checks = match kind & (KIND_UNCHECKED | KIND_VTABLE) {
        KIND_VTABLE if engine.races.is_on.get() && word(range) == Some(engine.races.table.get()) => Checks::Lifetime,
        0 | KIND_VTABLE => Checks::All,
        _ => Checks::None,
    };
    engine.with_current(|fiber| {
        point(engine, fiber, range, party, Place { site, always: atomic, checks }, frame, || engine.request_access(fiber, range, party))
    })
}

/// A compare-and-swap, which writes only if it finds what it expects.
fn compare_and_swap(engine: &Engine, range: Range, expected: u64, site: SiteKey, frame: usize) {
    let party = Party { thread: engine.current(), site, rw: Rw::Update, atomic: true };
    let request = Request { ask: Ask::CompareAndSwap { range, expected }, site: Some(site) };
    engine.with_current(|fiber| {
        point(engine, fiber, range, party, Place { site, always: true, checks: Checks::All }, frame, || {
            engine.request(party.thread, request);
        });
    });
}

/// Where an access stands.
#[derive(Clone, Copy)]
struct Place {
    /// What tells it from others that the thread comes to with the same stack.
    site: SiteKey,
    /// Whether it is a scheduling point whatever it accesses.
    always: bool,
    checks: Checks,
}

/// What an access is checked for.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Checks {
    /// Its function is exempt from sanitizers.
    None,
    /// Use after free. It is not known to be made, or changes nothing, so it is no data race.
    Lifetime,
    All,
}

/// Notes what the current thread is about to do to memory, and asks for it where others may see it; whether it did.
#[inline(always)]
fn point(engine: &Engine, fiber: &Fiber, range: Range, party: Party, mut place: Place, frame: usize, ask: impl FnOnce()) -> bool {
    let Party { thread: me, site, rw, atomic } = party;
    engine.coverage.pass(site);
    if engine.liveness.hangs.get() {
        signals::end_hanging(engine);
    }
    if let muted @ 1.. = fiber.muted.get() {
        fiber.muted.set(muted - 1);
        return false;
    }
    if !place.always && quick::in_full(engine, fiber, (range, rw, site), frame) {
        if place.checks == Checks::All {
            engine.note_quick(range, rw, site);
        }
        return false;
    }
    if fast_forward::passes(engine) {
        return false;
    }
    if engine.points.sampling.is_on() {
        if !sampled::takes_access(engine, site, rw) {
            return false;
        }
        place.always = true;
    }
    if fiber.is_full(frame) {
        signals::end_full(engine, site);
    }
    let ordinal = engine.count_access();
    engine.search.guide.pass(me, site);
    let shared = engine.shadow.borrow_mut().touch(me, range, rw);
    let is_ordered = shared && !place.always && place.checks == Checks::All && coarse::passes(engine, fiber, party, range);
    let is_first = fiber.stops_next.take() && engine.points.habits.is_current();
    let asks = quick::is_step(engine, fiber, ordinal, place.always).unwrap_or((shared && !is_ordered) || place.always || is_first)
        || interrupts::is_due(engine, me)
        || coarse::is_to_stop(engine)
        || engine.is_last_access();
    // Whether a write that others may see changes anything is looked at when it is done, and what stands on the thread's own stack when it
    // comes back; any other one counts as progress.
    let is_word = rw.writes() && range.length <= WORD;
    let is_in_spell = quick::is_in_spell(fiber);
    let is_place = is_in_spell || place.always || (asks && !engine.model.borrow().is_last());
    let in_doubt = is_place && is_word && (asks || atomic);
    let is_local = rw.writes() && !(is_place && asks) && fiber.is_on_stack(frame, range);
    let found = {
        let mut circle = fiber.circle.borrow_mut();
        if is_place {
            if rw.writes() && !in_doubt && !is_local {
                circle.progress();
            }
            circle::pass(engine, fiber, &mut circle, place.site, frame);
        } else {
            fiber.has_written.set(fiber.has_written.get() || (rw.writes() && !is_local));
            circle::settle(engine, fiber, &mut circle);
        }
        circle.is_found()
    };
    if !is_in_spell && !found {
        quick::open(engine, fiber);
    }
    fiber.last_site.set(Some(site));
    // A thread that goes round in a circle stops here in a replay too, whether or not it ever goes on.
    let stops = asks || found;
    if shared && rw.writes() && !atomic {
        lifetime::note_write_at_exit(engine);
    }
    let step = engine.liveness.rounds.next_step();
    if stops {
        locks::end_dead_frames(engine, fiber, frame);
        circle::stand(engine, fiber, place.site, frame);
        engine.points.pieces.note(range, rw, atomic);
        if engine.races.is_on.get() && place.checks == Checks::All {
            fiber.pending.set(Some((party, range)));
        }
        fiber.ask_for(ordinal, ask);
    } else if rw.writes() && !is_local {
        engine.liveness.rounds.disturb();
    }
    if !stops {
        engine.trace(me, || trace::Kind::Done(EventKind::Access { rw, atomic }.code()), Some(site), Some(range));
    }
    fast_forward::begin_unless_surveyed(engine);
    if engine.coverage.is_on() && (shared || atomic) {
        engine.coverage.access(me, site, range, rw);
    }
    // Nobody runs between here and the instruction.
    if place.checks != Checks::None {
        lifetime::look(engine, range.address, Some(site), if rw.writes() { "memory is written" } else { "memory is read" });
    }
    let before = if is_word && (stops || in_doubt) { word(range) } else { None };
    if stops && is_word {
        engine.liveness.overwritten.set(before);
    }
    if stops && rw.writes() && engine.liveness.rounds.next_step() == step {
        engine.liveness.rounds.write_without_step(range, before);
    }
    if in_doubt {
        fiber.circle.borrow_mut().doubt(range, before);
    }
    if stops && fiber.pending.take().is_some() {
        engine.note_pending_access(party, range);
    } else if place.checks == Checks::All && (stops || atomic) {
        engine.note_access(party, range);
    } else if place.checks == Checks::All && !is_ordered {
        quick::tell_detector(engine, fiber, party, range);
    }
    stops
}

/// The length of a range whose end is a zero byte.
fn string_length(address: u64) -> u64 {
    let text: *const core::ffi::c_char = core::ptr::with_exposed_provenance(usize::try_from(address).unwrap_or(0));
    if text.is_null() {
        return 1;
    }
    // SAFETY: the call that the hook announces reads the string as far as this.
    (unsafe { libc::strlen(text) } as u64) + 1
}

framed! {
    __atomfix_gate_access -> gate_access(u64, u32, u32, u64)
    __atomfix_gate_compare -> gate_compare(u64, u32, u64, u64)
    __atomfix_gate_atomic -> gate_atomic(u64, u32, u64, u64)
    __atomfix_gate_range -> gate_range(u64, u64, u32, u64)
    __atomfix_gate_read -> gate_read(u64, u64, u32, u64)
    __atomfix_gate_handed -> gate_handed(u64, u64, u64, u64)
    __atomfix_gate_call -> gate_call(u64, u32, u64, u64)
    __atomfix_acquire -> acquire(u64, u32, u32, u64)
    __atomfix_scope_lock -> scope_lock(u64, u64, u32, u64)
}

/// The engine, unless the access at this site is not to be seen.
#[inline(always)]
fn seeing(site: u64) -> Option<&'static Engine> {
    running().filter(|engine| !engine.points.sampling.skips(SiteKey(site)))
}

extern "C" fn gate_access(address: u64, size: u32, kind: u32, site: u64, frame: usize) {
    if let Some(engine) = running() {
        access(engine, Range { address, length: size.max(1) }, kind, SiteKey(site), frame);
    }
}

extern "C" fn gate_compare(address: u64, size: u32, expected: u64, site: u64, frame: usize) {
    if let Some(engine) = seeing(site) {
        compare_and_swap(engine, Range { address, length: size.max(1) }, expected, SiteKey(site), frame);
    }
}

extern "C" fn gate_atomic(address: u64, kind: u32, expected: u64, site: u64, frame: usize) -> u64 {
    let Some(engine) = seeing(site) else { return address };
    let (kind, site) = (memory::Kind::from_abi(kind), SiteKey(site));
    let range = Range { address, length: kind.bytes.max(1) };
    atomics::access(engine, range, kind, expected, site, |step| match step {
        Step::Access(rw) => drop(access(engine, range, rw as u32 | KIND_ATOMIC, site, frame)),
        Step::Compare => compare_and_swap(engine, range, expected, site, frame),
    })
}

/// The range that a hook is about; nothing when it has no length.
fn whole(address: u64, length: u64) -> Option<Range> {
    let length = if length == LENGTH_STRING { string_length(address) } else { length };
    (length > 0).then(|| Range { address, length: u32::try_from(length).unwrap_or(u32::MAX) })
}

extern "C" fn gate_range(address: u64, length: u64, kind: u32, site: u64, frame: usize) {
    let Some(engine) = running().filter(|engine| !engine.annotate(kind, address, length)) else { return };
    engine.coverage.pass(SiteKey(site));
    if let Some(range) = whole(address, length) {
        if kind & (KIND_ATOMIC | KIND_UNCHECKED) != 0 || !quick::at_once(engine, (range, rw(kind), SiteKey(site)), frame) {
            access(engine, range, kind, SiteKey(site), frame);
        }
    } else if kind & KIND_ATOMIC != 0 {
        engine.note_order(address, rw(kind));
    }
}

extern "C" fn gate_read(address: u64, length: u64, number: u32, site: u64, frame: usize) -> u64 {
    const READ: u32 = Rw::Read as u32;
    match seeing(site).and_then(|engine| Some((engine, whole(address, length)?))) {
        Some((engine, range)) if quick::at_once(engine, (range, Rw::Read, SiteKey(site)), frame) => address,
        Some((engine, range)) if access(engine, range, READ, SiteKey(site), frame) => {
            // A string may have another length by now.
            let now = whole(address, length).unwrap_or(range);
            engine.with_current(|fiber| fiber.kept.keep(now, number))
        }
        _ => address,
    }
}

extern "C" fn gate_handed(address: u64, what: u64, callee: u64, site: u64, frame: usize) {
    let Some(engine) = running() else { return };
    let (handing, site) = (Handing::from_abi(what), SiteKey(site));
    atomics::leaves_program(engine, handing, callee, site);
    if engine.with_current(|fiber| fiber.mutex_site.get()) == Some(site) || engine.points.sampling.skips(site) {
        return;
    }
    let mut is_shared = false;
    let mut number = 0;
    handed::each_access(engine, address, handing, callee, |Touch { range, rw, guarded }| {
        let party = Party { thread: engine.current(), site, rw, atomic: guarded };
        let result = handed::shared_result(engine, handing, range);
        number += 1;
        let checks = if guarded { Checks::Lifetime } else { Checks::All };
        // Each access of a call is at a place of its own: a thread that comes to the next one has gone on.
        let place = Place { site: SiteKey(site.0.wrapping_add(number)), always: result.is_some(), checks };
        let stopped = engine.with_current(|fiber| {
            point(engine, fiber, range, party, place, frame, || {
                let range = result.unwrap_or(range);
                engine.request(party.thread, Request { ask: Ask::Access { range, rw, atomic: guarded }, site: Some(site) });
            })
        });
        // All result buffers count as one, so stopping for them does not show that threads share this function's state.
        is_shared |= stopped && (result.is_none() || engine.shadow.borrow_mut().touch(party.thread, range, rw));
    });
    if is_shared || handed::is_for_all(handing) && !engine.model.borrow().is_alone() {
        handed::name(engine, handing, callee, site);
    }
}

extern "C" fn gate_call(site: u64, unseen: u32, _: u64, _: u64, frame: usize) {
    if let Some(engine) = running() {
        if engine.liveness.hangs.get() {
            signals::end_hanging(engine);
        }
        let site = SiteKey(site);
        if engine.with_current(|fiber| fiber.is_full(frame)) {
            signals::end_full(engine, site);
        }
        if engine.points.is_fast_forward.get() || engine.points.sampling.is_on() {
            engine.with_current(|fiber| enter_call(engine, fiber, site, frame));
            return engine.note_progress();
        }
        engine.catch_up();
        if engine.coverage.is_on() {
            engine.coverage.call(engine.current(), site);
        }
        if engine.points.wants_calls.get() {
            engine.note_call(site);
        }
        engine.trace(engine.current(), || trace::Kind::Call, Some(site), None);
        if unseen != Unseen::Nothing as u32 {
            note_unseen(engine, unseen, site);
        }
        engine.with_current(|fiber| {
            enter_call(engine, fiber, site, frame);
            circle::pass(engine, fiber, &mut fiber.circle.borrow_mut(), site, frame);
            // The function may be one of ours, which asks without another place.
            circle::stand(engine, fiber, site, frame);
        });
    }
}

#[inline(always)]
fn enter_call(engine: &Engine, fiber: &Fiber, site: SiteKey, frame: usize) {
    locks::end_dead_frames(engine, fiber, frame);
    engine.search.guide.pass(engine.current(), site);
    fiber.call_site.set(Some(site));
    fiber.last_call.set(Some((site, frame + PUSHED)));
    fiber.last_site.set(Some(site));
}

/// What the function that is called changes, or depends on, that no hook sees.
#[inline(never)]
fn note_unseen(engine: &Engine, unseen: u32, site: SiteKey) {
    match Unseen::from_abi(unseen) {
        Some(Unseen::State) => {
            engine.note_progress();
            libc_threads::let_run(engine, site);
        }
        Some(Unseen::Numbers) => engine.hope(Hope::Luck),
        Some(Unseen::Nothing) | None => {}
    }
}

fn mode(bits: u32) -> Option<Mode> {
    u8::try_from(bits & !MODE_RESUMES).ok().and_then(Mode::from_abi)
}

extern "C" fn acquire(lock: u64, bits: u32, label: u32, activation: u64, frame: usize) {
    let Some((engine, mode)) = running().zip(mode(bits)) else { return };
    let mut hold = Hold::new(engine.current(), lock, mode, Label(label), activation);
    if bits & MODE_RESUMES != 0 {
        hold.kind = Kind::Resuming;
    }
    locks::take(engine, hold, Some(frame));
}

extern "C" fn scope_lock(lock: u64, address: u64, bits: u32, _: u64, frame: usize) {
    let Some((engine, mode)) = running().zip(mode(bits)) else { return };
    let hold = engine.model.borrow_mut().holds.for_object(engine.current(), lock, address, mode);
    if let Some(hold) = hold {
        locks::take(engine, hold, Some(frame));
    }
}

export! {
    fn __atomfix_gate_enter(site: u64) {
        if let Some(engine) = running().filter(|engine| engine.coverage.is_on()) {
            engine.coverage.call(engine.current(), SiteKey(site));
        }
        if let Some(engine) = running().filter(|engine| engine.points.wants_calls.get() && !engine.points.is_fast_forward.get())
            && !engine.points.sampling.is_on()
        {
            engine.note_call(SiteKey(site));
            engine.trace(engine.current(), || trace::Kind::Call, Some(SiteKey(site)), None);
            engine.search.guide.pass(engine.current(), SiteKey(site));
        }
    }

    fn __atomfix_order(order: u64, role: u32) {
        if let Some(role) = Role::from_abi(role) {
            orders::perform(order, role);
        }
    }

    fn __atomfix_scope_open(lock: u64, bits: u32, label: u32, frame: u64) {
        if let Some((engine, mode)) = running().zip(mode(bits)) {
            engine.model.borrow_mut().holds.open(Hold::new(engine.current(), lock, mode, Label(label), frame));
        }
    }

    fn __atomfix_scope_close(lock: u64, label: u32, frame: u64) {
        if let Some(engine) = running() {
            engine.model.borrow_mut().holds.close(|scope| scope.is(engine.current(), lock, Label(label), frame));
        }
    }

    fn __atomfix_scope_pin(lock: u64) {
        if let Some(engine) = running() {
            engine.model.borrow_mut().pin(engine.current(), lock);
        }
    }

    fn __atomfix_scope_take(lock: u64, address: *mut libc::pthread_mutex_t) {
        if let Some(engine) = running() {
            mutex::take(engine, lock, address);
        }
    }

    fn __atomfix_gate_fence(kind: u32, site: u64) {
        if let Some(engine) = running() {
            atomics::fence(engine, memory::Kind::from_abi(kind), SiteKey(site));
        }
    }

    fn __atomfix_gate_caller(author: u32, site: u64) {
        if let Some(engine) = running() {
            atomics::called(engine, Author::from_abi(author), SiteKey(site));
        }
    }

    fn __atomfix_gate_unfollowed(what: u32, callee: u64, site: u64) {
        if let Some((engine, what)) = running().zip(Unfollowed::from_abi(what)) {
            atomics::unfollowed(engine, what, callee, SiteKey(site));
        }
    }

    fn __atomfix_gate_assembly(what: u32, site: u64) {
        if let Some(engine) = running() {
            engine.name_assembly(what, SiteKey(site));
        }
    }

    fn __atomfix_gate_locks_begin(frame: u64) {
        if let Some(engine) = running() {
            let since = engine.liveness.rounds.next_step();
            engine.with_current(|fiber| fiber.takes_several.begin(frame, since));
        }
    }

    fn __atomfix_gate_locks_end(frame: u64) {
        if let Some(engine) = running() {
            engine.with_current(|fiber| fiber.takes_several.end(frame));
        }
    }

    fn __atomfix_release(lock: u64, label: u32, frame: u64) {
        if let Some(engine) = running() {
            engine.model.borrow_mut().holds.release(engine.current(), lock, Label(label), frame);
        }
    }

    fn __atomfix_degrade(lock: u64, label: u32, frame: u64) {
        if let Some(engine) = running() {
            engine.model.borrow_mut().holds.degrade(engine.current(), lock, Label(label), frame, Mode::R);
        }
    }

    fn __atomfix_degrade_to_update(lock: u64, label: u32, frame: u64) {
        if let Some(engine) = running() {
            engine.model.borrow_mut().holds.degrade(engine.current(), lock, Label(label), frame, Mode::U);
        }
    }

    fn __atomfix_give_up() {
        if let Some(engine) = running() {
            engine.model.borrow_mut().holds.give_up(engine.current(), Cause::Poll);
        }
    }

    fn __atomfix_unwind(frame: u64) {
        if let Some(engine) = running() {
            engine.model.borrow_mut().holds.end_frames(engine.current(), |held| held == frame);
        }
    }
}

#[cfg(test)]
mod tests {
    use model::abi::{Archive, HOOKS};

    #[test]
    fn every_hook_that_the_archive_owes_is_defined_here() {
        let source = include_str!("hooks.rs");
        let owed = HOOKS.iter().filter(|hook| hook.archives.contains(&Archive::Gate));
        let missing: Vec<&str> = owed
            .map(|hook| hook.name)
            .filter(|name| !source.contains(&format!("    {name} -> ")) && !source.contains(&format!("    fn {name}(")))
            .collect();
        assert_eq!(missing, [""; 0]);
    }
}
