//! The C library's own functions behind the symbols that we interpose.
//!
//! Each is looked up once, by name, among the libraries behind the executable.

use core::ffi::{CStr, c_void};
use core::sync::atomic::{AtomicUsize, Ordering};

/// A function of the C library, looked up at its first use.
pub(crate) struct Real {
    name: &'static CStr,
    version: Option<&'static CStr>,
    address: AtomicUsize,
}

impl Real {
    /// The function's default version.
    pub(crate) const fn new(name: &'static CStr) -> Self {
        Self { name, version: None, address: AtomicUsize::new(0) }
    }

    /// The same for a macro, which can make no C string. The name ends with a zero.
    pub(crate) const fn named(name: &'static str) -> Self {
        let Ok(name) = CStr::from_bytes_with_nul(name.as_bytes()) else { panic!("a name ends with a zero") };
        Self::new(name)
    }

    /// For a function that the C library has in several versions, of which the look-up without a version finds the oldest.
    pub(crate) const fn version(self, version: &'static CStr) -> Self {
        Self { version: Some(version), ..self }
    }

    /// Its address; `None` where the C library has no such function.
    pub(crate) fn address(&self) -> Option<*mut c_void> {
        let known = self.address.load(Ordering::Relaxed);
        if known != 0 {
            return Some(core::ptr::with_exposed_provenance_mut(known));
        }
        let found = match self.version {
            // SAFETY: both strings end with a zero.
            Some(version) => unsafe { libc::dlvsym(libc::RTLD_NEXT, self.name.as_ptr(), version.as_ptr()) },
            // SAFETY: as above.
            None => unsafe { libc::dlsym(libc::RTLD_NEXT, self.name.as_ptr()) },
        };
        self.address.store(found.expose_provenance(), Ordering::Relaxed);
        (!found.is_null()).then_some(found)
    }
}
