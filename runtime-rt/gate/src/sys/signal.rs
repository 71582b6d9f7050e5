//! Installs the engine's signal handlers by raw system calls, so that they return through our own `sigreturn` trampoline. Also has the
//! short range of code that is exempt from Syscall User Dispatch.

use core::arch::naked_asm;
use core::ffi::c_void;
use core::sync::atomic::{AtomicUsize, Ordering::Relaxed};

use super::call::{Errno, system_call, word};

/// What the kernel is told of a handler, in its form.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[repr(C)]
pub(crate) struct Action {
    /// Its address, or `SIG_DFL` or `SIG_IGN`.
    pub(crate) handler: usize,
    /// `SA_…`.
    pub(crate) flags: usize,
    /// Where the handler returns to.
    pub(crate) restorer: usize,
    /// Signals that are blocked while it runs.
    pub(crate) mask: usize,
}

/// A handler that gets all there is to know.
pub(crate) type Handler = extern "C" fn(i32, *mut libc::siginfo_t, *mut c_void);

/// Where a call that went past us goes on.
static GOES_ON: AtomicUsize = AtomicUsize::new(0);

/// Two entries, 16 bytes apart: the way back from a handler; and any one system call, after which code goes on at `GOES_ON`.
#[unsafe(naked)]
extern "C" fn way_back() {
    naked_asm!(
        "mov eax, 15",
        "syscall",
        "ud2",
        ".skip 7, 0x90",
        "syscall",
        "jmp qword ptr [rip + {goes_on}]",
        ".skip 8, 0x90",
        goes_on = sym GOES_ON,
    )
}

const ENTRY: usize = 16;
const BYTES: usize = 32;

/// Where that is, and how long.
pub(crate) fn restorer_range() -> (usize, usize) {
    (way_back as extern "C" fn() as usize, BYTES)
}

/// Where a handler has to let the program go on, so that its system call is made past us and it then goes on at `then`.
/// That of the next caller takes the place of this one.
pub(crate) fn past(then: usize) -> usize {
    GOES_ON.store(then, Relaxed);
    way_back as extern "C" fn() as usize + ENTRY
}

/// Where to go on, with the stack pointer at a signal frame, to return from a handler of the program's own.
pub(crate) fn returning() -> usize {
    way_back as extern "C" fn() as usize
}

/// Where a handler can jump, with its stack as it found it, to return without a system call that is dispatched to us.
pub(crate) fn leaving() -> usize {
    #[unsafe(naked)]
    extern "C" fn leave() {
        naked_asm!("add rsp, 8", "jmp {way_back}", way_back = sym way_back)
    }
    leave as extern "C" fn() as usize
}

/// Installs a handler, to be run on the alternate stack, with no signal blocked in it.
pub(crate) fn install(signal: i32, handler: Handler) {
    const RESTORER: usize = 0x0400_0000;
    // A tick can end the wait for the sandbox's supervisor, and the program expects no `EINTR` from `open`.
    let restarts = if signal == libc::SIGVTALRM { libc::SA_RESTART } else { 0 };
    let flags = word(libc::SA_SIGINFO | libc::SA_ONSTACK | libc::SA_NODEFER | restarts) | RESTORER;
    tell_kernel(word(signal), Action { handler: handler as usize, flags, restorer: returning(), mask: 0 });
}

/// The default again, if it is this handler that is installed.
pub(crate) fn uninstall(signal: i32, handler: Handler) {
    if has(signal, handler) {
        tell_kernel(word(signal), Action::default());
    }
}

/// What the kernel does about a signal.
pub(crate) fn of_kernel(signal: usize) -> Result<Action, Errno> {
    let mut action = Action::default();
    // SAFETY: the kernel only writes the action.
    unsafe { system_call(libc::SYS_rt_sigaction, [signal, 0, (&raw mut action).expose_provenance(), 8, 0, 0]) }.map(|_| action)
}

/// Sets that, to an action of ours, one that the program has given, or one that leads to it.
pub(crate) fn tell_kernel(signal: usize, action: Action) {
    // SAFETY: the kernel only reads the action.
    let _ = unsafe { system_call(libc::SYS_rt_sigaction, [signal, (&raw const action).expose_provenance(), 0, 8, 0, 0]) };
}

/// Whether this handler is installed.
pub(crate) fn has(signal: i32, handler: Handler) -> bool {
    of_kernel(word(signal)).is_ok_and(|action| action.handler == handler as usize)
}

/// Starts or stops `SIGVTALRM` after each millisecond of computing, so never while a system call waits.
pub(crate) fn tick(is_on: bool) {
    let times = [[0_u64, if is_on { 1000 } else { 0 }]; 2];
    // SAFETY: the kernel only reads the interval and the first time.
    let _ = unsafe { system_call(libc::SYS_setitimer, [word(libc::ITIMER_VIRTUAL), times.as_ptr().expose_provenance(), 0, 0, 0, 0]) };
}
