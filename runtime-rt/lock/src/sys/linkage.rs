//! Whether this copy of the runtime is part of an executable or of a shared library.
//!
//! A library has a private copy, whose functions with libc's names are hidden: it sees the library's own calls only.

use core::sync::atomic::{AtomicBool, Ordering};

static IN_LIBRARY: AtomicBool = AtomicBool::new(false);

/// Says so, before anything else runs.
pub(crate) fn enter_library() {
    IN_LIBRARY.store(true, Ordering::Relaxed);
}

#[inline(always)]
pub(crate) fn is_library() -> bool {
    IN_LIBRARY.load(Ordering::Relaxed)
}
