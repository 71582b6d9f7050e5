//! The recorder's entry points: the hooks of `model::abi`, and the slow paths of those whose fast paths are inlined into the program
//! (`passes`, `inline.ll`). Those that need their caller's stack pointer pass it on in the next free argument register.
//!
//! A slow path preserves all general registers but `r11` (LLVM's `preserve_mostcc`), and gets the address of the site's sampling word
//! (`control::pace`).

use core::arch::global_asm;
use core::ffi::c_void;
use core::mem::offset_of;
use core::sync::atomic::{AtomicU32, Ordering};

use model::abi::{KIND_ATOMIC, LENGTH_BLOCK, LENGTH_STRING};
use model::counters::Event;
use model::ids::{FunctionKey, SiteKey};
use model::operation::{Effect, KIND_IN_LIBRARY, KIND_ORDERS, LENGTH_PASSED, LENGTH_STATE, LENGTH_WAIT};
use model::pair::Rw;

use crate::control::pace::{Clock, Pace};
use crate::control::pauses::First;
use crate::events::recorder::Recorder;
use crate::events::thread::Thread;
use crate::interpose::{IS_SERVER, block_size, give_all_back, may_have_handed_over, note_access, note_return};
use crate::memory::change::{self, Before, LONGEST};
use crate::memory::frame::StackAddress;
use crate::memory::shadow::Address;
use crate::process::{Local, ORDERS, PACE, PAUSES, current, exiting, pass_place, pass_traps, with, with_at};
use crate::sys;

global_asm!(
    // What the short ways compare their words with.
    ".globl __atomfix_record_window",
    ".set __atomfix_record_window, {pace}",
    // A function that keeps the general registers but `r11`, which is the caller's stack pointer to what is called with nine words
    // pushed; `rax` is kept by those that give no result.
    ".macro atomfix_keep register",
    "push \\register",
    ".cfi_adjust_cfa_offset 8",
    ".endm",
    ".macro atomfix_back register",
    "pop \\register",
    ".cfi_adjust_cfa_offset -8",
    ".endm",
    ".macro atomfix_slow name stack target",
    ".globl \\name",
    ".type \\name,@function",
    "\\name:",
    ".cfi_startproc",
    "lea r11, [rsp + 8]",
    ".irp register, rax, rcx, rdx, rsi, rdi, r8, r9, r10, r11",
    "atomfix_keep \\register",
    ".endr",
    "mov \\stack, r11",
    "call \\target",
    ".irp register, r11, r10, r9, r8, rdi, rsi, rdx, rcx, rax",
    "atomfix_back \\register",
    ".endr",
    "ret",
    ".cfi_endproc",
    ".size \\name, . - \\name",
    ".endm",
    "atomfix_slow __atomfix_slow_enter rcx {enter}",
    "atomfix_slow __atomfix_slow_leave rsi {leave}",
    "atomfix_slow __atomfix_slow_call rcx {call}",
    "atomfix_slow __atomfix_slow_count rsi {count}",
    "atomfix_slow __atomfix_slow_end rsi {end}",
    "atomfix_slow __atomfix_slow_range r9 {range}",
    ".globl __atomfix_slow_begin",
    ".type __atomfix_slow_begin,@function",
    "__atomfix_slow_begin:",
    ".cfi_startproc",
    "lea r11, [rsp + 8]",
    ".irp register, rcx, rdx, rsi, rdi, r8, r9, r10",
    "atomfix_keep \\register",
    ".endr",
    "mov r9, r11",
    "call {begin}",
    ".irp register, r10, r9, r8, rdi, rsi, rdx, rcx",
    "atomfix_back \\register",
    ".endr",
    "ret",
    ".cfi_endproc",
    ".size __atomfix_slow_begin, . - __atomfix_slow_begin",
    // The hooks themselves, called by code without short ways: all its places share one word, which is never looked at.
    ".macro atomfix_hook name word stack target",
    ".globl \\name",
    ".type \\name,@function",
    "\\name:",
    "lea \\stack, [rsp + 8]",
    "lea \\word, [rip + {nowhere}]",
    "jmp \\target",
    ".size \\name, . - \\name",
    ".endm",
    "atomfix_hook __atomfix_record_enter rdx rcx {counted_enter}",
    "atomfix_hook __atomfix_record_leave rdx rsi {leave}",
    "atomfix_hook __atomfix_record_call rdx rcx {caller}",
    "atomfix_hook __atomfix_record_begin r8 r9 {begin}",
    "atomfix_hook __atomfix_record_end rdx rsi {given_end}",
    "atomfix_hook __atomfix_record_range r8 r9 {range}",
    pace = sym PACE,
    nowhere = sym NOWHERE,
    enter = sym enter,
    count = sym count,
    counted_enter = sym counted_enter,
    leave = sym leave,
    call = sym call,
    caller = sym caller,
    begin = sym begin,
    end = sym end,
    given_end = sym given_end,
    range = sym range,
);

const _: () = assert!(offset_of!(Pace, window) == 0);

/// The word of places that have none.
static NOWHERE: AtomicU32 = AtomicU32::new(0);

/// The pause in which a place was last found to be nothing new.
type Met<'a> = &'a AtomicU32;

extern "C" fn enter(frame: usize, function: u64, met: Met<'_>, stack: usize) {
    let stack = StackAddress(stack);
    let Some((recorder, local)) = awake(function, met) else { return };
    with_at(recorder, local, stack, |thread| recorder.enter(thread, StackAddress(frame), FunctionKey(function), stack));
}

extern "C" fn counted_enter(frame: usize, function: u64, met: Met<'_>, stack: usize) {
    sys::set_entries_word(sys::entries_word().wrapping_add(1));
    enter(frame, function, met, stack);
}

/// The thread's countdown of basic blocks has run out at this one.
extern "C" fn count(site: u64) {
    with(|recorder, thread, _| {
        sys::set_entries_word(thread.activity.next_period().wrapping_neg());
        if !recorder.pace.window().is_open() {
            recorder.count_skipped(thread, SiteKey(site));
            if thread.activity.looks_at_clock() {
                recorder.pace.look_at_clock();
            }
        }
    });
}

/// The site that an access counts for: its own, or in library code the user's call. `None` if no such call is known.
#[inline]
fn attributed(recorder: &Recorder, thread: &mut Thread, site: SiteKey, kind: u32) -> Option<SiteKey> {
    (thread.operation, thread.atomic) = (None, recorder.by_operation && kind & KIND_ATOMIC != 0);
    recorder.pace.meet(site.0);
    note_access(recorder, thread);
    if kind & KIND_IN_LIBRARY == 0 && !thread.is_muted {
        return Some(site);
    }
    let Some((call, at)) = thread.frames.call_above(0).filter(|_| !thread.is_muted) else {
        recorder.pace.count(&mut thread.quiet, 1);
        return None;
    };
    thread.operation = Some(at);
    Some(call)
}

fn effect(kind: u32) -> Effect {
    match (kind & KIND_ATOMIC != 0, rw(kind).writes()) {
        (false, false) => Effect::Read,
        (false, true) => Effect::Write,
        (true, false) => Effect::AtomicRead,
        (true, true) => Effect::AtomicWrite,
    }
}

/// The recorder and this thread, unless recording pauses and this key is nothing new.
#[inline]
fn awake(key: u64, met: Met<'_>) -> Option<(&'static Recorder, &'static Local)> {
    let (recorder, local) = current()?;
    let window = recorder.pace.window();
    if !window.is_open() {
        let clock = if sys::entries_word() == 0 { Clock::Look } else { Clock::Ignore };
        if !recorder.pace.wakes(key, clock) {
            met.store(window.0, Ordering::Relaxed);
            return None;
        }
    }
    Some((recorder, local))
}

extern "C" fn leave(frame: usize, stack: usize) {
    let stack = StackAddress(stack);
    let Some((recorder, local)) = current() else { return };
    if recorder.pace.window().is_open() {
        with_at(recorder, local, stack, |thread| {
            thread.frames.leave(StackAddress(frame), stack);
            note_return(recorder, thread);
        });
    }
}

extern "C" fn call(frame: usize, site: u64, met: Met<'_>, stack: usize) {
    let stack = StackAddress(stack);
    let Some((recorder, local)) = awake(site, met) else { return };
    pass_place(SiteKey(site));
    with_at(recorder, local, stack, |thread| recorder.call(thread, StackAddress(frame), SiteKey(site), stack));
}

extern "C" fn caller(frame: usize, site: u64, met: Met<'_>, stack: usize) {
    // Through pauses too: it is where an allocation comes from.
    sys::set_caller_word(site);
    call(frame, site, met, stack);
}

fn rw(kind: u32) -> Rw {
    match kind & 3 {
        0 => Rw::Read,
        1 => Rw::Write,
        _ => Rw::Update,
    }
}

extern "C" fn begin(address: usize, size: u32, kind: u32, site: u64, met: Met<'_>, stack: usize) -> *const c_void {
    if kind & KIND_ORDERS == 0 {
        return record_access(address, size, kind, site, met, stack);
    }
    // The place's own word is left alone, so that it comes here in pauses too.
    let token = record_access(address, size, kind, site, &AtomicU32::new(0), stack);
    if token.is_null() {
        with(|recorder, thread, _| recorder.order_unrecorded(thread, Address(address), rw(kind)));
    }
    token
}

fn record_access(address: usize, size: u32, kind: u32, site: u64, met: Met<'_>, stack: usize) -> *const c_void {
    let stack = StackAddress(stack);
    let Some((recorder, local)) = awake(site, met) else { return core::ptr::null() };
    if let Some(orders) = ORDERS.get() {
        orders.bring_about(SiteKey(site), Address(address), size);
    }
    let effect_in_library = (kind & KIND_IN_LIBRARY != 0).then(|| effect(kind));
    trap(SiteKey(site), kind, effect_in_library, || address..address.saturating_add(size as usize));
    if local.enter_at(recorder, stack).is_none() {
        return core::ptr::null();
    }
    if let Some(delay) = local.act(|thread| thread.perturbation.at_access()) {
        local.leave();
        delay.wait();
        if local.enter_at(recorder, stack).is_none() {
            return core::ptr::null();
        }
    }
    let access = (Address(address), size as usize);
    let begun = local.act(|thread| {
        thread.resume(recorder.pace.window());
        let site = attributed(recorder, thread, SiteKey(site), kind)?;
        let site = if thread.operation.is_some() { effect(kind).of(site) } else { site };
        if recorder.by_operation && size == 8 && rw(kind) == Rw::Read && address != 0 {
            thread.loaded = sys::peek_word(address);
        }
        let begun = recorder.begin(thread, &local.public, access, rw(kind), site, stack);
        if recorder.by_operation && begun.is_some() {
            follow(recorder, thread, access.0, kind);
            remember(thread, site, access.0, kind);
        }
        let compares = access.1 <= LONGEST && (thread.pending_store.is_some() || (rw(kind).writes() && thread.pending_instance.is_some()));
        thread.before = if compares { Before::look(access.0, access.1) } else { Before::default() };
        begun
    });
    if begun.is_none() {
        local.leave();
        return core::ptr::null();
    }
    core::ptr::from_ref(local).cast()
}

/// Before an access, which counts as this effect of a call if it has one.
#[inline]
fn trap(site: SiteKey, kind: u32, effect: Option<Effect>, bytes: impl Fn() -> core::ops::Range<usize>) {
    pass_traps(|traps, armed, locks| {
        if let Some(site) = with(|recorder, thread, _| attributed(recorder, thread, site, kind)).flatten() {
            traps.access(armed, locks, effect.map_or(site, |effect| effect.of(site)), &bytes());
        }
    });
    if let Some(pauses) = PAUSES.get() {
        pass_place(site);
        pauses.interleave(&bytes(), rw(kind));
    }
}

/// After an access was recorded: a pause may follow it.
#[inline]
fn remember(thread: &mut Thread, site: SiteKey, address: Address, kind: u32) {
    if let Some(pauses) = PAUSES.get() {
        let first = First { address: address.0, writes: rw(kind).writes(), is_contended: thread.migrated };
        pauses.remember(&mut thread.firsts, site, first);
    }
}

/// Follows spin loops and the order that atomics make.
#[inline]
fn follow(recorder: &Recorder, thread: &mut Thread, address: Address, kind: u32) {
    if thread.atomic {
        recorder.mark_atomic(thread.accessed.0);
    }
    if kind & KIND_ORDERS != 0 {
        recorder.order_atomically(thread, address, rw(kind));
        // In a pause, a release does not wait for this access's line.
        thread.acquired = (rw(kind) != Rw::Write && !recorder.pace.window().is_open()).then_some(address);
    }
    match rw(kind) {
        Rw::Write if thread.stack.contains(address) => {}
        Rw::Write => thread.activity.progresses(),
        // Nothing that this thread alone has touched is retried.
        Rw::Update if thread.pending_store.is_none() => thread.activity.progresses(),
        Rw::Read | Rw::Update => recorder.polls(thread, thread.accessed.0, address),
    }
}

extern "C" fn end() {
    // The token said that an access began; one that a signal handler abandoned has ended already.
    let Some((recorder, local)) = current() else { return };
    if local.public.accessing.load(Ordering::Relaxed) != 0 {
        local.act(|thread| {
            let effect = thread.before.effect();
            if effect == change::Effect::Changed && thread.pending_store.is_some() {
                thread.activity.progresses();
            }
            recorder.end(thread, &local.public, effect);
            if recorder.by_operation && thread.operation.is_none() {
                recorder.start_timer(thread, thread.accessed.0, thread.accessed.1);
            }
        });
        local.leave();
    }
}

extern "C" fn given_end(token: *const c_void) {
    if !token.is_null() {
        end();
    }
}

extern "C" fn range(address: *const u8, length: u64, kind: u32, site: u64, met: Met<'_>) {
    let length = if length == LENGTH_STRING { string_length(address) } else { length };
    if (address.is_null() && !matches!(length, LENGTH_WAIT | LENGTH_STATE)) || length == 0 {
        return;
    }
    if awake(site, met).is_none() {
        return;
    }
    let start = Address(address.addr());
    trap(SiteKey(site), kind, Some(if length == LENGTH_BLOCK { Effect::Free } else { effect(kind) }), || match length {
        LENGTH_BLOCK => start.0..start.0 + block_size(start),
        _ => start.0..start.0.saturating_add(u32::try_from(length).unwrap_or(1) as usize),
    });
    with(|recorder, thread, public| {
        thread.resume(recorder.pace.window());

        let Some(call) = attributed(recorder, thread, SiteKey(site), kind) else { return };
        let site = |effect: Effect| if recorder.by_operation { effect.of(call) } else { call };
        let range = match length {
            LENGTH_WAIT => return recorder.waits(thread),
            LENGTH_BLOCK => return recorder.give_back(thread, public, start, block_size, (rw(kind), site(Effect::Free))),
            // Static state has addresses in the first page, where no memory of the program lies.
            LENGTH_STATE => Some((Address(64 * (1 + (kind >> 16) as usize)), 1)),
            LENGTH_PASSED if rw(kind).writes() => {
                thread.passed.written(start).filter(|_| !may_have_handed_over(call)).map(|length| (start, length))
            }
            LENGTH_PASSED => thread.passed.before(start).then_some((start, 1)),
            _ => Some((start, length)),
        };
        if let Some(range) = range {
            thread.activity.progresses();
            recorder.range(thread, public, range, rw(kind), site(effect(kind)));
            remember(thread, site(effect(kind)), range.0, kind);
        }
    });
}

fn string_length(address: *const u8) -> u64 {
    // A thread that is not recorded may be in an ifunc resolver, where libc cannot be called yet.
    if address.is_null() || current().is_none() {
        return 0;
    }
    // SAFETY: instrumentation passes a string that the program is about to read, or has just written.
    unsafe { libc::strlen(address.cast()) as u64 + 1 }
}

#[used]
#[unsafe(link_section = ".init_array")]
static AT_START: extern "C" fn() = watch_exit_status;

/// A test suite may fail as a whole, so each process says whether it passed. A server cannot: its clients judge its answers.
extern "C" fn watch_exit_status() {
    unsafe extern "C" {
        safe fn on_exit(handler: extern "C" fn(i32, usize), argument: usize) -> i32;
    }
    extern "C" fn exits(status: i32, _: usize) {
        if status == 0 && !IS_SERVER.load(Ordering::Relaxed) {
            with(|recorder, thread, _| recorder.note(thread, Event::Succeeded, []));
        }
    }
    on_exit(exits, 0);
}

#[used]
#[unsafe(link_section = ".fini_array")]
static AT_EXIT: extern "C" fn() = at_exit;

extern "C" fn at_exit() {
    exiting();
    give_all_back();
}
