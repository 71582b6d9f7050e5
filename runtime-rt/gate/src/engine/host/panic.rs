//! The panic that explains why a Rust program fails, if it does.
//!
//! It is kept in a static variable, which every driver resets with the rest of the program's memory.

use core::ffi::c_char;
use core::ptr::null_mut;
use core::sync::atomic::Ordering::Relaxed;
use core::sync::atomic::{AtomicPtr, AtomicU32, AtomicU64};

use model::ids::{SiteKey, ThreadId};
use model::report::FailureKind;

use super::failure::Failed;
use crate::sys::given;

/// The exit status of a Rust program whose main thread has panicked, and of a failed test.
pub(crate) const STATUS: i32 = 101;

/// invariant: null, or a C string that lives as long as the execution. `LOCATION` is one too then.
static MESSAGE: AtomicPtr<c_char> = AtomicPtr::new(null_mut());
static LOCATION: AtomicPtr<c_char> = AtomicPtr::new(null_mut());
static THREAD: AtomicU32 = AtomicU32::new(0);
/// 0 for none.
static SITE: AtomicU64 = AtomicU64::new(0);

/// Whether a thread has panicked in this execution.
pub(crate) fn has_happened() -> bool {
    !MESSAGE.load(Relaxed).is_null()
}

/// Keeps a panic in place of earlier ones.
///
/// # Safety
/// Both texts are C strings that live as long as the execution.
pub(crate) unsafe fn keep(thread: ThreadId, site: Option<SiteKey>, message: *const c_char, location: *const c_char) {
    MESSAGE.store(message.cast_mut(), Relaxed);
    LOCATION.store(location.cast_mut(), Relaxed);
    THREAD.store(thread.0, Relaxed);
    SITE.store(site.map_or(0, |site| site.0), Relaxed);
}

/// That panic as a failure.
pub(crate) fn failure() -> Option<Failed> {
    let text = |place: &AtomicPtr<c_char>| given::text(place.load(Relaxed)).unwrap_or_default().to_string_lossy().into_owned();
    has_happened().then(|| {
        let (thread, site) = (ThreadId(THREAD.load(Relaxed)), Some(SiteKey(SITE.load(Relaxed))).filter(|site| site.0 != 0));
        let failed = Failed::new(FailureKind::Assert, Some(thread), site, &text(&MESSAGE));
        Failed { location: Some(text(&LOCATION)), ..failed }
    })
}
