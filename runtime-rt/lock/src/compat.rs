//! Public items that the runtime no longer uses, kept for compatibility with earlier releases.

/// Looking up the function that another one hides.
pub mod next {
    use core::ffi::CStr;

    /// Where a function's original is.
    pub struct Next {
        name: &'static CStr,
        version: Option<&'static CStr>,
    }

    impl Next {
        /// The original of this name.
        #[must_use]
        pub const fn new(name: &'static CStr) -> Self {
            Self { name, version: None }
        }

        /// The original of this name in this version of glibc's interface, where there are several.
        #[must_use]
        pub const fn versioned(name: &'static CStr, version: &'static CStr) -> Self {
            Self { name, version: Some(version) }
        }

        /// Its address. Aborts if there is none.
        #[must_use]
        pub fn address(&self) -> usize {
            // SAFETY: both names are zero-terminated.
            let versioned = self.version.map(|version| unsafe { libc::dlvsym(libc::RTLD_NEXT, self.name.as_ptr(), version.as_ptr()) });
            // SAFETY: the name is zero-terminated.
            let plain = || unsafe { libc::dlsym(libc::RTLD_NEXT, self.name.as_ptr()) };
            match versioned.filter(|found| !found.is_null()).unwrap_or_else(plain).expose_provenance() {
                0 => std::process::abort(),
                address => address,
            }
        }
    }
}
