//! The descriptors that the engine inherits from `atomfix`.

use explorer::target::page::Word;

use super::control;

pub(crate) static PAGE: core::sync::atomic::AtomicI32 = core::sync::atomic::AtomicI32::new(-1);

/// The descriptor of the page.
pub(crate) fn page_descriptor() -> i32 {
    PAGE.load(core::sync::atomic::Ordering::Relaxed)
}

/// No further process will need our descriptors: the program is to find them free.
pub(crate) fn close_descriptors() {
    crate::sys::call::close(page_descriptor());
    if let Ok(arena @ 1..) = i32::try_from(control::get(Word::Arena)) {
        crate::sys::call::close(arena);
    }
}
