//! The end of the process, in all its forms, and new processes.

mod random;

use alloc::string::String;
use core::ffi::{c_char, c_int, c_uint, c_void};

use explorer::protocol::page::Note;
use model::report::FailureKind;

use super::{export, interpose};
use crate::engine::drivers::successor;
use crate::engine::host::failure::Failed;
use crate::engine::host::{control, panic};
use crate::engine::overlap::forks::{self, Child};
use crate::engine::points::endings::{end_process, end_process_at_once, fail};
use crate::engine::points::{exit_handlers, interrupts};
use crate::engine::runtime::instance::running;
use crate::engine::serving::worker;
use crate::engine::time::clock;
use crate::engine::traps::child;
use crate::sys::given;

pub(super) fn text(pointer: *const c_char) -> String {
    given::text(pointer).unwrap_or(c"?").to_string_lossy().into_owned()
}

/// What another process does is not explored. Whether this one is.
fn note_fork() -> bool {
    let running = running();
    if let Some(engine) = running {
        control::note(Note::Forks);
        child::prepare(engine);
        engine.aside(clock::give_back);
    }
    running.is_some()
}

interpose! {
    fn exit(status: c_int) -> ! = wrapped(real) {
        if let Some(engine) = running() {
            end_process(engine, status);
        }
        exit_handlers::set_status(status);
        real()
    }

    fn _exit(status: c_int) -> ! = modeled(engine) {
        end_process_at_once(engine, status)
    }

    fn abort() -> ! = modeled(engine) {
        let thread = Some(engine.current());
        let own_panic = || panic::failure().filter(|failed| failed.thread == thread);
        fail(engine, |site| own_panic().unwrap_or_else(|| Failed::new(FailureKind::Assert, thread, site, "the program called abort")))
    }

    fn raise(signal: c_int) -> c_int = modeled(engine) {
        interrupts::raise(engine, signal)
    }

    fn __assert_fail(expression: *const c_char, file: *const c_char, line: c_uint, function: *const c_char) -> ! = modeled(engine) {
        let thread = Some(engine.current());
        fail(engine, |site| {
            let message = alloc::format!("Assertion `{}' failed", text(expression));
            let location = Some(alloc::format!("{}:{line}", text(file)));
            Failed { location, ..Failed::new(FailureKind::Assert, thread, site, &message) }
        })
    }

    fn fork() -> libc::pid_t = wrapped(real) {
        if running().is_some_and(worker::becomes_child) {
            return 0;
        }
        let fate = forks::next(running());
        if let Some(engine) = running().filter(|_| fate == Child::IsFollowed) {
            return successor::follow(engine);
        }
        let explored = note_fork();
        let made = real();
        if made == 0 && fate == Child::Exits {
            crate::sys::call::exit_process(0);
        }
        if made == 0 && explored {
            child::settle();
        }
        made
    }

    fn system(command: *const c_char) -> c_int = wrapped(real) {
        note_fork();
        real()
    }

    fn popen(command: *const c_char, mode: *const c_char) -> *mut c_void = wrapped(real) {
        note_fork();
        real()
    }

    fn posix_spawn(
        place: *mut libc::pid_t,
        path: *const c_char,
        actions: *const c_void,
        attributes: *const c_void,
        arguments: *const c_void,
        environment: *const c_void,
    ) -> c_int = wrapped(real) {
        note_fork();
        real()
    }

    fn posix_spawnp(
        place: *mut libc::pid_t,
        file: *const c_char,
        actions: *const c_void,
        attributes: *const c_void,
        arguments: *const c_void,
        environment: *const c_void,
    ) -> c_int = wrapped(real) {
        note_fork();
        real()
    }
}

export! {
    /// A child that shares our memory would share the engine: a copy does the same for programs that keep to the rules.
    fn vfork() -> libc::pid_t {
        fork()
    }

    #[cfg_attr(test, expect(non_snake_case, reason = "the C library's name"))]
    fn _Exit(status: c_int) -> ! {
        _exit(status)
    }
}
