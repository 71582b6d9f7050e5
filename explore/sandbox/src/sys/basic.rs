//! Processes, signals, mounts and IPC objects.
//!
//! invariant: nothing here allocates or takes a lock, so all of it may run between `fork` and `exec` of a process with threads.

use std::ffi::CStr;
use std::io::{self, Write};
use std::mem::MaybeUninit;
use std::os::fd::{FromRawFd, OwnedFd, RawFd};
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::process::{Command, ExitStatus};

use rustix::process::{Pid, Resource, Rlimit, setrlimit};
use rustix::thread::UnshareFlags;

pub(super) fn checked(result: impl Into<i64>) -> io::Result<i32> {
    i32::try_from(result.into()).ok().filter(|&result| result >= 0).ok_or_else(io::Error::last_os_error)
}

pub(super) fn owned(result: i32) -> io::Result<OwnedFd> {
    // SAFETY: callers pass the result of a call that makes a new descriptor.
    checked(result).map(|descriptor| unsafe { OwnedFd::from_raw_fd(descriptor) })
}

/// A short text on the stack.
pub(crate) struct Text([u8; 256]);

impl Text {
    /// Callers pass only numbers and fixed words, which fit.
    pub(crate) fn new(parts: std::fmt::Arguments<'_>) -> Self {
        let mut bytes = [0; 256];
        let _ = (&mut bytes[..255]).write_fmt(parts);
        Self(bytes)
    }
}

impl std::ops::Deref for Text {
    type Target = CStr;

    fn deref(&self) -> &CStr {
        CStr::from_bytes_until_nul(&self.0).unwrap_or_default()
    }
}

/// Has the child of `command` call `enter` before it starts the program. `enter` must neither allocate nor take a lock.
pub(crate) fn before_exec(command: &mut Command, enter: impl FnMut() -> io::Result<()> + Send + Sync + 'static) {
    // SAFETY: the one caller passes `keeper::enter`, which keeps to that.
    unsafe { command.pre_exec(enter) };
}

/// Moves this process, which has one thread, into new namespaces.
pub(crate) fn unshare(namespaces: UnshareFlags) -> io::Result<()> {
    // SAFETY: only `CLONE_FILES` is unsafe, and only beside other threads.
    Ok(unsafe { rustix::thread::unshare_unsafe(namespaces) }?)
}

/// The child's ID in the parent, and `None` in the child.
pub(crate) fn fork() -> io::Result<Option<Pid>> {
    // SAFETY: this process has one thread, and both go on with their own copy of it.
    checked(unsafe { libc::fork() }).map(Pid::from_raw)
}

/// Ends the process without running anything of its parent's.
pub(crate) fn exit(code: i32) -> ! {
    // SAFETY: always sound.
    unsafe { libc::_exit(code) }
}

/// Ends the process as another one has ended.
pub(crate) fn end_as(status: ExitStatus) -> ! {
    if let Some(signal) = status.signal() {
        let _ = setrlimit(Resource::Core, Rlimit { current: Some(0), maximum: Some(0) });
        // SAFETY: restores the default action.
        unsafe { libc::signal(signal, libc::SIG_DFL) };
        block(!bit(signal));
        // SAFETY: ends the process.
        unsafe { libc::raise(signal) };
    }
    exit(status.code().unwrap_or(libc::EXIT_FAILURE))
}

fn bit(signal: i32) -> u64 {
    1 << (signal - 1)
}

/// Blocks exactly these signals. Returns those that were blocked.
pub(crate) fn block(signals: u64) -> u64 {
    let mut before = 0_u64;
    // SAFETY: the kernel reads one set of 8 bytes and writes the other.
    unsafe { libc::syscall(libc::SYS_rt_sigprocmask, libc::SIG_SETMASK, &raw const signals, &raw mut before, 8) };
    before
}

/// A descriptor that is readable when a child has ended. `SIGCHLD` must be blocked.
pub(crate) fn child_ends() -> io::Result<OwnedFd> {
    let signals = bit(libc::SIGCHLD);
    // SAFETY: the kernel reads a set of 8 bytes.
    owned(checked(unsafe { libc::syscall(libc::SYS_signalfd4, -1, &raw const signals, 8, libc::SFD_CLOEXEC) })?)
}

/// Closes all other descriptors. Their owners must never be used or dropped, so the caller ends by [`exit`].
pub(crate) fn close_all_but<const N: usize>(mut kept: [RawFd; N]) {
    kept.sort_unstable();
    let mut first = 0;
    for kept in kept.into_iter().chain([RawFd::MAX]) {
        if first < kept {
            // SAFETY: as the caller promises.
            unsafe { libc::syscall(libc::SYS_close_range, first, kept - 1, 0) };
        }
        first = kept.saturating_add(1);
    }
}

/// Gives the mounts at and below a path these `MOUNT_ATTR` flags, and keeps mounts from propagating in or out.
pub(crate) fn restrict_mounts(path: &CStr, attributes: u64) -> io::Result<()> {
    set_attributes(path, libc::AT_RECURSIVE, [attributes, 0, libc::MS_PRIVATE, 0])
}

/// Takes them from one mount again.
pub(crate) fn release_mount(path: &CStr, attributes: u64) -> io::Result<()> {
    set_attributes(path, 0, [0, attributes, 0, 0])
}

fn set_attributes(path: &CStr, flags: i32, attributes: [u64; 4]) -> io::Result<()> {
    // SAFETY: the kernel reads the path, and a `mount_attr`, which is four such words.
    checked(unsafe { libc::syscall(libc::SYS_mount_setattr, libc::AT_FDCWD, path.as_ptr(), flags, &raw const attributes, 32) }).map(drop)
}

/// Switches on the loopback interface of a new network namespace.
pub(crate) fn start_loopback() -> io::Result<()> {
    use std::os::fd::AsRawFd;
    // SAFETY: only makes a descriptor.
    let socket = owned(unsafe { libc::socket(libc::AF_INET, libc::SOCK_DGRAM | libc::SOCK_CLOEXEC, 0) })?;
    // An `ifreq`: the name, and from byte 16 on the flags, of which the lowest is `IFF_UP`.
    let mut request = [0_u8; size_of::<libc::ifreq>()];
    request[..2].copy_from_slice(b"lo");
    request[16] = 1;
    // SAFETY: the kernel reads one `ifreq`.
    checked(unsafe { libc::ioctl(socket.as_raw_fd(), libc::SIOCSIFFLAGS, request.as_ptr()) }).map(drop)
}

/// A kind of System V object.
#[derive(Clone, Copy)]
pub(crate) enum Ipc {
    Messages,
    Semaphores,
    Memory,
}

impl Ipc {
    pub(crate) const ALL: [Self; 3] = [Self::Messages, Self::Semaphores, Self::Memory];

    /// The IDs of the objects of this kind.
    pub(crate) fn ids(self) -> impl Iterator<Item = i32> {
        // `MSG_STAT_ANY` and its like give the ID at an index.
        let stat = match self {
            Self::Messages => 13,
            Self::Semaphores => 20,
            Self::Memory => 15,
        };
        (0..=self.control(0, libc::IPC_INFO).unwrap_or(-1)).filter_map(move |index| self.control(index, stat))
    }

    pub(crate) fn remove(self, id: i32) {
        self.control(id, libc::IPC_RMID);
    }

    fn control(self, id: i32, command: i32) -> Option<i32> {
        let mut room = MaybeUninit::<[u64; 32]>::uninit();
        let room = room.as_mut_ptr().expose_provenance();
        let (number, rest) = match self {
            Self::Messages => (libc::SYS_msgctl, [command.unsigned_abs() as usize, room]),
            Self::Semaphores => (libc::SYS_semctl, [0, command.unsigned_abs() as usize]),
            Self::Memory => (libc::SYS_shmctl, [command.unsigned_abs() as usize, room]),
        };
        // SAFETY: the commands above write at most one description, and each is smaller than the room.
        checked(unsafe { libc::syscall(number, id, rest[0], rest[1], room) }).ok()
    }
}
