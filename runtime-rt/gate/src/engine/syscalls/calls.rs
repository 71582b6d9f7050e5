//! Performs, on the calling fiber, the system calls that other threads can observe or that may wait for other threads.
//!
//! Each is a scheduling point. A call that would block is disabled until it can proceed, and is then made in a non-blocking way. All these
//! calls are assumed to conflict with each other, since the kernel does not reveal which of them commute.

use explorer::protocol::page::Note;
use model::event::Range;
use model::ids::ThreadId;

use super::caller::Caller;
use super::{entropy, futexes, libc_threads, process_id, sockets, thread_names, waits};
use crate::engine::host::control;
use crate::engine::kernel::call::{Call, Outcome, in_register};
use crate::engine::kernel::row::{Caveat, Effect, Order};
use crate::engine::points::{endings, interrupts, lifetime, prebuilt};
use crate::engine::process::printed;
use crate::engine::runtime::instance::{Engine, running};
use crate::engine::time::clocks;
use crate::gate::ask::Ask;
use crate::sys::call::{Errno, process};
use crate::sys::poll;
use crate::sys::trap::Saved;

/// What the landing calls: makes the call that the fiber wanted.
pub(crate) extern "C" fn on_fiber(saved: &mut Saved) {
    let Some(engine) = running() else { control::broken("a system call of no fiber has landed") };
    if engine.prebuilt.probe.has_found.take() {
        return prebuilt::wait(engine);
    }
    let call = process_id::real(engine, Call { number: saved.number(), arguments: saved.arguments() });
    saved.answer(in_register(perform(engine, &call)));
}

/// In a fiber: makes a call that others may see.
pub(crate) fn perform(engine: &Engine, call: &Call) -> Outcome {
    engine.with_current(|fiber| fiber.circle.borrow_mut().progress());
    if let Some(outcome) = in_model(engine, call) {
        return outcome;
    }
    note(engine, call);
    let (caller, [first, second, third, ..]) = (Caller::of(engine, call), call.arguments);
    if engine.aside(|| prints(call)) {
        return caller.unordered(call);
    }
    if call.number == libc::SYS_read && engine.aside(|| poll::is_random(call.int(0))) {
        entropy::fill(engine, second, third);
        return Ok(third);
    }
    if call.row().is_cancellable {
        interrupts::look_for_cancellation(engine);
    }
    if matches!(call.number, libc::SYS_timerfd_create | libc::SYS_timerfd_settime | libc::SYS_timerfd_gettime) {
        caller.step();
        return engine.aside(|| engine.timers.borrow_mut().call(&mut engine.model.borrow_mut(), engine.current(), call));
    }
    if call.row().order == Order::Pages && second > 0 {
        lifetime::announce(engine, Range { address: first as u64, length: u32::try_from(second).unwrap_or(u32::MAX) }, caller.site);
        return caller.kernel(call);
    }
    engine.serves().then(|| sockets::make(&caller, call)).flatten().unwrap_or_else(|| waits::make(&caller, call))
}

/// Whether the call prints: into our own file, in the order in which it happens; no thread of the program reads it.
pub(crate) fn prints(call: &Call) -> bool {
    matches!(call.number, libc::SYS_write | libc::SYS_writev) && printed::is_kept(call.int(0))
}

/// Makes a call that the model stands in for.
fn in_model(engine: &Engine, call: &Call) -> Option<Outcome> {
    let [first, second, third, fourth, ..] = call.arguments;
    let sleep = |clock, flags, times: [usize; 2]| match times {
        [0, _] => Err(Errno(libc::EFAULT)),
        _ => clocks::sleep_by(engine, clock, flags, times).map(|()| 0),
    };
    Some(match call.number {
        _ if let Some(signal) = call.own_signal() => send(engine, call, signal),
        libc::SYS_prctl => Ok(thread_names::answer(engine, first, second)?.cast_unsigned()),
        libc::SYS_rt_sigaction => Ok(interrupts::set_action(engine, [first, second, third])?.cast_unsigned()),
        libc::SYS_rt_sigpending => Ok(interrupts::pending(engine, first)),
        libc::SYS_exit_group => endings::end_process_at_once(engine, call.int(0) & 0xff),
        libc::SYS_execve | libc::SYS_execveat => endings::exec(engine, call),
        libc::SYS_clone | libc::SYS_clone3 => libc_threads::start(engine, call),
        libc::SYS_exit => endings::end_thread(engine, core::ptr::null_mut()),
        libc::SYS_sched_yield => {
            engine.point(Ask::Yield);
            Ok(0)
        }
        libc::SYS_nanosleep => sleep(libc::CLOCK_MONOTONIC, 0, [first, second]),
        libc::SYS_clock_nanosleep => sleep(call.int(0), call.int(1), [third, fourth]),
        libc::SYS_futex => loop {
            match futexes::perform(engine, call.arguments)? {
                Err(Errno(libc::ETIMEDOUT)) if libc_threads::delays_timeout(engine) => {}
                outcome => break outcome,
            }
        },
        _ => return None,
    })
}

/// The program sends itself a signal.
fn send(engine: &Engine, call: &Call, signal: i32) -> Outcome {
    if matches!(call.number, libc::SYS_rt_sigqueueinfo | libc::SYS_rt_tgsigqueueinfo) {
        control::note(Note::QueuedSignals);
    } else if !interrupts::is_signal(signal) {
        return Err(Errno(libc::EINVAL));
    }
    if matches!(call.number, libc::SYS_kill | libc::SYS_rt_sigqueueinfo) {
        interrupts::send_to_process(engine, signal);
    } else {
        let named = call.arguments[usize::from(call.number != libc::SYS_tkill)];
        let thread = named.checked_sub(process()).filter(|&at| at < engine.execution.fibers.borrow().len());
        interrupts::send(engine, thread.map_or(engine.current(), ThreadId::new), signal);
    }
    Ok(0)
}

/// Before a call that goes to the kernel: tells those parts of the engine of it that follow descriptors.
fn note(engine: &Engine, call: &Call) {
    if let Caveat::Noted(note) = call.row().caveat {
        control::note(note);
    }
    match call.row().effect {
        Effect::Closes => {
            engine.timers.borrow_mut().close(call.int(0));
            engine.libraries.streams.replaced(call.int(0));
        }
        Effect::Replaces => {
            engine.libraries.streams.replaced(call.int(1));
            engine.syscalls.supplies.reach(call.int(1));
        }
        Effect::Copies(Some(least)) => engine.syscalls.supplies.reach(call.int(least)),
        _ if call.number == libc::SYS_setsockopt && (poll::is_time_limit(call.arguments[2]) || call.int(2) == libc::SO_RCVLOWAT) => {
            engine.timers.borrow_mut().limits_sockets = true
        }
        _ => {}
    }
}
