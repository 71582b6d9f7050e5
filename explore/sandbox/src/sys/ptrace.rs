//! Has a thread make a [held](super::seccomp) system call with other arguments. Seccomp alone cannot change them.
//!
//! The thread is traced for that one call. To stop it interrupts the call, which the kernel then restarts from the registers.

use std::io;
use std::mem::MaybeUninit;

use libc::user_regs_struct;

use super::basic::checked;
use super::seccomp::{Call, PASS};

/// The result of a call that the kernel will restart.
const RESTARTS: u64 = 512_u64.wrapping_neg();
/// The same, even after a signal whose handler lacks `SA_RESTART`.
const ALWAYS_RESTARTS: u64 = 513_u64.wrapping_neg();
/// The bytes below the stack pointer that a function may use.
const RED_ZONE: u64 = 128;
/// The upper part of a wait status, when the thread has stopped at our request, and at either end of a system call.
const INTERRUPTED: i32 = libc::PTRACE_EVENT_STOP << 8 | libc::SIGTRAP;
const AT_CALL: i32 = 0x80 | libc::SIGTRAP;

/// Waits until the call has returned, so it needs a thread of its own. `edit` gets the address below which the thread's stack is unused.
///
/// After an error the call is still held. Otherwise it was made, or a signal has ended it, or it will be held again.
pub(crate) fn restart(call: &Call, edit: impl FnOnce(u64) -> Option<[u64; 6]>) -> io::Result<()> {
    let mut tracee = Tracee::seize(call.thread)?;
    // An error means that the thread has died.
    let _ = tracee.restart(call, edit);
    Ok(())
}

struct Tracee {
    thread: u32,
    /// The one that it was about to get when it stopped, or 0.
    signal: i32,
}

impl Tracee {
    fn seize(thread: u32) -> io::Result<Self> {
        request(libc::PTRACE_SEIZE, thread, libc::PTRACE_O_TRACESYSGOOD)?;
        Ok(Self { thread, signal: 0 })
    }

    fn restart(&mut self, call: &Call, edit: impl FnOnce(u64) -> Option<[u64; 6]>) -> io::Result<()> {
        if self.run(libc::PTRACE_INTERRUPT)? != INTERRUPTED {
            return Ok(());
        }
        let mut registers = self.registers()?;
        let is_held = (registers.orig_rax, registers.rax) == (call.number.cast_unsigned(), RESTARTS);
        if !is_held || arguments(&mut registers).map(|register| *register) != call.arguments {
            return Ok(());
        }
        let Some(mut edited) = edit(registers.rsp - RED_ZONE) else {
            registers.rax = i64::from(-libc::ENOMEM).cast_unsigned();
            return self.set(registers, call.arguments);
        };
        edited[5] = u64::from(PASS) << 32 | edited[5] & u64::from(u32::MAX);
        registers.rax = ALWAYS_RESTARTS;
        self.set(registers, edited)?;
        let has_returned = self.run(libc::PTRACE_SYSCALL)? == AT_CALL && self.run(libc::PTRACE_SYSCALL)? == AT_CALL;
        let registers = self.registers()?;
        let is_new_program = has_returned && [libc::SYS_execve, libc::SYS_execveat].contains(&call.number) && registers.rax == 0;
        // The caller expects to find its arguments in their registers.
        if is_new_program { Ok(()) } else { self.set(registers, call.arguments) }
    }

    /// Makes a request, and returns why the thread stops next.
    fn run(&mut self, what: libc::c_uint) -> io::Result<i32> {
        request(what, self.thread, 0)?;
        let mut status = 0;
        // SAFETY: the kernel writes the status.
        while let Err(error) = checked(unsafe { libc::waitpid(self.thread.cast_signed(), &raw mut status, libc::__WALL) }) {
            if error.kind() != io::ErrorKind::Interrupted {
                return Err(error);
            }
        }
        let why = libc::WIFSTOPPED(status).then_some(status >> 8).ok_or(io::ErrorKind::NotFound)?;
        self.signal = if why < 0x80 { why } else { 0 };
        Ok(why)
    }

    fn registers(&self) -> io::Result<user_regs_struct> {
        let mut registers = MaybeUninit::<user_regs_struct>::uninit();
        // SAFETY: the kernel writes the structure.
        checked(unsafe { libc::ptrace(libc::PTRACE_GETREGS, self.thread, 0_usize, registers.as_mut_ptr()) })?;
        // SAFETY: it has written all of it.
        Ok(unsafe { registers.assume_init() })
    }

    fn set(&self, mut registers: user_regs_struct, values: [u64; 6]) -> io::Result<()> {
        arguments(&mut registers).into_iter().zip(values).for_each(|(register, value)| *register = value);
        // SAFETY: the kernel reads the structure.
        checked(unsafe { libc::ptrace(libc::PTRACE_SETREGS, self.thread, 0_usize, &raw const registers) }).map(drop)
    }
}

impl Drop for Tracee {
    fn drop(&mut self) {
        // If it has not stopped, the end of the tracing thread lets it go.
        let _ = request(libc::PTRACE_DETACH, self.thread, self.signal);
    }
}

fn request(what: libc::c_uint, thread: u32, data: i32) -> io::Result<()> {
    // SAFETY: callers make only requests whose data is a number.
    checked(unsafe { libc::ptrace(what, thread, 0_usize, i64::from(data)) }).map(drop)
}

fn arguments(registers: &mut user_regs_struct) -> [&mut u64; 6] {
    let user_regs_struct { rdi, rsi, rdx, r10, r8, r9, .. } = registers;
    [rdi, rsi, rdx, r10, r8, r9]
}
