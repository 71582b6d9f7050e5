//! The program's actions for `SIGSEGV` and `SIGBUS`, where the kernel is told of them.
//!
//! The engine needs some of these faults itself: those of its guarded reads and of the processor's clock. So the kernel gets `filter`
//! in place of the program's handler, and the program is told of its own.

use core::arch::naked_asm;
use core::ffi::{c_int, c_void};

use crate::engine::points::handlers::{self, Action, IGNORE, Kept};
use crate::engine::runtime::instance::installed;
use crate::engine::state::fault::Caught;
use crate::engine::time::clock;
use crate::sys::call::{Errno, system_call, word};
use crate::sys::fault::{self, Frame};
use crate::sys::{guarded, signal};

/// The signals, and what the program has last set for each.
static FAULTS: [(c_int, Kept); 2] = [(libc::SIGSEGV, Kept::new()), (libc::SIGBUS, Kept::new())];

/// The engine's own, which no handler may block.
const NEEDED: usize = 1 << (libc::SIGSYS - 1) | 1 << (libc::SIGXCPU - 1);

fn kept(signal: usize) -> Option<&'static Kept> {
    FAULTS.iter().find(|(fault, _)| word(*fault) == signal).map(|(_, kept)| kept)
}

/// Makes a system call of the program.
///
/// # Safety
/// As `system_call`.
pub(crate) unsafe fn pass(number: libc::c_long, arguments: [usize; 6]) -> Result<usize, Errno> {
    let [signal, new, old, ..] = arguments;
    let Some(kept) = kept(signal).filter(|_| number == libc::SYS_rt_sigaction) else {
        // SAFETY: the caller vouches for it.
        return unsafe { system_call(number, arguments) };
    };
    let known = handlers::of_kernel(signal)?;
    handlers::exchange(if known.handler == filter_address() { kept.get() } else { known }, new, old, |new| {
        kept.set(new);
        handlers::tell_kernel(signal, filtered(new));
    });
    Ok(0)
}

fn filtered(action: Action) -> Action {
    Action { handler: filter_address(), flags: action.flags | word(libc::SA_SIGINFO), mask: action.mask & !NEEDED, ..action }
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
    let action = kept(word(signal)).map(Kept::get).unwrap_or_default();
    let engine = installed();
    let ran = engine.is_some_and(|engine| engine.suspend());
    // SAFETY: both signals have an address.
    let address = unsafe { info.si_addr() }.addr();
    let may_be_clock = ran && signal == libc::SIGSEGV && !fault::is_of_fetch(context, address);
    let is_own = guarded::recover(context) || may_be_clock && engine.is_some_and(|engine| clock::answer(engine, context));
    if is_own {
        // With `SA_RESETHAND`, the kernel has forgotten it.
        handlers::tell_kernel(word(signal), filtered(action));
    } else if action.handler <= IGNORE {
        // The fault comes again, and ends the process.
        handlers::tell_kernel(word(signal), action);
    } else if let Some(engine) = engine.filter(|engine| ran && engine.is_at_rest()) {
        let site = engine.with_current(|fiber| fiber.last_site.get());
        engine.traps.caught.set(Some(Caught { thread: engine.current(), site, signal, address, frame: Frame::of(context) }));
    }
    engine.into_iter().for_each(|engine| engine.go_on(ran));
    if is_own || action.handler <= IGNORE { signal::leaving() } else { action.handler }
}
