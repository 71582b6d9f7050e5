//! Records fatal signals as failures of the execution. The handlers run on an alternate stack.
//!
//! A handler that the program installs itself takes precedence; if it then dies, the parent process sees how.

use alloc::string::String;
use core::ffi::c_void;
use core::sync::atomic::AtomicUsize;
use core::sync::atomic::Ordering::Relaxed;

use explorer::protocol::page::{self, Note, Word};
use model::ids::{SiteKey, ThreadId};
use model::report::FailureKind;

use super::dispatch::{self, Verdict};
use super::{landing, stepping};
use crate::engine::host::control;
use crate::engine::host::failure::{DEADLY, Failed};
use crate::engine::kernel::actions;
use crate::engine::kernel::call::Call;
use crate::engine::points::{endings, prebuilt};
use crate::engine::runtime::fault::Fault;
use crate::engine::runtime::instance::{Engine, Stop, installed, running};
use crate::engine::syscalls::futexes;
use crate::engine::time::clock;
use crate::sys::trap::{self, RAX, RIP, RSP};
use crate::sys::{fault, guarded, process, signal};

/// Bytes of the stack that handlers run on.
pub(crate) const STACK_BYTES: usize = 1 << 16;

/// What `atomfix` sends when nothing moves.
pub(crate) const HUNG: i32 = libc::SIGXCPU;

/// The child that has the engine while this process waits for it; otherwise 0.
pub(crate) static AWAITED: AtomicUsize = AtomicUsize::new(0);

/// Installs the handlers. Their stack begins at this address: memory that is never write-protected, and that children which
/// the program forks have a copy of.
pub(crate) fn install(stack: usize) {
    let stack = libc::stack_t { ss_sp: core::ptr::with_exposed_provenance_mut(stack), ss_flags: 0, ss_size: STACK_BYTES };
    // SAFETY: the caller vouches for the stack.
    unsafe { libc::sigaltstack(&raw const stack, core::ptr::null_mut()) };
    for (signal, _) in DEADLY {
        signal::install(signal, on_signal);
    }
    signal::install(HUNG, on_hang);
    signal::install(libc::SIGVTALRM, on_tick);
    signal::install(libc::SIGSYS, on_system_call);
}

/// In a child that the program forked: takes the handlers away, but for those that the program put in their place.
pub(crate) fn give_back() {
    for (deadly, _) in DEADLY {
        signal::uninstall(deadly, on_signal);
    }
    signal::uninstall(HUNG, on_hang);
    signal::uninstall(libc::SIGVTALRM, on_tick);
    signal::uninstall(libc::SIGSYS, on_system_call);
}

extern "C" fn on_signal(signal: i32, info: *mut libc::siginfo_t, context: *mut c_void) {
    // SAFETY: the kernel passes a valid `siginfo_t`.
    let info = unsafe { &*info };
    // SAFETY: every deadly signal has an address field, if of no meaning.
    let address = unsafe { info.si_addr() }.addr();
    let Some(engine) = installed() else { control::broken("a signal before the engine is installed") };
    if matches!(signal, libc::SIGSEGV | libc::SIGBUS) && guarded::recover(context) {
        return;
    }
    let ran = engine.suspend();
    if signal == libc::SIGTRAP && engine.prebuilt.probe.is_on() {
        stepping::follow(engine, context);
        return engine.go_on(ran);
    }
    if signal == libc::SIGTRAP && stepping::is_at_pause(engine, context) {
        engine.go_on(ran);
        return stepping::begin(context, on_signal);
    }
    let may_be_trap = signal == libc::SIGSEGV && !fault::is_of_fetch(context, address);
    if may_be_trap && engine.restorer.touch(address) {
        engine.go_on(ran);
        return;
    }
    if may_be_trap && ran && clock::answer(engine, context) {
        if prebuilt::polls_clock(engine) {
            stepping::wait(engine, context);
        }
        engine.go_on(ran);
        return;
    }
    engine.prebuilt.probe.end();
    trap::step_singly(context, false);
    if !ran {
        control::broken(&alloc::format!(
            "signal {signal} inside the engine, at address {address:#x}; a stray write of the program can cause that"
        ));
    }
    if actions::is_deferred(signal) && engine.is_at_rest() {
        engine.leave_for_good(Stop::NeedFork("the program handles a fault itself"));
    }
    let of_stack = signal == libc::SIGSEGV && fault::is_of_stack(context, address);
    let fault = if of_stack { Fault::Stack } else { Fault::Signal(signal, address) };
    if engine.is_at_rest() && land(engine, context, fault) {
        engine.traps.fault.set(fault);
        engine.go_on(true);
        return;
    }
    control::note(Note::SuddenEnd);
    let site = engine.with_current(|fiber| fiber.last_site.get());
    engine.leave_for_good(Stop::Failed(deadly(engine, site, fault)))
}

fn land(engine: &Engine, context: *mut c_void, fault: Fault) -> bool {
    if fault == Fault::Stack {
        fault::land_on(context, engine.traps.refuges.borrow_mut().next_end(), die);
        return true;
    }
    fault::land(context, die)
}

/// Where a fiber goes on that has got a deadly signal: there its end can be a step.
extern "C" fn die() -> ! {
    let Some(engine) = running() else { control::broken("a deadly signal of no fiber has landed") };
    let fault = engine.traps.fault.get();
    endings::fail(engine, |site| deadly(engine, site, fault))
}

/// In a fiber: ends an execution in which a thread's stack has no room left for what comes at this place.
#[cold]
pub(crate) fn end_full(engine: &Engine, site: SiteKey) -> ! {
    engine.with_current(|fiber| fiber.last_site.set(Some(site)));
    endings::fail(engine, |site| deadly(engine, site, Fault::Stack))
}

fn deadly(engine: &Engine, site: Option<SiteKey>, fault: Fault) -> Failed {
    let by = |signal, address| Failed::signaled(Some(engine.current()), site, signal, address);
    match fault {
        Fault::Signal(signal, address) => by(signal, Some(address)),
        Fault::Stack => Failed { message: String::from("SIGSEGV: the thread's stack has no room left"), ..by(libc::SIGSEGV, None) },
    }
}

extern "C" fn on_tick(_: i32, _: *mut libc::siginfo_t, context: *mut c_void) {
    stepping::begin(context, on_signal);
}

/// `atomfix` has seen no step for too long.
extern "C" fn on_hang(_: i32, _: *mut libc::siginfo_t, _: *mut c_void) {
    if let child @ 1.. = AWAITED.load(Relaxed) {
        // `atomfix` has found this process asleep, which says nothing of that one.
        control::set(Word::Asleep, 0);
        return process::send(child, HUNG);
    }
    if let Some(engine) = running().filter(|engine| engine.is_at_rest()) {
        end_hanging(engine);
    }
    // A hook is at work, or the engine: what hangs is ended at its next hook, unless it has come to a point by then.
    if let Some(engine) = installed() {
        engine.liveness.hangs.set(true);
    }
}

/// In a fiber: ends an execution in which nothing moves.
pub(crate) fn end_hanging(engine: &Engine) -> ! {
    engine.liveness.hangs.set(false);
    engine.suspend();
    let site = engine.with_current(|fiber| fiber.last_site.get());
    engine.leave_for_good(Stop::Failed(hung(Some(engine.current()), site)))
}

/// That nothing moved. The page notes it too.
pub(crate) fn hung(thread: Option<ThreadId>, site: Option<SiteKey>) -> Failed {
    control::note_bit(page::HUNG);
    let message = match control::get(Word::Asleep) {
        _ if control::get(Word::AwaitsOutside) != 0 => {
            "the program waits for something outside of it, which did not come within the time limit"
        }
        0 => "the program neither ended nor reached a scheduling point within the time limit",
        _ => "the program blocks in a system call that is not explored, which other threads of it cannot end",
    };
    Failed::new(FailureKind::StepLimit, thread, site, message)
}

/// A system call of the program.
extern "C" fn on_system_call(_: i32, _: *mut libc::siginfo_t, context: *mut c_void) {
    let Some(engine) = running() else { control::broken("a system call of the engine's own was caught") };
    engine.suspend();
    let registers = trap::registers(context);
    let argument = |register: i32| {
        let value = usize::try_from(register).ok().and_then(|at| registers.get(at)).copied().unwrap_or(0);
        usize::try_from(value.cast_unsigned()).unwrap_or(0)
    };
    let arguments = [libc::REG_RDI, libc::REG_RSI, libc::REG_RDX, libc::REG_R10, libc::REG_R8, libc::REG_R9].map(argument);
    let address = |value: usize| (value as u64).cast_signed();
    if registers[RAX] == libc::SYS_futex {
        futexes::note_caller(registers[RIP].cast_unsigned());
    }
    match dispatch::handle(engine, Call { number: registers[RAX], arguments }) {
        Verdict::Done(result) => registers[RAX] = result as i64,
        Verdict::ChildOn(stack) => (registers[RAX], registers[RSP]) = (0, address(stack)),
        Verdict::ByFiber => landing::land(registers),
        Verdict::Past => {
            let then = usize::try_from(registers[RIP].cast_unsigned()).unwrap_or(0);
            registers[RIP] = address(signal::past(then));
        }
        Verdict::Return => registers[RIP] = address(signal::returning()),
    }
    if installed().is_some() {
        engine.go_on(true);
    }
}
