//! `std::random_device` of libstdc++. It would ask the processor, whose numbers no schedule can repeat, so it asks the kernel.

use core::ffi::c_uint;

use crate::interpose::export;

export! {
    #[allow(non_snake_case, reason = "it is the linkage name of `random_device::_M_getval`")]
    fn _ZNSt13random_device9_M_getvalEv(_device: usize) -> c_uint {
        let mut bytes = [0; size_of::<c_uint>()];
        // SAFETY: the buffer is as long as is said.
        unsafe { libc::getrandom(bytes.as_mut_ptr().cast(), bytes.len(), 0) };
        c_uint::from_ne_bytes(bytes)
    }
}
