//! Interposes the time functions. During an execution they use virtual time, in which all real-time and monotonic clocks advance together.

use core::ffi::{c_int, c_uint, c_void};

use super::{fail, interpose, set_errno, store};
use crate::engine::points::prebuilt;
use crate::engine::runtime::instance::{Engine, running};
use crate::engine::time::clocks::{self, Rest};
use crate::gate::ask::{Ask, Nanoseconds};
use crate::gate::thread::Hope;
use crate::sys::call::{Errno, process, yield_processor};
use crate::sys::text;
use crate::sys::time::{Fraction, SECOND};

type Time = libc::timespec;

/// What a clock says; `None` where there is none of this number.
fn read(engine: &Engine, clock: libc::clockid_t) -> Option<Time> {
    engine.hope(Hope::Time);
    // A loop that looks at nothing but the clock has no other place at which it waits for time to pass.
    if engine.timers.borrow_mut().is_alarm_overdue(&engine.model.borrow()) || engine.with_current(|fiber| fiber.circle.borrow().is_found())
    {
        engine.point(Ask::Yield);
    }
    if prebuilt::polls_clock(engine) {
        prebuilt::wait(engine);
    }
    clocks::note_read(engine);
    clocks::read(engine, clock).map(as_time)
}

fn now(engine: &Engine) -> Time {
    read(engine, libc::CLOCK_REALTIME).unwrap_or(as_time(Nanoseconds(0)))
}

fn as_time(time: Nanoseconds) -> Time {
    let [tv_sec, tv_nsec] = time.parts(Fraction::Nano).map(|part| i64::try_from(part).unwrap_or(i64::MAX));
    Time { tv_sec, tv_nsec }
}

/// In a fiber: sleeps by a clock; 0, or the error.
pub(super) fn sleep_by(engine: &Engine, clock: libc::clockid_t, flags: c_int, time: *const Time, rest: *mut Time) -> c_int {
    clocks::sleep_by(engine, clock, flags, [time.expose_provenance(), rest.expose_provenance()]).map_or_else(|Errno(error)| error, |()| 0)
}

interpose! {
    fn clock_gettime(clock: libc::clockid_t, place: *mut Time) -> c_int = modeled(engine) {
        match read(engine, clock) {
            Some(time) => {
                store(place, time);
                0
            }
            None => fail(libc::EINVAL),
        }
    }

    fn pthread_getcpuclockid(identity: libc::pthread_t, place: *mut libc::clockid_t) -> c_int = modeled(engine) {
        match crate::interpose::threads::owner(engine, identity) {
            Some(thread) => {
                store(place, clocks::of_thread(process() + thread.index()));
                0
            }
            None => libc::ESRCH,
        }
    }

    fn clock() -> libc::clock_t = modeled(engine) {
        read(engine, libc::CLOCK_PROCESS_CPUTIME_ID).map_or(-1, |time| time.tv_sec * 1_000_000 + time.tv_nsec / 1000)
    }

    fn gettimeofday(place: *mut libc::timeval, zone: *mut c_void) -> c_int = modeled(engine) {
        let Time { tv_sec, tv_nsec } = now(engine);
        store(place, libc::timeval { tv_sec, tv_usec: tv_nsec / 1000 });
        0
    }

    fn time(place: *mut libc::time_t) -> libc::time_t = modeled(engine) {
        let Time { tv_sec, .. } = now(engine);
        store(place, tv_sec);
        tv_sec
    }

    fn nanosleep(time: *const Time, rest: *mut Time) -> c_int = modeled(engine) {
        match sleep_by(engine, libc::CLOCK_MONOTONIC, 0, time, rest) {
            0 => 0,
            error => fail(error),
        }
    }

    fn clock_nanosleep(clock: libc::clockid_t, flags: c_int, time: *const Time, rest: *mut Time) -> c_int = modeled(engine) {
        sleep_by(engine, clock, flags, time, rest)
    }

    fn usleep(microseconds: libc::useconds_t) -> c_int = modeled(engine) {
        match clocks::sleep(engine, Nanoseconds(u64::from(microseconds) * 1000)) {
            Ok(()) => 0,
            Err(Rest(_)) => fail(libc::EINTR),
        }
    }

    fn sleep(seconds: c_uint) -> c_uint = modeled(engine) {
        match clocks::sleep(engine, Nanoseconds(u64::from(seconds) * SECOND)) {
            Ok(()) => 0,
            Err(Rest(left)) => {
                set_errno(libc::EINTR);
                c_uint::try_from(left.0 / SECOND).unwrap_or(c_uint::MAX)
            }
        }
    }
}

/// Passes on where it was called from.
#[cfg_attr(not(test), unsafe(no_mangle))]
#[unsafe(naked)]
extern "C" fn sched_yield() -> c_int {
    core::arch::naked_asm!("mov rdi, [rsp]", "jmp {to}", to = sym yield_from)
}

extern "C" fn yield_from(caller: u64) -> c_int {
    match running() {
        Some(engine) if engine.points.habits.is_current() && text::is_foreign(caller) => prebuilt::yields(engine),
        Some(engine) => _ = engine.point(Ask::Yield),
        None => yield_processor(),
    }
    0
}
