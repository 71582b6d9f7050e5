//! Wrappers for variadic formatted I/O. A stub saves all argument registers, calls `before`, and tail-calls the original.
//!
//! No code runs after the call, so the thread cannot be marked as blocked during it. If it has injected locks, it counts from then on as
//! one that may wait unseen (`inspect`).

use core::sync::atomic::Ordering;

use super::define::original;
use super::end_blocking;
use crate::process;

/// A function with any number of arguments.
type Variadic = unsafe extern "C" fn();

/// What the stubs call. The address of the original.
extern "C" fn before(function: &'static Variadic) -> usize {
    if let Some(me) = process::me().filter(|me| me.thread.can_block_others()) {
        me.thread.waits_unseen.store(true, Ordering::Relaxed);
    }
    end_blocking(None);
    *function as usize
}

// Keeps the registers of a variadic call, asks `before` about the function in r11, and goes on to the original.
#[cfg(target_arch = "x86_64")]
core::arch::global_asm!(
    ".pushsection .text.__atomfix_before_variadic,\"ax\",@progbits",
    ".globl __atomfix_before_variadic",
    ".hidden __atomfix_before_variadic",
    ".type __atomfix_before_variadic, @function",
    "__atomfix_before_variadic:",
    ".cfi_startproc",
    "push rax", ".cfi_adjust_cfa_offset 8",
    "push rdi", ".cfi_adjust_cfa_offset 8",
    "push rsi", ".cfi_adjust_cfa_offset 8",
    "push rdx", ".cfi_adjust_cfa_offset 8",
    "push rcx", ".cfi_adjust_cfa_offset 8",
    "push r8", ".cfi_adjust_cfa_offset 8",
    "push r9", ".cfi_adjust_cfa_offset 8",
    "sub rsp, 128", ".cfi_adjust_cfa_offset 128",
    "movaps [rsp], xmm0", "movaps [rsp + 16], xmm1", "movaps [rsp + 32], xmm2", "movaps [rsp + 48], xmm3",
    "movaps [rsp + 64], xmm4", "movaps [rsp + 80], xmm5", "movaps [rsp + 96], xmm6", "movaps [rsp + 112], xmm7",
    "mov rdi, r11",
    "call {before}",
    "mov r11, rax",
    "movaps xmm0, [rsp]", "movaps xmm1, [rsp + 16]", "movaps xmm2, [rsp + 32]", "movaps xmm3, [rsp + 48]",
    "movaps xmm4, [rsp + 64]", "movaps xmm5, [rsp + 80]", "movaps xmm6, [rsp + 96]", "movaps xmm7, [rsp + 112]",
    "add rsp, 128", ".cfi_adjust_cfa_offset -128",
    "pop r9", ".cfi_adjust_cfa_offset -8",
    "pop r8", ".cfi_adjust_cfa_offset -8",
    "pop rcx", ".cfi_adjust_cfa_offset -8",
    "pop rdx", ".cfi_adjust_cfa_offset -8",
    "pop rsi", ".cfi_adjust_cfa_offset -8",
    "pop rdi", ".cfi_adjust_cfa_offset -8",
    "pop rax", ".cfi_adjust_cfa_offset -8",
    "jmp r11",
    ".cfi_endproc",
    ".popsection",
    before = sym before,
);

// As above, about the function in x16.
#[cfg(target_arch = "aarch64")]
core::arch::global_asm!(
    ".pushsection .text.__atomfix_before_variadic,\"ax\",@progbits",
    ".globl __atomfix_before_variadic",
    ".hidden __atomfix_before_variadic",
    ".type __atomfix_before_variadic, @function",
    "__atomfix_before_variadic:",
    ".cfi_startproc",
    "sub sp, sp, #208", ".cfi_adjust_cfa_offset 208",
    "stp x0, x1, [sp]", "stp x2, x3, [sp, #16]", "stp x4, x5, [sp, #32]", "stp x6, x7, [sp, #48]",
    "stp q0, q1, [sp, #64]", "stp q2, q3, [sp, #96]", "stp q4, q5, [sp, #128]", "stp q6, q7, [sp, #160]",
    "stp x8, x30, [sp, #192]", ".cfi_rel_offset x30, 200",
    "mov x0, x16",
    "bl {before}",
    "mov x16, x0",
    "ldp x0, x1, [sp]", "ldp x2, x3, [sp, #16]", "ldp x4, x5, [sp, #32]", "ldp x6, x7, [sp, #48]",
    "ldp q0, q1, [sp, #64]", "ldp q2, q3, [sp, #96]", "ldp q4, q5, [sp, #128]", "ldp q6, q7, [sp, #160]",
    "ldp x8, x30, [sp, #192]",
    "add sp, sp, #208", ".cfi_adjust_cfa_offset -208",
    "br x16",
    ".cfi_endproc",
    ".popsection",
    before = sym before,
);

/// Defines stubs.
macro_rules! variadic {
    ($($name:ident)*) => {$(
        mod $name {
            use super::*;

            static FUNCTION: Variadic = original!($name() -> ());
            core::arch::global_asm!(
                concat!(".pushsection .text.__atomfix_instead_of_", stringify!($name), ",\"ax\",@progbits"),
                concat!(".globl __atomfix_instead_of_", stringify!($name)),
                concat!(".type __atomfix_instead_of_", stringify!($name), ", @function"),
                concat!("__atomfix_instead_of_", stringify!($name), ":"),
                #[cfg(target_arch = "x86_64")]
                "endbr64",
                #[cfg(target_arch = "x86_64")]
                "lea r11, [rip + {function}]",
                #[cfg(target_arch = "x86_64")]
                "jmp __atomfix_before_variadic",
                #[cfg(target_arch = "aarch64")]
                "adrp x16, {function}",
                #[cfg(target_arch = "aarch64")]
                "add x16, x16, :lo12:{function}",
                #[cfg(target_arch = "aarch64")]
                "b __atomfix_before_variadic",
                concat!(".size __atomfix_instead_of_", stringify!($name), ", . - __atomfix_instead_of_", stringify!($name)),
                ".popsection",
                function = sym FUNCTION,
            );
        }
    )*};
}

variadic! {
    scanf fscanf vscanf vfscanf __isoc99_scanf __isoc99_fscanf __isoc99_vscanf __isoc99_vfscanf
    __isoc23_scanf __isoc23_fscanf __isoc23_vscanf __isoc23_vfscanf
    printf fprintf vprintf vfprintf __printf_chk __fprintf_chk __vprintf_chk __vfprintf_chk dprintf vdprintf __dprintf_chk __vdprintf_chk
}
