//! Wraps the handlers for `SIGSEGV` and `SIGBUS` that the program installs in the kernel.
//!
//! The engine must handle some of these faults itself: those from its reads of possibly unmapped memory, and from reads of the time-stamp
//! counter. So `filter` is installed instead of the program's handler. A program that queries the action still sees its own.

use core::arch::naked_asm;
use core::ffi::{c_int, c_void};

use crate::engine::kernel::actions::{self, DEFAULT, IGNORE, Kept};
use crate::engine::kernel::call::{Call, Outcome};
use crate::engine::runtime::fault::Caught;
use crate::engine::runtime::instance::{Engine, installed};
use crate::engine::time::clock;
use crate::sys::call::{system_call, word};
use crate::sys::fault::{self, Frame};
use crate::sys::guarded;
use crate::sys::signal::{self, Action};

/// The signals, and what the program has last set for each.
static FAULTS: [(c_int, Kept); 2] = [(libc::SIGSEGV, Kept::new()), (libc::SIGBUS, Kept::new())];

const RESETHAND: usize = libc::SA_RESETHAND.cast_unsigned() as usize;

fn kept(signal: usize) -> Option<&'static Kept> {
    FAULTS.iter().find(|(fault, _)| word(*fault) == signal).map(|(_, kept)| kept)
}

/// Makes a system call of the program.
///
/// # Safety
/// As `system_call`.
pub(crate) unsafe fn pass(&Call { number, arguments }: &Call) -> Outcome {
    let [signal, new, old, ..] = arguments;
    let Some(kept) = kept(signal).filter(|_| number == libc::SYS_rt_sigaction) else {
        // SAFETY: the caller vouches for it.
        return unsafe { system_call(number, arguments) };
    };
    let known = signal::of_kernel(signal)?;
    actions::exchange(if known.handler == filter_address() { kept.get() } else { known }, new, old, |new| {
        kept.set(new);
        signal::tell_kernel(signal, filtered(new));
    });
    Ok(0)
}

/// The engine has faults and system calls in a handler too, so the kernel must neither block a signal there nor forget the action.
fn filtered(action: Action) -> Action {
    let flags = action.flags & !RESETHAND | word(libc::SA_SIGINFO | libc::SA_NODEFER);
    Action { handler: filter_address(), flags, mask: 0, ..action }
}

fn filter_address() -> usize {
    filter as extern "C" fn() as usize
}

/// A handler. It jumps to where `next` says with the registers and the stack that the kernel gave it, so the program's handler can
/// unwind or jump out.
#[unsafe(naked)]
extern "C" fn filter() {
    naked_asm!(
        "push rdi",
        "push rsi",
        "push rdx",
        "call {next}",
        "pop rdx",
        "pop rsi",
        "pop rdi",
        "jmp rax",
        next = sym next,
    )
}

/// The program's handler, or a function that returns from the signal.
extern "C" fn next(signal: c_int, info: &libc::siginfo_t, context: *mut c_void) -> usize {
    // SAFETY: both signals have an address.
    let address = unsafe { info.si_addr() }.addr();
    let ran = installed().is_some_and(Engine::suspend);
    let running = installed().filter(|_| ran);
    let may_be_clock = signal == libc::SIGSEGV && !fault::is_of_fetch(context, address);
    let is_own = guarded::recover(context) || may_be_clock && running.is_some_and(|engine| clock::answer(engine, context));
    let handler = if is_own { None } else { hand_over(running, signal, address, Frame::of(context)) };
    installed().into_iter().for_each(|engine| engine.go_on(ran));
    handler.unwrap_or_else(signal::leaving)
}

/// The handler that gets a fault of the program. Without one the fault comes again, and ends the process.
fn hand_over(engine: Option<&Engine>, signal: c_int, address: usize, frame: Frame) -> Option<usize> {
    let kept = kept(word(signal))?;
    let action = kept.get();
    if action.handler <= IGNORE || engine.is_some_and(|engine| is_blocked(engine, signal)) {
        signal::tell_kernel(word(signal), Action::default());
        return None;
    }
    if action.flags & RESETHAND != 0 {
        kept.set(Action { handler: DEFAULT, ..action });
    }
    if let Some(engine) = engine.filter(|engine| engine.is_at_rest()) {
        let site = engine.with_current(|fiber| fiber.last_site.get());
        let is_blocked = action.flags & word(libc::SA_NODEFER) == 0;
        engine.traps.caught.set(Some(Caught { thread: engine.current(), site, signal, address, is_blocked, frame }));
    }
    Some(action.handler)
}

/// Whether a handler has blocked this signal in the thread.
fn is_blocked(engine: &Engine, signal: c_int) -> bool {
    engine.traps.caught.get().is_some_and(|caught| (caught.thread, caught.signal) == (engine.current(), signal) && caught.is_blocked)
}

/// The thread has unblocked these signals, as `siglongjmp` does.
pub(crate) fn unblock(engine: &Engine, signals: u64) {
    let is_meant = |caught: &Caught| caught.thread == engine.current() && signals >> (caught.signal - 1) & 1 != 0;
    if let Some(caught) = engine.traps.caught.get().filter(is_meant) {
        engine.traps.caught.set(Some(Caught { is_blocked: false, ..caught }));
    }
}
