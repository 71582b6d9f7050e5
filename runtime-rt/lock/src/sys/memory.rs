//! Mapping the records of further threads, and a hint to the cache.

use core::sync::atomic::{AtomicPtr, Ordering};

use super::call::call;

/// Makes a null pointer point to zeroed memory for a `T`. Returns whether it points to something now.
pub(crate) fn provide<T>(place: &AtomicPtr<T>) -> bool {
    if !place.load(Ordering::Acquire).is_null() {
        return true;
    }
    let (protection, flags) = (libc::PROT_READ | libc::PROT_WRITE, libc::MAP_PRIVATE | libc::MAP_ANONYMOUS);
    let arguments = [0, size_of::<T>(), protection.cast_unsigned() as usize, flags.cast_unsigned() as usize, usize::MAX, 0];
    // SAFETY: the kernel chooses an address that nothing uses.
    let Ok(address) = usize::try_from(unsafe { call(libc::SYS_mmap, arguments) }) else { return false };
    let fresh = core::ptr::with_exposed_provenance_mut(address);
    if place.compare_exchange(core::ptr::null_mut(), fresh, Ordering::SeqCst, Ordering::Acquire).is_err() {
        // SAFETY: no other thread has seen it.
        let _ = unsafe { call(libc::SYS_munmap, [address, size_of::<T>(), 0, 0, 0, 0]) };
    }
    true
}

/// Comes before a load of what this thread is about to write. The load alone would fetch the cache line twice: to share, and then to own.
#[inline(always)]
pub(crate) fn claim_line(address: usize) {
    #[cfg(all(target_arch = "x86_64", not(miri)))]
    // SAFETY: a prefetch has no effect on the program, and never faults.
    unsafe {
        core::arch::asm!("prefetchw ({})", in(reg) address, options(att_syntax, nostack, preserves_flags, readonly));
    }
    #[cfg(not(all(target_arch = "x86_64", not(miri))))]
    let _ = address;
}
