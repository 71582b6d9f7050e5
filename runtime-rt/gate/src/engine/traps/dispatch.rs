//! System calls of the program: the kernel hands them to us (Syscall User Dispatch), whoever makes them, the C library included.
//!
//! Some are answered here (`answers`); some leave no trace and are passed on; those that other threads may see, or that may
//! wait, are made by the fiber at a scheduling point (`calls`). The restore driver undoes few changes of the kernel's state
//! (`undo`). Others end the execution, and the exploration begins anew by forking.

use core::cell::Cell;

use explorer::protocol::page::Note;

use super::child;
use crate::engine::host::control;
use crate::engine::kernel::actions;
use crate::engine::kernel::call::{Call, Outcome, in_register};
use crate::engine::kernel::row::Undo;
use crate::engine::points::interrupts;
use crate::engine::runtime::instance::{Engine, Stop};
use crate::engine::syscalls::{answers, calls, fault_actions, libc_threads, process_id, thread_names};
use crate::engine::time::clock;
use crate::sys::call::{system_call, word};
use crate::sys::signal::restorer_range;
use crate::sys::{given, signal, text, trap};

/// Asks for the program's system calls while a fiber runs. `false` where the kernel cannot do that.
pub(crate) fn begin(engine: &Engine) -> bool {
    const SET: usize = 59;
    const ON: usize = 1;
    let (start, length) = restorer_range();
    if text::has_foreign() {
        signal::tick(true);
    }
    // SAFETY: the selector byte is part of the engine, which is never freed.
    unsafe { system_call(libc::SYS_prctl, [SET, ON, start, length, engine.active_address(), 0]) }.is_ok()
}

/// No longer asks.
pub(crate) fn end() {
    const SET: usize = 59;
    signal::tick(false);
    // SAFETY: switches a feature of the kernel off.
    let _ = unsafe { system_call(libc::SYS_prctl, [SET, 0, 0, 0, 0, 0]) };
}

/// How a call goes on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    /// It is done: this is its result.
    Done(isize),
    /// It has made this child process, which goes on with this stack pointer.
    ChildOn(usize),
    /// The fiber makes it, outside of the handler.
    ByFiber,
    /// The code itself makes it, past us: it may return twice, on another stack.
    Past,
    /// It is the return from a handler of the program's.
    Return,
}

/// Decides on the system call that the program wanted, or ends the execution.
pub(crate) fn handle(engine: &Engine, call: Call) -> Verdict {
    let call @ Call { number, arguments } = process_id::real(engine, call);
    if let libc::SYS_exit_group = number {
        if trap::is_possible() {
            return Verdict::ByFiber;
        }
        let status = i32::try_from(arguments[0] & 0xff).unwrap_or(0);
        engine.leave_for_good(Stop::Exited(status));
    }
    if number == libc::SYS_prctl && trap::is_possible() && thread_names::is_seen(engine, arguments[0]) {
        return Verdict::ByFiber;
    }
    if number == libc::SYS_rt_sigaction && trap::is_possible() && interrupts::is_action_seen(engine, arguments[0]) {
        return Verdict::ByFiber;
    }
    if let Some(result) = answers::answer(engine, &call) {
        return Verdict::Done(result);
    }
    if number == libc::SYS_mmap && arguments[2] & word(libc::PROT_EXEC) != 0 {
        text::note_mapping();
    }
    engine.unseen.before(&engine.model, engine.current(), &call);
    let call = process_id::as_caller(engine, call);
    if let Some(result) = print(engine, &call) {
        return Verdict::Done(result);
    }
    let (row, is_restored) = (call.row(), engine.restorer.is_protecting());
    if calls::prints(&call) || (number == libc::SYS_lseek && matches!(arguments[0], 1 | 2)) || keeps_default_policy(&call) {
        return Verdict::Done(in_register(pass(&call)));
    }
    // While nothing in the kernel can be changed, nobody can see a change.
    if let Undo::Traceless(output) = row.undo
        && (is_restored || !row.is_seen())
    {
        engine.restorer.touch_outputs(output.of(&call));
        if row.is_seen() && !engine.model.borrow().is_last() {
            if engine.syscalls.leftovers.has_undone.get() && trap::is_possible() {
                return Verdict::ByFiber;
            }
            note_either(engine, &engine.syscalls.leftovers.has_skipped_step);
        }
        return Verdict::Done(in_register(pass(&call)));
    }
    if is_restored && !matches!(row.undo, Undo::Modeled) && call.own_signal().is_none() {
        let verdict = undo(engine, &call).unwrap_or_else(|| engine.leave_for_good(Stop::NeedFork(row.reason)));
        note_either(engine, &engine.syscalls.leftovers.has_undone);
        return verdict;
    }
    if trap::is_possible() && row.is_seen() {
        return Verdict::ByFiber;
    }
    irregular(engine, &call).unwrap_or_else(|| {
        engine.syscalls.sandboxed.see(&call);
        let outcome = pass(&call);
        engine.unseen.after(&engine.model, &call, outcome);
        Verdict::Done(in_register(outcome))
    })
}

/// Whether it is a `sched_setscheduler` that gives the default policy, which has only one priority, to a thread that has it.
fn keeps_default_policy(call: &Call) -> bool {
    let (default, asking) = (word(libc::SCHED_OTHER), Call { number: libc::SYS_sched_getscheduler, ..*call });
    call.number == libc::SYS_sched_setscheduler && call.arguments[1] == default && pass(&asking) == Ok(default)
}

/// How the restore driver goes on with a call that leaves a trace; `None` if it cannot undo that.
fn undo(engine: &Engine, call @ &Call { number, arguments }: &Call) -> Option<Verdict> {
    if number == libc::SYS_rt_sigaction {
        // Beside other threads the call is a step.
        return engine.model.borrow().is_last().then(|| actions::defer(arguments[0], arguments[1], arguments[2]))?.map(Verdict::Done);
    }
    (trap::is_possible() && engine.syscalls.leftovers.prepare(&engine.restorer, call)).then_some(Verdict::ByFiber)
}

/// Sets one of two flags that must not both be set. Stored schedules of a program whose calls are undone may come from the fork driver,
/// and have a step for each question. So each question after such a call gets one.
fn note_either(engine: &Engine, flag: &Cell<bool>) {
    flag.set(true);
    let leftovers = &engine.syscalls.leftovers;
    if leftovers.has_undone.get() && leftovers.has_skipped_step.get() {
        engine.leave_for_good(Stop::NeedFork("the program's threads ask about files or limits"));
    }
}

/// What is printed is kept in memory where that is possible; the kernel sees it where the program asks about the file.
fn print(engine: &Engine, &Call { number, arguments }: &Call) -> Option<isize> {
    let [descriptor, address, length, ..] = arguments;
    match number {
        libc::SYS_write if engine.libraries.printed.take(descriptor, address, length) => isize::try_from(length).ok(),
        libc::SYS_write | libc::SYS_writev => {
            if number == libc::SYS_writev {
                engine.libraries.printed.note_stream(descriptor, 0);
            }
            engine.libraries.printed.pass(descriptor);
            None
        }
        libc::SYS_fstat | libc::SYS_newfstatat | libc::SYS_lseek => {
            engine.libraries.printed.spill(descriptor);
            None
        }
        _ => None,
    }
}

/// Whether what a call makes runs beside us in our memory. One for which we wait (`posix_spawn`) does not.
fn shares_memory(&Call { number, arguments }: &Call) -> bool {
    let flags = match number {
        libc::SYS_clone => arguments[0] as u64,
        // Its description begins with the flags.
        libc::SYS_clone3 => given::load(arguments[0]).unwrap_or(0),
        _ => 0,
    };
    flags & (libc::CLONE_VM | libc::CLONE_VFORK) as u64 == libc::CLONE_VM as u64
}

/// Calls that do not simply return.
fn irregular(engine: &Engine, call @ &Call { number, arguments }: &Call) -> Option<Verdict> {
    match number {
        libc::SYS_rt_sigreturn => {
            engine.traps.caught.set(None);
            Some(Verdict::Return)
        }
        libc::SYS_execve | libc::SYS_execveat => {
            control::note(Note::Forks);
            engine.execution.exec.set(Some(*call));
            engine.leave_for_good(Stop::Exited(0))
        }
        libc::SYS_fork => Some(Verdict::Done(fork(engine, call))),
        libc::SYS_clone if arguments[0] & word(libc::CLONE_VM) == 0 => {
            let (stack, made) = (arguments[1], fork(engine, &call.with(1, 0)));
            Some(if made == 0 && stack != 0 { Verdict::ChildOn(stack) } else { Verdict::Done(made) })
        }
        libc::SYS_vfork | libc::SYS_clone | libc::SYS_clone3 => {
            if shares_memory(call) {
                if trap::is_possible() && libc_threads::is_adopted(engine, call) {
                    return Some(Verdict::ByFiber);
                }
                if number == libc::SYS_clone {
                    control::unable(
                        "it creates a thread by the system call `clone`, which cannot be controlled",
                        "create it with pthread_create, or leave it out of the test",
                    );
                }
                control::note(Note::RawThreads);
            } else {
                control::note(Note::Forks);
            }
            clock::give_back();
            Some(Verdict::Past)
        }
        // The C library's own, by which `setuid` tells other threads: parked ones have nothing to be told. Others are sent by the fiber
        // itself where that is possible.
        _ if let Some(signal) = call.own_signal() => Some(match signal {
            32 | 33 => Verdict::Done(-(libc::ESRCH as isize)),
            _ if trap::is_possible() => Verdict::ByFiber,
            _ => Verdict::Done(0),
        }),
        libc::SYS_rt_sigaction if matches!(i32::try_from(arguments[0]), Ok(libc::SIGSYS | libc::SIGXCPU)) => Some(Verdict::Done(0)),
        libc::SYS_rt_sigaction => {
            if arguments[1] != 0 {
                control::note(Note::Signals);
            }
            // The kernel keeps this signal's action for all threads.
            (trap::is_possible() && !engine.model.borrow().is_last()).then_some(Verdict::ByFiber)
        }
        _ => None,
    }
}

fn fork(engine: &Engine, call: &Call) -> isize {
    control::note(Note::Forks);
    child::prepare(engine);
    clock::give_back();
    let made = in_register(pass(call));
    if made == 0 {
        end();
        child::begin();
    }
    made
}

fn pass(call: &Call) -> Outcome {
    // SAFETY: the program's own call, as it made it.
    unsafe { fault_actions::pass(call) }
}
