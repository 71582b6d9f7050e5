//! Runs what `exit` would run, if any of it is the program's own.
//!
//! libc and the compiler's libraries register handlers and destructors in every process. These only free memory that is never used again,
//! yet dirty nearly as many pages as a small program. So they are skipped if there are no others and no library was loaded at run time.

use core::ffi::{c_int, c_void};
use core::sync::atomic::Ordering::Relaxed;
use core::sync::atomic::{AtomicBool, AtomicI32, AtomicU64};

use crate::engine::host::real::real;
use crate::engine::runtime::instance::Engine;
use crate::sys::real::Real;
use crate::sys::{given, stream, text};

/// Whether something of the program's own is to be run. In the program's memory: what an execution registers is forgotten with it.
pub(crate) static OWN: AtomicBool = AtomicBool::new(false);

/// The status with which the process ends.
pub(crate) static STATUS: AtomicI32 = AtomicI32::new(0);

/// Libraries whose handlers and destructors nobody misses.
const SYSTEM: [&[u8]; 11] = [
    b"libomp.so.",
    b"libatomic.so.",
    b"libdl.so.",
    b"librt.so.",
    b"libc.so.",
    b"libm.so.",
    b"libgcc_s.so.",
    b"libstdc++.so.",
    b"libpthread.so.",
    b"ld-linux",
    b"linux-vdso.so.",
];

/// How many libraries had been loaded when the program began.
static LOADED: AtomicU64 = AtomicU64::new(0);

/// Whether something of the program's own is to be run at its end.
pub(crate) fn has_own() -> bool {
    OWN.load(Relaxed)
}

/// Whether libraries were loaded while the program ran, which may be its own.
pub(crate) fn has_loaded() -> bool {
    loaded() != LOADED.load(Relaxed)
}

/// Before the program begins: looks for destructors of its own, and of libraries that are its own.
pub(crate) fn look() {
    text::each_object(&mut |object| {
        let own = match text::path(object) {
            [] => has_destructors(object),
            path => !is_system(path),
        };
        OWN.fetch_or(own, Relaxed);
    });
    LOADED.store(loaded(), Relaxed);
}

/// How many libraries have been loaded so far.
fn loaded() -> u64 {
    let mut count = 0;
    text::each_object(&mut |object| count = object.dlpi_adds);
    count
}

/// Whether the program has destructors beside the one of the compiler's start-up code. Yes when that cannot be told.
fn has_destructors(program: &libc::dl_phdr_info) -> bool {
    const BYTES_OF_ARRAY: u64 = 28;
    let Some(dynamic) = text::headers(program).iter().find(|header| header.p_type == libc::PT_DYNAMIC) else { return true };
    let bytes = usize::try_from(dynamic.p_memsz).unwrap_or(0);
    let entries = given::place::<[u64; 2]>(program.dlpi_addr + dynamic.p_vaddr);
    // SAFETY: the dynamic section of a program that was loaded: pairs of tags and values.
    let entries = unsafe { core::slice::from_raw_parts(entries, bytes / size_of::<[u64; 2]>()) };
    entries.iter().any(|&[tag, value]| tag == BYTES_OF_ARRAY && value > size_of::<usize>() as u64)
}

fn is_system(path: &[u8]) -> bool {
    let file = path.rsplit(|&byte| byte == b'/').next().unwrap_or(path);
    SYSTEM.iter().any(|known| file.starts_with(known))
}

/// Whether a handle that a library registers with is one of the system's.
pub(crate) fn is_of_system(library: *const c_void) -> bool {
    !library.is_null() && text::symbol(library.addr() as u64).1.is_some_and(|file| is_system(file.as_bytes()))
}

/// Says with which status the process ends.
pub(crate) fn set_status(status: i32) {
    STATUS.store(status, Relaxed);
}

pub(crate) static FINALIZE: Real = Real::new(c"__cxa_finalize");

pub(crate) static FLUSH: Real = Real::new(c"fflush");

/// In a fiber that ends the process: runs what `exit` runs, as far as it is registered with the C library.
pub(crate) fn run_exit_handlers(engine: &Engine, status: i32) {
    set_status(status);
    // Where memory is put back nothing is loaded, and asking would write to a page more.
    let has_loaded = !engine.restorer.is_protecting() && has_loaded();
    // Older schedules have the steps of OpenMP's shutdown.
    if has_own() || has_loaded || (text::has_foreign() && !engine.points.habits.is_current()) {
        real!(FINALIZE, fn(*mut c_void), core::ptr::null_mut());
    }
    stream::empty(|descriptor, address, length| engine.libraries.printed.take(descriptor, address, length));
    // Flushing writes to two pages, even where there is nothing to flush.
    if stream::any_waits() {
        real!(FLUSH, fn(*mut c_void) -> c_int, core::ptr::null_mut());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn libraries_of_the_system_are_known_by_name() {
        for (path, system) in [
            ("/lib/x86_64-linux-gnu/libc.so.6", true),
            ("/lib64/ld-linux-x86-64.so.2", true),
            ("linux-vdso.so.1", true),
            ("/usr/lib/libcrypto.so.3", false),
            ("./libmine.so", false),
            ("/opt/libc.so.6/libmine.so", false),
        ] {
            assert_eq!(is_system(path.as_bytes()), system, "{path}");
        }
    }
}
