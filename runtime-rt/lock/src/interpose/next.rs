//! The functions that ours stand in front of, looked up before any constructor runs.
//!
//! A later `dlsym` would free the text of `dlerror`, take the loader's lock, and be unsafe in a signal handler. Only a call that comes
//! even earlier looks its function up by itself.

use core::ffi::{CStr, c_int};
use core::sync::atomic::{AtomicUsize, Ordering};

/// Where a function's original is.
pub struct Next {
    name: &'static CStr,
    version: Option<&'static CStr>,
    address: AtomicUsize,
}

impl Next {
    /// The original of this name.
    #[must_use]
    pub const fn new(name: &'static CStr) -> Self {
        Self { name, version: None, address: AtomicUsize::new(0) }
    }

    /// The original of this name in this version of glibc's interface, where there are several.
    #[must_use]
    pub const fn versioned(name: &'static CStr, version: &'static CStr) -> Self {
        Self { name, version: Some(version), address: AtomicUsize::new(0) }
    }

    /// Its address. A program that calls a function which the libraries do not have cannot get here: it would not have linked.
    #[inline(always)]
    #[must_use]
    pub fn address(&self) -> usize {
        match self.address.load(Ordering::Relaxed) {
            0 => self.look_up(),
            address => address,
        }
    }

    /// Calls it.
    ///
    /// # Safety
    /// It takes one pointer and returns an `int`, and `object` is valid for it.
    #[inline(always)]
    pub(super) unsafe fn call(&self, object: usize) -> c_int {
        let address = core::ptr::with_exposed_provenance::<()>(self.address());
        // SAFETY: the caller vouches for the type.
        let function = unsafe { core::mem::transmute::<*const (), unsafe extern "C" fn(usize) -> c_int>(address) };
        // SAFETY: the caller vouches for the argument.
        unsafe { function(object) }
    }

    /// Calls it without arguments.
    ///
    /// # Safety
    /// It takes none, and returns a `T`.
    pub(super) unsafe fn call_plain<T>(&self) -> T {
        let address = core::ptr::with_exposed_provenance::<()>(self.address());
        // SAFETY: the caller vouches for the type.
        let function = unsafe { core::mem::transmute::<*const (), extern "C" fn() -> T>(address) };
        function()
    }

    #[cold]
    #[inline(never)]
    fn look_up(&self) -> usize {
        match self.find() {
            // SAFETY: the call has no preconditions; there is no original to go on with.
            0 => unsafe { libc::abort() },
            address => address,
        }
    }

    /// Its address, which is kept, or 0.
    fn find(&self) -> usize {
        // A library's functions are hidden, and go on to whatever its calls would have reached: perhaps a hardened executable's.
        let from = if crate::sys::linkage::is_library() { libc::RTLD_DEFAULT } else { libc::RTLD_NEXT };
        let versioned = self.version.filter(|_| from == libc::RTLD_NEXT).map(|version| {
            // SAFETY: both names are zero-terminated.
            unsafe { libc::dlvsym(libc::RTLD_NEXT, self.name.as_ptr(), version.as_ptr()) }
        });
        let found = versioned.filter(|found| !found.is_null()).unwrap_or_else(|| {
            // SAFETY: the name is zero-terminated.
            unsafe { libc::dlsym(from, self.name.as_ptr()) }
        });
        self.address.store(found.addr(), Ordering::Relaxed);
        found.expose_provenance()
    }
}

/// Looks up every `original!`.
#[cfg(panic = "abort")]
pub(crate) fn look_up_all() {
    unsafe extern "C" {
        static __start_atomfix_originals: u8;
        static __stop_atomfix_originals: u8;
    }
    // A lookup that fails allocates, and the program's allocator may not be ready. So functions newer than this glibc are left out.
    static VERSION: Next = Next::new(c"gnu_get_libc_version");
    // SAFETY: the function takes nothing and returns a constant string.
    let version = unsafe { VERSION.call_plain() };
    // SAFETY: as above.
    let version = unsafe { CStr::from_ptr(version) }.to_bytes();
    let minor =
        version.iter().skip(2).take_while(|byte| byte.is_ascii_digit()).fold(0, |minor, digit| minor * 10 + u32::from(digit - b'0'));
    let is_too_new = |name: &[u8]| minor < 38 && name.starts_with(b"__isoc23_") || minor < 35 && name == b"epoll_pwait2";
    let (start, stop) = ((&raw const __start_atomfix_originals).addr(), (&raw const __stop_atomfix_originals).addr());
    // SAFETY: the linker puts these symbols around the section, which holds nothing but statics of this type.
    let all = unsafe { core::slice::from_raw_parts(core::ptr::with_exposed_provenance::<Next>(start), (stop - start) / size_of::<Next>()) };
    // The last lookup succeeds, which clears any error.
    for next in all.iter().filter(|next| !is_too_new(next.name.to_bytes())).chain([&VERSION]) {
        next.find();
    }
}

/// A static `Next`, in the section that `look_up_all` walks.
macro_rules! original {
    ($next:expr) => {{
        #[cfg_attr(panic = "abort", unsafe(link_section = "atomfix_originals"))]
        static NEXT: $crate::interpose::next::Next = $next;
        &NEXT
    }};
}
pub(crate) use original;

/// Defines a function that stands in front of libc's: `$original` in the body is the function that it hides.
///
/// A cancellation unwinds through these functions. The compiler does not know: under `panic = abort` it would make any function
/// that says it can unwind abort instead. They have unwind tables and nothing to clean up, so the unwinder just passes.
macro_rules! interpose {
    ($(#[$doc:meta])* fn $name:ident($($argument:ident: $type:ty),* $(,)?) -> $result:ty, $next:expr, |$original:ident| $body:expr) => {
        $crate::interpose::next::interpose! {
            $(#[$doc])*
            fn $name($($argument: $type),*) -> $result {
                let address = core::ptr::with_exposed_provenance::<()>($crate::interpose::next::original!($next).address());
                // SAFETY: the address is that of the function of this name, which has this type.
                let $original = unsafe { core::mem::transmute::<*const (), unsafe extern "C" fn($($type),*) -> $result>(address) };
                $body
            }
        }
    };
    ($(#[$doc:meta])* fn $name:ident($($argument:ident: $type:ty),*) -> $result:ty $body:block) => {
        // Weak, so that a program with a function of its own of this name links, and keeps it.
        #[cfg(panic = "abort")]
        core::arch::global_asm!(
            concat!(".weak ", stringify!($name)),
            concat!(".type ", stringify!($name), ", @function"),
            concat!(".set ", stringify!($name), ", __atomfix_instead_of_", stringify!($name)),
        );

        $(#[$doc])*
        ///
        /// # Safety
        /// As the function of libc with this name.
        #[cfg_attr(panic = "abort", unsafe(export_name = concat!("__atomfix_instead_of_", stringify!($name))))]
        pub unsafe extern "C" fn $name($($argument: $type),*) -> $result $body
    };
}
pub(crate) use interpose;

/// Defines a function that stands in front of one of libc's which may wait: holds are given up before it.
macro_rules! interpose_blocking {
    ($(#[$doc:meta])* fn $name:ident($($argument:ident: $type:ty),* $(,)?) -> $result:ty, $next:expr, $blocked:expr) => {
        $crate::interpose::next::interpose! {
            $(#[$doc])*
            fn $name($($argument: $type),*) -> $result,
            $next,
            |original| {
                let blocking = $crate::interpose::Forecast::begin($blocked);
                // SAFETY: the caller's duty, passed on.
                let result = unsafe { original($($argument),*) };
                $crate::interpose::end_blocking(blocking);
                result
            }
        }
    };
}
pub(crate) use interpose_blocking;
