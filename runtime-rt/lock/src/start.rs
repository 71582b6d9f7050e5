//! Initialization before `main` and all library constructors: reads the options, and does the setup that is cheapest with only one thread.
//!
//! An executable does not depend on it, since everything is also set up on first use. A library takes no locks until it has run.

use core::ffi::{c_char, c_int};

use crate::budget::live;
use crate::budget::statistics;
use crate::options::{self, Setting};
use crate::protocol::lock::Lock;
use crate::protocol::word::OFF;
use crate::text::Line;
use crate::{fork, log, process, sys, table, tls};

/// Listed among the functions that the loader calls first.
#[cfg(all(panic = "abort", not(feature = "library")))]
#[used]
#[unsafe(link_section = ".preinit_array")]
static START: unsafe extern "C" fn(c_int, *const *const c_char, *const *const c_char) = start;

/// In a library: before all its other constructors, and after all its other destructors.
#[cfg(all(panic = "abort", feature = "library"))]
mod library {
    use core::ffi::{c_char, c_int};

    #[used]
    #[unsafe(link_section = ".init_array.00000")]
    static START: unsafe extern "C" fn(c_int, *const *const c_char, *const *const c_char) = start;

    #[used]
    #[unsafe(link_section = ".fini_array.00000")]
    static STOP: extern "C" fn() = super::__atomfix_library_stop;

    unsafe extern "C" fn start(_: c_int, _: *const *const c_char, environment: *const *const c_char) {
        // SAFETY: the loader's promise to the functions that it calls.
        unsafe { super::__atomfix_library_start(environment) }
    }
}

/// Reads the options, registers for thread ends and for forks.
///
/// # Safety
/// `environment` is the null-terminated array of zero-terminated strings that the process was started with.
pub unsafe extern "C" fn start(_: c_int, _: *const *const c_char, environment: *const *const c_char) {
    sys::clock::prepare();
    // SAFETY: the call has no preconditions.
    let secure = unsafe { libc::getauxval(libc::AT_SECURE) } != 0;
    // SAFETY: the loader's promise to the functions that it calls.
    let text = if secure { None } else { unsafe { options::find(environment) } };
    live::prepare();
    let mut log = None;
    for setting in text.into_iter().flat_map(options::parse) {
        if let Setting::Log(name) = setting {
            log = Some(name);
        }
        apply(setting);
    }
    table::locks().iter().enumerate().for_each(|(number, lock)| live::show(number, lock));
    live::start();
    if let Err(log) = log::prepare(log) {
        warn(b"counters go to standard error at exit, since nothing can be written to '", log);
    }
    let _ = process::key();
    fork::arrange();
}

/// The first constructor of a hardened shared library.
///
/// # Safety
/// As [`start`], but `environment` may be null.
pub unsafe extern "C" fn __atomfix_library_start(environment: *const *const c_char) {
    let none = [core::ptr::null()];
    // SAFETY: the caller's array, or an empty one.
    unsafe { start(0, none.as_ptr(), if environment.is_null() { none.as_ptr() } else { environment }) };
    tls::open();
}

/// Its last destructor.
pub extern "C" fn __atomfix_library_stop() {
    log::stop();
}

fn apply(setting: Setting<'_>) {
    match setting {
        Setting::Off(off) => table::locks().iter().for_each(|lock| switch(lock, off)),
        Setting::OffLock(name) => {
            let mut found = false;
            for (number, lock) in (0_u64..).zip(table::locks()) {
                if is_named(number, name) {
                    found = true;
                    lock.set(OFF);
                }
            }
            if !found {
                warn(b"no lock is called '", name);
            }
        }
        Setting::Unknown(option) => apply_other(option),
        Setting::Statistics(_) | Setting::Log(_) | Setting::Inspect(_) => options::set(setting),
    }
}

/// Those that `Setting` has no variant for.
fn apply_other(option: &[u8]) {
    let (value, is) =
        (|key: &[u8]| options::value_of(option, key), |whole: &[u8]| options::value_of(option, whole).is_some_and(<[u8]>::is_empty));
    match (value(b"stats_every=").map(options::number), value(b"max_overhead=").map(options::budget)) {
        _ if is(b"sandbox=1") => sys::sandbox::confine(),
        _ if is(b"promote=0") => live::forbid_pins(),
        _ if is(b"flicker=1") => live::flicker(),
        _ if is(b"stats=json") => statistics::use_json(),
        _ if is(b"sandbox=0") || is(b"promote=1") => {}
        (Some(Some(seconds @ 1..)), _) => statistics::repeat(seconds),
        (Some(_), _) => warn(b"stats_every takes a whole number of seconds, from 1: '", option),
        (_, Some(Some(budget))) => live::set(budget),
        (_, Some(None)) => warn(b"the default budget applies, since max_overhead takes a percentage or 'none': '", option),
        (None, None) => warn(b"not understood: '", option),
    }
}

fn switch(lock: &Lock, off: bool) {
    if off {
        lock.set(OFF);
    } else {
        lock.unset(OFF);
    }
}

/// Whether a name means the lock of this number: `lockN`, or a variable that it protects.
fn is_named(number: u64, name: &[u8]) -> bool {
    options::value_of(name, b"lock").and_then(options::number) == Some(number) || lists(table::name(number), name)
}

/// Whether `name` is an item of a list with `, ` between its items, or several in a row: names of templates have that in them too.
fn lists(list: &[u8], name: &[u8]) -> bool {
    (0..list.len()).filter_map(|at| list.split_at_checked(at)).any(|(before, rest)| {
        (before.is_empty() || before.ends_with(b", "))
            && options::value_of(rest, name).is_some_and(|after| after.is_empty() || after.starts_with(b", "))
    })
}

#[inline(never)]
fn warn(what: &[u8], which: &[u8]) {
    let mut line = Line::empty();
    line.fill(b"atomfix: $: $$'", &[], &[model::abi::ENV_OPTIONS.as_bytes(), what, which]);
    line.write(libc::STDERR_FILENO);
}
