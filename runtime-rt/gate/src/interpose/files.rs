//! Interposes `fstat` and `fstatat`, to tell the program's calls from those that stdio makes to size its buffers. Notes `fflush(NULL)`.
//!
//! The program's calls may observe other threads, so they are steps; those of stdio would only add scheduling points. A raw `syscall`
//! instruction is treated like a call by stdio.

use core::ffi::{c_char, c_int, c_void};

use explorer::protocol::page::FLUSHES_ALL;

use super::{export, fail, interpose};
use crate::engine::host::control;
use crate::engine::runtime::instance::running;
use crate::sys::call::{Errno, system_call, word};

/// Has `fstat` and its kin be steps when the program asks, and changes nothing else of what they do.
const ASKED: usize = libc::AT_NO_AUTOMOUNT.cast_unsigned() as usize;

const NOTHING: &core::ffi::CStr = c"";

pub(super) fn ask(folder: c_int, path: *const c_char, place: *mut libc::stat, flags: usize) -> c_int {
    let asked = if flags & word(libc::AT_EMPTY_PATH) == 0 { flags } else { flags | ASKED };
    let arguments = [word(folder), path.expose_provenance(), place.expose_provenance(), asked, 0, 0];
    // SAFETY: the program passes a path, and room for what is known of a file, which the C library takes as the kernel gives it.
    match unsafe { system_call(libc::SYS_newfstatat, arguments) } {
        Ok(_) => 0,
        Err(Errno(error)) => fail(error),
    }
}

pub(super) fn ask_of(descriptor: c_int, place: *mut libc::stat) -> c_int {
    // Some of these would name a folder.
    if descriptor < 0 { fail(libc::EBADF) } else { ask(descriptor, NOTHING.as_ptr(), place, word(libc::AT_EMPTY_PATH)) }
}

interpose! {
    fn fflush(stream: *mut c_void) -> c_int = wrapped(real) {
        if stream.is_null() && running().is_some_and(|engine| !engine.model.borrow().is_last()) {
            control::note_bit(FLUSHES_ALL);
        }
        real()
    }
}

export! {
    fn fstat(descriptor: c_int, place: *mut libc::stat) -> c_int {
        ask_of(descriptor, place)
    }

    fn fstat64(descriptor: c_int, place: *mut libc::stat) -> c_int {
        ask_of(descriptor, place)
    }

    fn fstatat(folder: c_int, path: *const c_char, place: *mut libc::stat, flags: c_int) -> c_int {
        ask(folder, path, place, word(flags))
    }

    fn fstatat64(folder: c_int, path: *const c_char, place: *mut libc::stat, flags: c_int) -> c_int {
        ask(folder, path, place, word(flags))
    }
}
