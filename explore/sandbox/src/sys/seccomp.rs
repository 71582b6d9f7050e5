//! A seccomp filter that holds some system calls until another process has answered them.

use std::io;
use std::os::fd::{AsRawFd, OwnedFd};

use libc::{BPF_ABS, BPF_JEQ, BPF_JGE, BPF_JMP, BPF_LD, BPF_RET, BPF_W, sock_filter};
use rustix::process::getppid;

use super::basic::{checked, owned};

/// A call with this in the upper half of its sixth argument is not held. None of those that are held reads that half.
pub(crate) const PASS: u32 = 0x9e37_79b9;

/// The offsets in `seccomp_data`.
const NUMBER: u32 = 0;
const ARCHITECTURE: u32 = 4;
const ARGUMENTS: u32 = 16;
const X86_64: u32 = 0xc000_003e;
/// The calls of x32 have numbers from here on.
const X32: u32 = 0x4000_0000;

/// The instructions of a filter.
pub(crate) struct Filter(Vec<sock_filter>);

/// A system call that is held.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Call {
    id: u64,
    pub(crate) thread: u32,
    pub(crate) number: i64,
    pub(crate) arguments: [u64; 6],
}

/// What becomes of it.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Reply {
    /// The kernel makes it.
    Proceed,
    Return(i64),
    /// With this `errno`.
    Fail(i32),
}

impl Filter {
    /// The `absent` calls fail as on a kernel that lacks them. If there are any, so do all calls of 32-bit code.
    /// `sendto` is held only with an address.
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "operations and the numbers of calls are small")]
    pub(crate) fn new(held: &[i64], absent: &[i64]) -> Self {
        let step = |code: u32, k, jt, jf| sock_filter { code: code as u16, jt, jf, k };
        let load = |offset| step(BPF_LD | BPF_W | BPF_ABS, offset, 0, 0);
        let only_if = |value, steps| step(BPF_JMP | BPF_JEQ, value, 0, steps);
        let [allow, hold, lack] = [libc::SECCOMP_RET_ALLOW, libc::SECCOMP_RET_USER_NOTIF, libc::SECCOMP_RET_ERRNO | libc::ENOSYS as u32]
            .map(|action| step(BPF_RET, action, 0, 0));
        let foreign = if absent.is_empty() { allow } else { lack };
        let mut code = vec![load(ARCHITECTURE), step(BPF_JMP | BPF_JEQ, X86_64, 1, 0), foreign];
        code.extend([load(NUMBER), step(BPF_JMP | BPF_JGE, X32, 0, 1), foreign]);
        code.extend(absent.iter().flat_map(|&number| [only_if(number as u32, 1), lack]));
        code.extend([only_if(libc::SYS_sendto as u32, 4), load(ARGUMENTS + 5 * 8), only_if(0, 1), allow, load(NUMBER)]);
        for &number in held {
            code.extend([only_if(number as u32, 4), load(ARGUMENTS + 5 * 8 + 4), only_if(PASS, 1), allow, hold]);
        }
        code.push(allow);
        Self(code)
    }

    /// Binds this process and all that it starts. Sends its parent's ID and the descriptor with the held calls. Does not allocate.
    pub(crate) fn install(&self, socket: &OwnedFd) -> io::Result<()> {
        let program = libc::sock_fprog { len: u16::try_from(self.0.len()).unwrap_or(0), filter: self.0.as_ptr().cast_mut() };
        let flags = libc::SECCOMP_FILTER_FLAG_NEW_LISTENER | libc::SECCOMP_FILTER_FLAG_SPEC_ALLOW;
        // SAFETY: the kernel reads the instructions.
        let listener =
            owned(checked(unsafe { libc::syscall(libc::SYS_seccomp, libc::SECCOMP_SET_MODE_FILTER, flags, &raw const program) })?)?;
        let mut parent = rustix::process::Pid::as_raw(getppid());
        // A `cmsghdr` with one descriptor: its length in two halves, level, type and data.
        let mut control = Aligned([20, 0, libc::SOL_SOCKET, libc::SCM_RIGHTS, listener.as_raw_fd(), 0]);
        let mut data = libc::iovec { iov_base: (&raw mut parent).cast(), iov_len: size_of_val(&parent) };
        let message = libc::msghdr {
            msg_name: std::ptr::null_mut(),
            msg_namelen: 0,
            msg_iov: &raw mut data,
            msg_iovlen: 1,
            msg_control: control.0.as_mut_ptr().cast(),
            msg_controllen: size_of_val(&control),
            msg_flags: 0,
        };
        // SAFETY: the kernel reads the message, whose parts live until the end of this function.
        let sent =
            checked(unsafe { libc::syscall(libc::SYS_sendmsg, socket.as_raw_fd(), &raw const message, 0, 0, 0, u64::from(PASS) << 32) });
        // SAFETY: has no effect but to clear the register of the sixth argument, which would let the next call pass too.
        unsafe { libc::syscall(libc::SYS_getpid, 0, 0, 0, 0, 0, 0_u64) };
        sent.map(drop)
    }
}

#[repr(align(8))]
struct Aligned([i32; 6]);

impl Call {
    /// The next one. An error if its thread has got a signal meanwhile.
    pub(crate) fn receive(listener: &OwnedFd) -> io::Result<Self> {
        let data = libc::seccomp_data { nr: 0, arch: 0, instruction_pointer: 0, args: [0; 6] };
        let mut held = libc::seccomp_notif { id: 0, pid: 0, flags: 0, data };
        // SAFETY: the kernel fills the structure.
        checked(unsafe { libc::ioctl(listener.as_raw_fd(), libc::SECCOMP_IOCTL_NOTIF_RECV, &raw mut held) })?;
        Ok(Self { id: held.id, thread: held.pid, number: held.data.nr.into(), arguments: held.data.args })
    }

    /// An argument of the type `int`.
    #[expect(clippy::cast_possible_truncation, reason = "the upper half of its register means nothing")]
    pub(crate) fn int(&self, index: usize) -> i32 {
        self.arguments[index] as i32
    }

    /// Returns whether its thread still waited for that.
    pub(crate) fn reply(&self, listener: &OwnedFd, reply: Reply) -> bool {
        const CONTINUE: u32 = 1;
        let (val, error, flags) = match reply {
            Reply::Proceed => (0, 0, CONTINUE),
            Reply::Return(value) => (value, 0, 0),
            Reply::Fail(errno) => (0, -errno, 0),
        };
        let mut reply = libc::seccomp_notif_resp { id: self.id, val, error, flags };
        // SAFETY: the kernel reads the structure.
        unsafe { libc::ioctl(listener.as_raw_fd(), libc::SECCOMP_IOCTL_NOTIF_SEND, &raw mut reply) == 0 }
    }
}

/// Has a caller and the thread that answers it take turns on one processor, which is several times as fast. It needs Linux 6.6.
pub(crate) fn answer_in_turn(listener: &OwnedFd) {
    const SET_FLAGS: libc::Ioctl = 0x4008_2104;
    // SAFETY: takes only a number.
    unsafe { libc::ioctl(listener.as_raw_fd(), SET_FLAGS, 1_usize) };
}
