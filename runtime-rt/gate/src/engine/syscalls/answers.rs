//! System calls that the engine emulates: clocks, random numbers, and per-thread state such as the signal mask, which fibers would
//! otherwise share through their one OS thread.
//!
//! Not handled here: instructions that read the time-stamp counter or draw random numbers.

use explorer::protocol::page::Note;

use super::{entropy, fault_actions, process_id, thread_names};
use crate::engine::host::control;
use crate::engine::kernel::actions;
use crate::engine::kernel::call::Call;
use crate::engine::runtime::instance::Engine;
use crate::engine::time::clocks;
use crate::gate::ask::Nanoseconds;
use crate::gate::model::EPOCH;
use crate::sys::call::{descriptor, word};
use crate::sys::given::{load, store};
use crate::sys::time::Fraction::{Micro, Nano};

/// What the call returns, if it is one of these.
pub(crate) fn answer(engine: &Engine, &Call { number, arguments }: &Call) -> Option<isize> {
    let [first, second, third, ..] = arguments;
    if matches!(number, libc::SYS_clock_gettime | libc::SYS_gettimeofday | libc::SYS_time) {
        clocks::note_read(engine);
    }
    match number {
        libc::SYS_clock_gettime => Some(match clocks::read(engine, descriptor(first)) {
            Some(time) => {
                store(second, time.parts(Nano));
                0
            }
            None => -(libc::EINVAL as isize),
        }),
        libc::SYS_gettimeofday => {
            store(first, clocks::now(engine).parts(Micro));
            Some(0)
        }
        libc::SYS_time => {
            let [seconds, _] = clocks::now(engine).parts(Nano);
            store(first, seconds);
            isize::try_from(seconds).ok()
        }
        libc::SYS_getrandom => {
            entropy::fill(engine, first, second);
            isize::try_from(second).ok()
        }
        libc::SYS_rt_sigaction => actions::set(first, second, third),
        libc::SYS_rt_sigprocmask => Some(mask(engine, first, second, third)),
        libc::SYS_sigaltstack => Some(other_stack(engine, first, second)),
        libc::SYS_alarm => Some(engine.timers.borrow_mut().set_alarm_seconds(&engine.model.borrow(), first as u64).try_into().unwrap_or(0)),
        libc::SYS_setitimer if first == word(libc::ITIMER_REAL) => {
            let new = load(second).unwrap_or_default();
            let old = engine.timers.borrow_mut().set_alarm(&engine.model.borrow(), new);
            store(third, old);
            Some(0)
        }
        libc::SYS_getitimer => {
            let setting = (first == word(libc::ITIMER_REAL)).then(|| engine.timers.borrow().alarm_setting(&engine.model.borrow()));
            store(second, setting.unwrap_or_default());
            Some(0)
        }
        libc::SYS_setitimer | libc::SYS_timer_settime => {
            control::note(Note::Alarms);
            engine.timers.borrow_mut().has_others = true;
            Some(0)
        }
        libc::SYS_getrusage => {
            let worked = match descriptor(first) {
                libc::RUSAGE_SELF => clocks::worked_by_all(engine),
                libc::RUSAGE_THREAD => clocks::worked_by_caller(engine),
                _ => Nanoseconds(0),
            };
            let mut usage = [0_u64; 18];
            [usage[0], usage[1]] = worked.parts(Micro);
            store(second, usage);
            Some(0)
        }
        libc::SYS_times => {
            const TICK: u64 = 10_000_000;
            store(first, [clocks::worked_by_all(engine).0 / TICK, 0, 0, 0]);
            isize::try_from((clocks::now(engine).0 - EPOCH.0) / TICK).ok()
        }
        libc::SYS_prctl => thread_names::answer(engine, first, second),
        libc::SYS_getpid => isize::try_from(process_id::read(engine)).ok(),
        libc::SYS_gettid => isize::try_from(process_id::read(engine) + engine.current().index()).ok(),
        _ => None,
    }
}

/// Keeps what the thread has said of another stack for handlers. Nothing runs there: faults are handled on our own, other handlers where the thread is.
fn other_stack(engine: &Engine, new: usize, old: usize) -> isize {
    let before = engine.with_current(|fiber| fiber.told.other_stack.get());
    if let Some(new) = load(new) {
        engine.with_current(|fiber| fiber.told.other_stack.set(Some(new)));
    }
    store(old, before.unwrap_or([0, word(libc::SS_DISABLE), 0]));
    0
}

/// Keeps the thread's own set of blocked signals; the OS thread's stays empty, or faults would end the process.
fn mask(engine: &Engine, how: usize, set: usize, before: usize) -> isize {
    let me = engine.current().index();
    let old = engine.model.borrow().threads[me].blocked;
    if let Some(given) = load::<u64>(set) {
        const BLOCK: usize = libc::SIG_BLOCK.cast_unsigned() as usize;
        const UNBLOCK: usize = libc::SIG_UNBLOCK.cast_unsigned() as usize;
        let new = match how {
            BLOCK => old | given,
            UNBLOCK => old & !given,
            _ if how == word(libc::SIG_SETMASK) => given,
            _ => return -(libc::EINVAL as isize),
        };
        engine.model.borrow_mut().block_signals(engine.current(), new);
        if how != BLOCK {
            fault_actions::unblock(engine, if how == UNBLOCK { given } else { !given });
        }
    }
    store(before, old);
    0
}
