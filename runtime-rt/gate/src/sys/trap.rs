//! The registers of code that was interrupted by a signal: as the kernel passes them, and as `engine::traps::landing` saves them.

use core::arch::x86_64::__cpuid;
use core::ffi::c_void;
use core::sync::atomic::AtomicU32;
use core::sync::atomic::Ordering::Relaxed;

use super::call::{system_call, word};
use super::{given, guarded};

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

const FLAGS: usize = libc::REG_EFL.cast_unsigned() as usize;

/// In a handler: sets whether the interrupted code traps after each instruction.
pub(crate) fn step_singly(context: *mut c_void, is_on: bool) {
    const TRAP: i64 = 1 << 8;
    let flags = &mut registers(context)[FLAGS];
    *flags = if is_on { *flags | TRAP } else { *flags & !TRAP };
}

/// In a handler: a hash of the general, x87 and SSE registers, and of the arithmetic flags.
pub(crate) fn hash(context: *mut c_void) -> u64 {
    const ARITHMETIC: i64 = 0x8d5;
    // SAFETY: as in `registers`.
    let floating = unsafe { (*context.cast::<libc::ucontext_t>()).uc_mcontext.fpregs };
    // SAFETY: the kernel has saved at least the 512 bytes of FXSAVE there.
    let floating = unsafe { &*floating.cast::<[i64; 52]>() };
    let general = registers(context);
    let words = general[..FLAGS].iter().chain(&floating[4..]).copied().chain([general[FLAGS] & ARITHMETIC]);
    words.fold(0, |hash: u64, word| (hash.rotate_left(5) ^ word.cast_unsigned()).wrapping_mul(0x9e37_79b9_7f4a_7c15))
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
    // In a virtual machine the question takes microseconds. The first call comes before any snapshot.
    static FEATURES: AtomicU32 = AtomicU32::new(0);
    if FEATURES.load(Relaxed) == 0 {
        FEATURES.store(__cpuid(1).ecx, Relaxed);
    }
    FEATURES.load(Relaxed) & OSXSAVE != 0
}

/// Whether the instruction that begins here is `pause`.
pub(crate) fn is_pause(address: usize) -> bool {
    [address, address + 1].map(guarded::byte) == [Some(0xf3), Some(0x90)]
}

/// Turns a `pause` into `int3` and `nop`.
pub(crate) fn break_at_pause(address: usize) {
    // SAFETY: the page stays executable.
    let protect =
        |more| unsafe { system_call(libc::SYS_mprotect, [address & !4095, 1, word(libc::PROT_READ | libc::PROT_EXEC | more), 0, 0, 0]) };
    if is_pause(address) && protect(libc::PROT_WRITE).is_ok() {
        given::store(address, 0xcc_u8);
        let _ = protect(0);
    }
}

const _: () = assert!(size_of::<Saved>() == 16 * 8);
