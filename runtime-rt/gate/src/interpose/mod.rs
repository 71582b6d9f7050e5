//! The exported symbols: each stands in front of a function of the C library, or is a hook that instrumented code calls.
//!
//! They are thin wrappers: a call by a controlled thread becomes a request to the model, and any other call passes through. Each file has
//! one family of functions.

pub(crate) mod at_exit;
pub(crate) mod barrier;
pub(crate) mod condition;
mod events;
pub(crate) mod files;
pub(crate) mod futex;
pub(crate) mod heap;
pub(crate) mod hooks;
pub(crate) mod keys;
mod locks;
mod monitors;
pub(crate) mod mutex;
pub(crate) mod named;
pub(crate) mod once;
mod orders;
pub(crate) mod process;
pub(crate) mod rwlock;
pub(crate) mod semaphore;
pub(crate) mod signals;
pub(crate) mod spin;
pub(crate) mod standard;
pub(crate) mod threads;
pub(crate) mod time;
mod waits;

use core::ffi::c_int;

use model::event::Range;
use model::pair::Rw;

use crate::engine::points::{destroyed, exit_handlers, interrupts, lifetime};
use crate::engine::runtime::instance::{Engine, running};
use crate::engine::syscalls::arguments::{deadline, peek, storage};
use crate::gate::ask::Ask;
use crate::gate::objects::State;
use crate::sys::{given, stream};

/// Defines exported functions. In tests they keep to themselves, so that the test runner is not interposed.
macro_rules! export {
    ($($(#[$doc:meta])* fn $name:ident($($argument:ident: $type:ty),* $(,)?) $(-> $result:ty)? $body:block)*) => {$(
        $(#[$doc])*
        #[cfg_attr(not(test), unsafe(no_mangle))]
        #[allow(suspicious_runtime_symbol_definitions, reason = "only C calls them, to which `unsafe` makes no difference")]
        extern "C" fn $name($($argument: $type),*) $(-> $result)? $body
    )*};
}
use export;

/// Defines exported functions that stand in front of the C library's, and `REALS`, the list of those. Each has one of two forms:
///
/// - `= modeled(engine) { .. }`: the body runs for a controlled thread. Any other caller gets the C library's function.
/// - `= wrapped(real) { .. }`: the body runs for every caller, and `real()` passes the arguments on.
macro_rules! interpose {
    (@modeled $engine:ident, $real:ident, $body:block) => {
        match $crate::engine::runtime::instance::running() {
            Some($engine) => $body,
            None => $real(),
        }
    };
    (@wrapped $name:ident, $real:ident, $body:block) => {{
        let $name = $real;
        $body
    }};
    ($(
        fn $name:ident($($argument:ident: $type:ty),* $(,)?) $(-> $result:ty)?
            = $form:ident($given:ident) $(, version = $version:ident)? $body:block
    )*) => {
        #[expect(non_upper_case_globals, reason = "each has the name of its function")]
        mod reals {
            use $crate::sys::real::Real;
            $(pub(super) static $name: Real = Real::named(concat!(stringify!($name), "\0"))$(.version(super::$version))?;)*
        }

        pub(super) static REALS: &[&$crate::sys::real::Real] = &[$(&reals::$name),*];

        $crate::interpose::export! {$(
            fn $name($($argument: $type),*) $(-> $result)? {
                let real = move || $crate::engine::host::real::real!(reals::$name, fn($($type),*) $(-> $result)?, $($argument),*);
                interpose!(@$form $given, real, $body)
            }
        )*}
    };
}
use interpose;

/// Has the C library initialize an object. The model then knows it in this state.
fn initialize<T>(object: *mut T, real: impl FnOnce() -> c_int, state: impl FnOnce() -> State) -> c_int {
    destroyed::before_initializing(storage(object));
    let result = real();
    if let Some(engine) = running().filter(|_| result == 0) {
        destroyed::initialize(engine, storage(object), state());
    }
    result
}

/// In a fiber: a step that looks at an object without changing it.
fn look(engine: &Engine, object: Range) {
    engine.take_site();
    engine.point_at(None, Ask::Access { range: object, rw: Rw::Read, atomic: true });
    lifetime::look(engine, object.address, None, "a synchronization object is used");
    destroyed::look(engine, object, None);
}

/// Stores through a pointer that the program may leave null.
fn store<T>(place: *mut T, value: T) {
    given::store(place.expose_provenance(), value);
}

/// Reports an error as functions do that return -1.
fn fail(error: c_int) -> c_int {
    set_errno(error);
    -1
}

/// Sets the running thread's `errno`.
fn set_errno(error: c_int) {
    // SAFETY: every thread has an `errno`.
    let place = unsafe { libc::__errno_location() };
    // SAFETY: as above.
    unsafe { place.write(error) };
}

/// Looks up all of the C library's functions behind ours, so that no execution has to.
pub(crate) fn look_up_all() {
    let all = [
        at_exit::REALS,
        barrier::REALS,
        condition::REALS,
        files::REALS,
        keys::REALS,
        mutex::REALS,
        named::REALS,
        once::REALS,
        process::REALS,
        rwlock::REALS,
        semaphore::REALS,
        signals::REALS,
        spin::REALS,
        standard::REALS,
        threads::REALS,
        time::REALS,
        waits::REALS,
        &[&futex::SYSCALL, &exit_handlers::FINALIZE, &exit_handlers::FLUSH, &interrupts::EXIT, &stream::FIRST],
    ];
    for real in all.into_iter().flatten() {
        real.address();
    }
}

#[cfg(test)]
mod tests {
    use model::external::{Unseen, unseen};

    #[test]
    fn functions_that_are_modeled_count_as_ones_without_state_of_their_own() {
        const SOURCES: [&str; 15] = [
            include_str!("barrier.rs"),
            include_str!("condition.rs"),
            include_str!("futex.rs"),
            include_str!("heap.rs"),
            include_str!("keys.rs"),
            include_str!("mutex.rs"),
            include_str!("once.rs"),
            include_str!("process.rs"),
            include_str!("rwlock.rs"),
            include_str!("semaphore.rs"),
            include_str!("signals.rs"),
            include_str!("spin.rs"),
            include_str!("standard.rs"),
            include_str!("threads.rs"),
            include_str!("time.rs"),
        ];
        let doors = SOURCES.iter().flat_map(|source| source.split("#[cfg(test)]").next().unwrap_or_default().lines());
        let names: Vec<&str> =
            doors.filter(|line| !line.contains("&self")).filter_map(|line| line.strip_prefix("    fn ")?.split('(').next()).collect();
        assert!(names.len() > 100, "{}", names.len());
        let odd: Vec<&&str> = names.iter().filter(|name| unseen(name) != Unseen::Nothing).collect();
        assert!(odd.is_empty(), "{odd:?}");
    }
}
