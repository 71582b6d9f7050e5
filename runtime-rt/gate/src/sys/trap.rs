//! The registers of code that was interrupted by a signal: as the kernel passes them, and as `engine::traps::landing` saves them.

use core::arch::x86_64::__cpuid;
use core::ffi::c_void;

/// What code may keep below its stack pointer.
pub(crate) const RED_ZONE: usize = 128;

/// Places in [`registers`].
pub(crate) const RAX: usize = libc::REG_RAX.cast_unsigned() as usize;
pub(crate) const RIP: usize = libc::REG_RIP.cast_unsigned() as usize;
pub(crate) const RSP: usize = libc::REG_RSP.cast_unsigned() as usize;

/// In a handler: the registers that the interrupted code goes on with.
pub(crate) fn registers<'a>(context: *mut c_void) -> &'a mut [i64] {
    // SAFETY: the kernel passes a valid `ucontext_t`, which is there as long as the handler runs.
    unsafe { &mut (*context.cast::<libc::ucontext_t>()).uc_mcontext.gregs }
}

/// Registers of the interrupted code, as they lie on its stack.
#[repr(C)]
pub(crate) struct Saved {
    upper: [u64; 5],
    r10: u64,
    r9: u64,
    r8: u64,
    rdi: u64,
    rsi: u64,
    rbp: u64,
    rbx: u64,
    rdx: u64,
    rcx: u64,
    rax: u64,
    flags: u64,
}

impl Saved {
    /// The number of the call.
    pub(crate) fn number(&self) -> libc::c_long {
        self.rax.cast_signed()
    }

    /// Its arguments.
    pub(crate) fn arguments(&self) -> [usize; 6] {
        [self.rdi, self.rsi, self.rdx, self.r10, self.r8, self.r9].map(|value| usize::try_from(value).unwrap_or(0))
    }

    /// What the code finds as the call's result.
    pub(crate) fn answer(&mut self, result: isize) {
        self.rax = (result as i64).cast_unsigned();
    }
}

/// Whether the machine can do this.
pub(crate) fn is_possible() -> bool {
    const OSXSAVE: u32 = 1 << 27;
    __cpuid(1).ecx & OSXSAVE != 0
}

const _: () = assert!(size_of::<Saved>() == 16 * 8);
