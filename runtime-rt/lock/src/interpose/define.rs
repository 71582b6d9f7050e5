//! Macros that define stand-ins: the wrappers to which the program's library calls are redirected.
//!
//! The stand-in for `f` is the hidden symbol `__atomfix_instead_of_f`. It calls `f` as the program would have, through the linker, and
//! stores no function pointer.

/// The function of this name and type that the program's calls would reach.
macro_rules! original {
    ($name:ident($($type:ty),*) -> $result:ty) => {{
        #[allow(
            invalid_runtime_symbol_definitions,
            suspicious_runtime_symbol_definitions,
            reason = "on x86-64 the arguments are in the same registers, and libc's `open` takes its mode from there"
        )]
        unsafe extern "C" {
            fn $name($(_: $type),*) -> $result;
        }
        $name
    }};
}
pub(crate) use original;

/// Defines a stand-in: `$original` in the body is the function that it stands in for.
///
/// A cancellation unwinds through these functions. The compiler does not know: under `panic = abort` it would make any function
/// that says it can unwind abort instead. They have unwind tables and nothing to clean up, so the unwinder just passes.
macro_rules! interpose {
    ($(#[$doc:meta])* fn $name:ident($($argument:ident: $type:ty),* $(,)?) -> $result:ty, |$original:ident| $body:expr) => {
        $crate::interpose::define::interpose! {
            $(#[$doc])*
            fn $name($($argument: $type),*) -> $result {
                let $original = $crate::interpose::define::original!($name($($type),*) -> $result);
                $body
            }
        }
    };
    ($(#[$doc:meta])* fn $name:ident($($argument:ident: $type:ty),*) -> $result:ty $body:block) => {
        $(#[$doc])*
        ///
        /// # Safety
        /// As the library's function with this name.
        #[cfg_attr(panic = "abort", unsafe(export_name = concat!("__atomfix_instead_of_", stringify!($name))))]
        pub unsafe extern "C" fn $name($($argument: $type),*) -> $result $body
    };
}
pub(crate) use interpose;

/// Defines stand-ins for functions that may wait. Each row has a signature and a `Forecast`, by which holds are given up before the call.
macro_rules! interpose_blocking {
    ($($(#[$doc:meta])* fn $name:ident($($argument:ident: $type:ty),*) -> $result:ty, $blocked:expr;)*) => {$(
        $crate::interpose::define::interpose! {
            $(#[$doc])*
            fn $name($($argument: $type),*) -> $result,
            |original| {
                let blocking = $crate::interpose::Forecast::begin($blocked);
                // SAFETY: the caller's duty, passed on.
                let result = unsafe { original($($argument),*) };
                $crate::interpose::end_blocking(blocking);
                result
            }
        }
    )*};
}
pub(crate) use interpose_blocking;
