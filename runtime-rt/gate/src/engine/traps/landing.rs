//! Moves a trapped system call out of the signal handler and onto the calling fiber's stack, where it may wait for other threads.
//!
//! The handler resumes the fiber at the trampoline `landing`. That saves every register, vectors included, as the kernel would, calls
//! `calls::on_fiber`, and returns to the instruction after the system call. Needs XSAVE (`trap::is_possible`).

use core::arch::naked_asm;

use crate::sys::given;
use crate::sys::trap::{RED_ZONE, RIP, RSP};

/// In a handler: lets the interrupted code go on at the landing. The registers are those that it was interrupted with, behind
/// the instruction that makes the call.
pub(crate) fn land(registers: &mut [i64]) {
    let [stack, instruction] = [registers[RSP], registers[RIP]].map(i64::cast_unsigned);
    let place = stack - RED_ZONE as u64 - 8;
    // SAFETY: below the red zone of the interrupted code, on its stack.
    unsafe { given::place::<u64>(place).write(instruction) };
    registers[RSP] = place.cast_signed();
    registers[RIP] = (landing as extern "C" fn() as usize as u64).cast_signed();
}

/// State components: x87, SSE, AVX, AVX-512; 2,688 bytes in the standard format.
#[unsafe(naked)]
extern "C" fn landing() {
    naked_asm!(
        "pushfq",
        "cld",
        "push rax",
        "push rcx",
        "push rdx",
        "push rbx",
        "push rbp",
        "push rsi",
        "push rdi",
        "push r8",
        "push r9",
        "push r10",
        "push r11",
        "push r12",
        "push r13",
        "push r14",
        "push r15",
        "mov rdi, rsp",
        "mov rbx, rsp",
        // For the C library, which unwinds from here when the thread is cancelled in the call.
        ".cfi_startproc",
        ".cfi_def_cfa rbx, 264",
        ".cfi_offset rip, -136",
        ".cfi_offset rbx, -176",
        ".cfi_offset rbp, -184",
        ".cfi_offset r12, -240",
        ".cfi_offset r13, -248",
        ".cfi_offset r14, -256",
        ".cfi_offset r15, -264",
        "sub rsp, 2752",
        "and rsp, -64",
        // The header must be zero where XSAVE does not write.
        "xor eax, eax",
        "mov [rsp + 512], rax",
        "mov [rsp + 520], rax",
        "mov [rsp + 528], rax",
        "mov [rsp + 536], rax",
        "mov [rsp + 544], rax",
        "mov [rsp + 552], rax",
        "mov [rsp + 560], rax",
        "mov [rsp + 568], rax",
        "mov eax, 0xe7",
        "xor edx, edx",
        "xsave64 [rsp]",
        "call {on_fiber}",
        "mov eax, 0xe7",
        "xor edx, edx",
        "xrstor64 [rsp]",
        "mov rsp, rbx",
        "pop r15",
        "pop r14",
        "pop r13",
        "pop r12",
        "pop r11",
        "pop r10",
        "pop r9",
        "pop r8",
        "pop rdi",
        "pop rsi",
        "pop rbp",
        "pop rbx",
        "pop rdx",
        "pop rcx",
        "pop rax",
        "popfq",
        "ret 128",
        ".cfi_endproc",
        on_fiber = sym crate::engine::syscalls::calls::on_fiber,
    )
}
