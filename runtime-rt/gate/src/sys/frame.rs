//! Defines hooks that push the callee-saved registers, so that the engine can inspect the caller's registers and stack frame.

/// The bytes of the registers that `framed!` pushes. The address that the hook returns to lies behind them.
pub(crate) const PUSHED: usize = 6 * size_of::<usize>();

/// Defines a hook that also wants to know where its caller's frame is and what is in the registers that calls preserve:
/// it stores them on the stack and passes the address of the lowest as the argument in `r8`.
macro_rules! framed {
    ($($name:ident -> $to:ident($($type:ty),*))*) => {$(
        #[cfg_attr(not(test), unsafe(no_mangle))]
        #[unsafe(naked)]
        extern "C" fn $name($(_: $type),*) {
            core::arch::naked_asm!(
                // Exceptions do not pass here, but debuggers look through.
                ".cfi_startproc",
                "push rbp", "push rbx", "push r12", "push r13", "push r14", "push r15",
                "mov r8, rsp",
                "sub rsp, 8",
                ".cfi_def_cfa_offset 64",
                "call {to}",
                "add rsp, 56",
                ".cfi_def_cfa_offset 8",
                "ret",
                ".cfi_endproc",
                to = sym $to,
            )
        }
    )*};
}

pub(crate) use framed;
