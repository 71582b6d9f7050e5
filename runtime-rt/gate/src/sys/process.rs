//! The engine's own child processes, and ends that imitate those of the program.

use super::call::{self, Errno, system_call, word};
use super::signal::{Action, tell_kernel};

unsafe extern "C" {
    /// `fork` without its handlers, which would reset the parked threads whose TLS blocks we borrow.
    fn _Fork() -> libc::pid_t;
}

/// Returns as `fork` does. The child dies with us: one that runs for ever must not be left behind when `atomfix` is killed.
pub(crate) fn fork() -> libc::pid_t {
    // SAFETY: the child uses only what it inherits.
    let child = unsafe { _Fork() };
    if child == 0 {
        set(libc::PR_SET_PDEATHSIG, libc::SIGKILL);
    }
    child
}

fn set(option: i32, value: i32) {
    // SAFETY: callers name options that change only how this process ends.
    let _ = unsafe { system_call(libc::SYS_prctl, [word(option), word(value), 0, 0, 0, 0]) };
}

/// Waits for a child's end, and leaves its status to a later wait.
pub(crate) fn await_end(child: i32) {
    let arguments = [libc::P_PID as usize, word(child), 0, word(libc::WEXITED | libc::WNOWAIT), 0, 0];
    // SAFETY: without an address for its result, the kernel writes nothing.
    while unsafe { system_call(libc::SYS_waitid, arguments) } == Err(Errno(libc::EINTR)) {}
}

/// Sends a signal to this process or to its child.
pub(crate) fn send(process: usize, signal: i32) {
    // SAFETY: has no effect on memory.
    let _ = unsafe { system_call(libc::SYS_kill, [process, word(signal), 0, 0, 0, 0]) };
}

/// Ends this process with a wait status, but without a core dump.
pub(crate) fn end_as(status: i32) -> ! {
    if libc::WIFSIGNALED(status) {
        set(libc::PR_SET_DUMPABLE, 0);
        tell_kernel(word(libc::WTERMSIG(status)), Action::default());
        call::restore_signals(0);
        send(call::process(), libc::WTERMSIG(status));
    }
    call::exit_process(libc::WEXITSTATUS(status).to_le_bytes()[0])
}

/// Why the kernel would refuse to run the file whose path is at this address, if so.
pub(crate) fn may_execute(path: usize) -> Result<usize, Errno> {
    // SAFETY: the kernel only reads the path, and checks its address.
    unsafe { system_call(libc::SYS_access, [path, word(libc::X_OK), 0, 0, 0, 0]) }
}
