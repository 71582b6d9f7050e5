//! Calls the C library's own function behind an interposed symbol, and reports it if there is none.

/// Calls a `Real` with the C signature given: `real!(LOCK, fn(*mut Mutex) -> c_int, mutex)`.
macro_rules! real {
    ($real:expr, fn($($type:ty),*) $(-> $result:ty)?, $($argument:expr),*) => {{
        match $real.address() {
            Some(address) => {
                // SAFETY: the signature is the one that the C library documents for the symbol.
                let function = unsafe {
                    core::mem::transmute::<*mut core::ffi::c_void, unsafe extern "C" fn($($type),*) $(-> $result)?>(address)
                };
                // SAFETY: our caller called the symbol with these arguments, which makes them the caller's to vouch for.
                unsafe { function($($argument),*) }
            }
            None => $crate::engine::host::control::missing_symbol(),
        }
    }};
}
pub(crate) use real;
