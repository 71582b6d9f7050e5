//! The descriptors that the engine inherits from `atomfix`.

use explorer::protocol::page::Word;

use super::control;
use crate::sys::call::OWN_DESCRIPTORS;
use crate::sys::file::File;
use crate::sys::socket::renumber;

pub(crate) static PAGE: core::sync::atomic::AtomicI32 = core::sync::atomic::AtomicI32::new(-1);

/// The descriptor of the page.
pub(crate) fn page_descriptor() -> i32 {
    PAGE.load(core::sync::atomic::Ordering::Relaxed)
}

/// Before a start that runs while we still need them. Their numbers vary, and would change those of the program's own descriptors.
pub(crate) fn move_aside() {
    let moved = |descriptor| {
        let copy = crate::sys::call::duplicate(descriptor).and_then(|copy| renumber(File(copy), OWN_DESCRIPTORS, 0));
        copy.inspect(|_| crate::sys::call::close(descriptor)).unwrap_or(descriptor)
    };
    PAGE.store(moved(page_descriptor()), core::sync::atomic::Ordering::Relaxed);
    if let Ok(arena @ 1..) = i32::try_from(control::get(Word::Arena)) {
        control::set(Word::Arena, moved(arena).unsigned_abs().into());
    }
}

/// No further process will need our descriptors: the program is to find them free.
pub(crate) fn close_descriptors() {
    crate::sys::call::close(page_descriptor());
    if let Ok(arena @ 1..) = i32::try_from(control::get(Word::Arena)) {
        crate::sys::call::close(arena);
    }
}
