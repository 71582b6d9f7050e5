//! Reads the objects and deadlines that the program passes to a call by pointer.

use core::ffi::c_int;

use model::event::Range;
use model::pair::Rw;

use crate::engine::points::lifetime;
use crate::engine::runtime::instance::Engine;
use crate::gate::ask::{Nanoseconds, Until};

/// The storage of an object that the program points to.
pub(crate) fn storage<T>(object: *const T) -> Range {
    Range { address: object.expose_provenance() as u64, length: u32::try_from(size_of::<T>()).unwrap_or(u32::MAX) }
}

/// In a fiber: an absolute time as the C library's timed functions take it; `None` for what is no time.
pub(crate) fn deadline(engine: &Engine, at: *const libc::timespec) -> Option<Until> {
    if at.is_null() {
        return Some(Until::Forever);
    }
    lifetime::meet_out_of_sight(engine, storage(at), Rw::Read);
    // SAFETY: the C library demands a valid time.
    let libc::timespec { tv_sec, tv_nsec } = unsafe { at.read() };
    // What lies before the beginning is over.
    Nanoseconds::checked(tv_sec.max(0), tv_nsec).map(Until::Deadline)
}

/// The same for a time that counts from now.
pub(crate) fn time_limit(engine: &Engine, span: *const libc::timespec) -> Option<Until> {
    Some(match deadline(engine, span)? {
        Until::Deadline(span) => Until::Deadline(engine.model.borrow().after(span)),
        Until::Forever => Until::Forever,
    })
}

/// Reads a word of an object's own storage, where the C library keeps what initialization said.
pub(crate) fn peek<T>(object: *const T, offset: usize) -> c_int {
    let word = object.cast::<c_int>().wrapping_byte_add(offset);
    // SAFETY: callers name words within the object, and the program passes a valid one.
    unsafe { word.read() }
}
