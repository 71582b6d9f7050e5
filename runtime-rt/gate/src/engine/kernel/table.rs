//! The table of system calls. A call has one row, or several where an argument selects what it does; the first that fits counts.
//!
//! A call without a row is a step that never waits and cannot be undone. Not here: how the engine answers a call itself (`syscalls::answers`,
//! `syscalls::calls`), and calls that do not simply return (`traps::dispatch`).

use explorer::protocol::page::Note;
use libc::*;

use super::call::Call;
use super::row::Caveat::{
    Cuts, Gets, Lends, Lists, Maps, MapsAgain, Moves, Names, NeedsKeeper, Noted, Opens, Protects, Reaches, ReachesProcess, Reads, Rights,
    Sets, Writes,
};
use super::row::Effect::{
    Closes, ControlsIpc, Copies, MakesCounter, MakesIpc, MakesPair, MakesSet, OpensFile, Receives, Registers, Replaces, Sends,
    Synchronizes, Uses,
};
use super::row::Limit::{Milliseconds, Pointer};
use super::row::Output::{self, Array, Buffer, Nothing, Object};
use super::row::Pieces::{All, AllBuffers, Any};
use super::row::Undo::{ByClosing, IfOwn, IfOwnPeer, IfReading, Modeled, Traceless};
use super::row::{Among, Mask, Order, Row, STEP, Waits};
use crate::sys::call::word;
use crate::sys::ipc::Kind::{Memory, Messages, Semaphores};
use crate::sys::time::Fraction::{Micro, Nano};

const READS: &str = "the program reads input";
const WRITES: &str = "the program writes files";
const OPENS: &str = "the program opens files";
const MAPS: &str = "the program maps memory";
const STARTS: &str = "the program starts processes";
const SIGNALS: &str = "the program uses signals";
const SOCKETS: &str = "the program uses sockets or pipes";
const POLLS: &str = "the program waits for descriptors";
const PRIORITY: &str = "the program sets thread affinity or priority";

// What several rows begin with.
const UNSEEN: Row = STEP.order(Order::Unseen);
const PAGES: Row = STEP.order(Order::Pages);
const CANCELS: Row = Row { is_cancellable: true, ..STEP };
const RECEIVE: Row = CANCELS.effect(Receives);
const SEND: Row = CANCELS.effect(Sends);
const READ: Row = RECEIVE.caveat(Reads).reason(READS);
const WRITE: Row = SEND.caveat(Writes).reason(WRITES);
const OPEN: Row = CANCELS.effect(OpensFile).reason(OPENS);
const MAP: Row = STEP.caveat(Maps).reason(MAPS);
const STAT: Row = STEP.undo(Traceless(Object(2, size_of::<stat>()))).caveat(Names(1));
const POLL: Row = CANCELS.undo(ByClosing(Array(0, size_of::<pollfd>())));
const SELECT: Row = CANCELS.undo(ByClosing(Output::Sets));
const EPOLL: Row = CANCELS.undo(IfOwn(Array(1, size_of::<epoll_event>())));
const GET: Row = UNSEEN.ids(&[0]).caveat(Gets(Some(0)));
const SET: Row = UNSEEN.ids(&[0]).caveat(Sets(Some(0)));
const PRCTL: Row = STEP.reason("the program calls prctl");

/// Options of `prctl` for what the kernel keeps for each thread.
const PRCTL_GETS: [c_int; 5] = [PR_GET_TIMERSLACK, PR_GET_NO_NEW_PRIVS, PR_GET_KEEPCAPS, PR_GET_SECUREBITS, PR_GET_SECCOMP];
const PRCTL_SETS: [c_int; 5] = [PR_SET_TIMERSLACK, PR_SET_NO_NEW_PRIVS, PR_SET_KEEPCAPS, PR_SET_SECUREBITS, PR_SET_SECCOMP];
const IOPRIO_WHO_PROCESS: usize = 1;

/// A `match` whose rows are static.
macro_rules! rows {
    ($number:expr; $($calls:pat $(if $guard:expr)? => $row:expr,)*) => {
        match $number {
            $($calls $(if $guard)? => &const { $row },)*
        }
    };
}

impl Call {
    /// What it does.
    #[expect(non_upper_case_globals, reason = "the kernel's names")]
    pub(crate) fn row(&self) -> &'static Row {
        let [first, second, third, fourth, ..] = self.arguments;
        rows! {
            self.number;
            // Reading and writing.
            SYS_read => READ.waits(Waits::Input(Any, None)).undo(IfOwn(Buffer(1, 2))),
            SYS_readv => READ.waits(Waits::Input(Any, None)),
            SYS_pread64 => READ.undo(IfOwn(Buffer(1, 2))),
            SYS_preadv => STEP.effect(Receives).caveat(Reads),
            SYS_preadv2 => STEP.caveat(Moves(Some(0), None)),
            SYS_write => WRITE.waits(Waits::Room(All, None)).undo(IfOwn(Nothing)),
            SYS_writev => WRITE.waits(Waits::Room(AllBuffers, None)).undo(IfOwn(Nothing)),
            SYS_pwrite64 => WRITE,
            SYS_pwritev => STEP.effect(Sends).caveat(Writes),
            SYS_pwritev2 | SYS_ftruncate | SYS_fallocate => STEP.caveat(Moves(None, Some(0))),
            SYS_sendfile => STEP.waits(Waits::Room(All, None)).effect(Sends).caveat(Moves(Some(1), Some(0))),
            SYS_copy_file_range => STEP.caveat(Moves(Some(0), Some(2))),
            SYS_splice => STEP.waits(Waits::Splice(5)).caveat(Moves(Some(0), Some(2))),
            SYS_tee => STEP.waits(Waits::Splice(3)),
            SYS_vmsplice => STEP.waits(Waits::Splice(3)).caveat(Lends),
            SYS_lseek => STEP.undo(IfOwn(Nothing)),
            SYS_getdents64 => STEP.undo(IfOwn(Buffer(1, 2))).caveat(Lists),

            // Descriptors.
            SYS_open => OPEN.waits(Waits::OtherEnd(0)).caveat(Opens(Some(1))),
            SYS_openat => OPEN.waits(Waits::OtherEnd(1)).undo(IfReading).caveat(Opens(Some(2))),
            SYS_openat2 => STEP.caveat(Opens(None)),
            SYS_creat => OPEN,
            SYS_close => CANCELS.effect(Closes).undo(IfOwn(Nothing)).reason(OPENS),
            SYS_dup => STEP.effect(Copies(None)),
            SYS_dup2 | SYS_dup3 => STEP.effect(Replaces),
            SYS_pipe | SYS_pipe2 => STEP.effect(MakesPair(0)).undo(ByClosing(Object(0, 8))).reason(SOCKETS),
            SYS_eventfd | SYS_eventfd2 => STEP.effect(MakesCounter).undo(ByClosing(Nothing)).reason(POLLS),
            SYS_flock => STEP.waits(Waits::FileLock).effect(Synchronizes),
            SYS_fcntl if self.int(1) == F_OFD_SETLKW => STEP.waits(Waits::RecordLock).effect(Synchronizes),
            SYS_fcntl if self.int(1) == F_OFD_SETLK => STEP.effect(Synchronizes),
            SYS_fcntl if matches!(self.int(1), F_DUPFD | F_DUPFD_CLOEXEC) => STEP.effect(Copies(Some(2))).undo(IfOwn(Nothing)),
            SYS_fcntl if matches!(self.int(1), F_GETFD | F_SETFD | F_GETFL) => STEP.undo(IfOwn(Nothing)),
            SYS_fcntl if self.int(1) == F_SETFL && third & word(O_ASYNC) == 0 => STEP.undo(IfOwn(Nothing)),
            // Streams ask whether standard output is a terminal.
            SYS_ioctl if second as u64 == TCGETS && first <= 2 => UNSEEN.undo(Traceless(Object(2, 64))),
            SYS_ioctl if second as u64 == TIOCGWINSZ && first <= 2 => UNSEEN,
            SYS_ioctl if second as u64 == TCGETS => STEP.undo(Traceless(Object(2, 64))),
            SYS_ioctl if second as u64 == FIONBIO => STEP.undo(IfOwn(Nothing)),

            // Sockets.
            SYS_socket => STEP.reason(SOCKETS),
            SYS_socketpair => STEP.effect(MakesPair(3)).undo(ByClosing(Object(3, 8))).reason(SOCKETS),
            SYS_bind => STEP.effect(Uses).reason(SOCKETS),
            SYS_listen => STEP.effect(Uses),
            SYS_connect => SEND.waits(Waits::Connection).reason(SOCKETS),
            SYS_accept | SYS_accept4 => RECEIVE.waits(Waits::Input(Any, None)),
            SYS_shutdown => STEP.effect(Sends),
            SYS_recvfrom => RECEIVE.waits(Waits::Input(All, Some(3))).undo(IfOwnPeer(Buffer(1, 2))),
            SYS_recvmsg => RECEIVE.waits(Waits::Input(AllBuffers, Some(2))),
            SYS_recvmmsg => STEP.waits(Waits::Input(Any, Some(3))).effect(Receives),
            SYS_sendto => SEND.waits(Waits::Room(All, Some(3))).undo(IfOwnPeer(Nothing)),
            SYS_sendmsg => SEND.waits(Waits::Room(AllBuffers, Some(2))),
            SYS_sendmmsg => STEP.waits(Waits::Room(All, Some(3))).effect(Sends),

            // Waits for several descriptors.
            SYS_poll => POLL.waits(Waits::Any(Among::List, Milliseconds(2), Mask::Same)).reason(POLLS),
            SYS_ppoll => POLL.waits(Waits::Any(Among::List, Pointer(2, Nano), Mask::At(3))),
            SYS_select => SELECT.waits(Waits::Any(Among::Sets, Pointer(4, Micro), Mask::Same)),
            SYS_pselect6 => SELECT.waits(Waits::Any(Among::Sets, Pointer(4, Nano), Mask::Behind(5))),
            SYS_epoll_create | SYS_epoll_create1 => STEP.effect(MakesSet).undo(ByClosing(Nothing)).reason(POLLS),
            SYS_epoll_ctl => STEP.effect(Registers).undo(IfOwn(Nothing)),
            SYS_epoll_wait => EPOLL.waits(Waits::Any(Among::Epoll, Milliseconds(3), Mask::Same)),
            SYS_epoll_pwait => EPOLL.waits(Waits::Any(Among::Epoll, Milliseconds(3), Mask::At(4))),
            SYS_epoll_pwait2 => STEP.waits(Waits::Any(Among::Epoll, Pointer(3, Nano), Mask::At(4))),

            // Paths. Streams ask for the size of their buffers, once each; a program's own question has another flag (`interpose::files`).
            SYS_fstat => UNSEEN.undo(Traceless(Object(1, size_of::<stat>()))),
            SYS_newfstatat if fourth == word(AT_EMPTY_PATH) => STAT.order(Order::Unseen),
            SYS_newfstatat => STAT,
            SYS_stat | SYS_lstat => STEP.caveat(Names(0)),
            SYS_statx => STEP.caveat(Names(1)),
            SYS_access => STEP.undo(Traceless(Nothing)).caveat(Names(0)),
            SYS_faccessat | SYS_faccessat2 => STEP.undo(Traceless(Nothing)).caveat(Names(1)),
            SYS_getcwd => STEP.undo(Traceless(Buffer(0, 1))),
            SYS_truncate => STEP.caveat(Cuts),
            SYS_chmod | SYS_fchmod | SYS_fchmodat | SYS_fchmodat2 => STEP.caveat(NeedsKeeper),
            SYS_chown | SYS_fchown | SYS_lchown | SYS_fchownat => STEP.caveat(NeedsKeeper),

            // Queues, semaphores and shared memory.
            SYS_msgget => STEP.effect(MakesIpc(Messages)).caveat(NeedsKeeper),
            SYS_semget => STEP.effect(MakesIpc(Semaphores)).caveat(NeedsKeeper),
            SYS_shmget => STEP.effect(MakesIpc(Memory)).caveat(NeedsKeeper),
            SYS_msgctl => STEP.effect(ControlsIpc(Messages, 1)),
            SYS_semctl => STEP.effect(ControlsIpc(Semaphores, 2)),
            SYS_shmctl => STEP.effect(ControlsIpc(Memory, 1)),
            SYS_msgsnd => CANCELS.waits(Waits::Queue(3, EAGAIN)).effect(Synchronizes),
            SYS_msgrcv => CANCELS.waits(Waits::Queue(4, ENOMSG)).effect(Synchronizes),
            SYS_semop => STEP.waits(Waits::Semaphores(None)).effect(Synchronizes),
            SYS_semtimedop => STEP.waits(Waits::Semaphores(Some(3))).effect(Synchronizes),
            SYS_shmat => STEP.caveat(MapsAgain),
            SYS_mq_open => STEP.caveat(NeedsKeeper),
            SYS_mq_timedsend => SEND.waits(Waits::Message(POLLOUT)),
            SYS_mq_timedreceive => RECEIVE.waits(Waits::Message(POLLIN)),

            // Memory. A mapping shows only if it replaces memory, is asked for where others may have mapped something, or is of a file.
            SYS_mmap if first == 0 && fourth & word(MAP_ANONYMOUS) != 0 => MAP.order(Order::Unseen),
            SYS_mmap if fourth & word(MAP_FIXED) != 0 => MAP.order(Order::Pages),
            SYS_mmap => MAP,
            SYS_mremap if second == 0 => PAGES.caveat(MapsAgain).reason(MAPS),
            SYS_mremap | SYS_munmap | SYS_madvise => PAGES.reason(MAPS),
            SYS_mprotect => PAGES.caveat(Protects).reason(MAPS),
            SYS_pkey_mprotect => PAGES.caveat(Protects),
            SYS_remap_file_pages => PAGES.caveat(MapsAgain),
            SYS_brk => STEP.reason(MAPS),
            SYS_process_vm_readv | SYS_process_vm_writev => STEP.ids(&[0]).caveat(ReachesProcess),
            SYS_process_madvise | SYS_mincore => STEP.caveat(Reaches),
            SYS_msync | SYS_mlock | SYS_mlock2 => UNSEEN.caveat(Reaches),
            SYS_munlock | SYS_mlockall | SYS_munlockall => UNSEEN,
            SYS_membarrier => UNSEEN.undo(Traceless(Nothing)),

            // Processes.
            SYS_clone | SYS_clone3 | SYS_fork | SYS_vfork => UNSEEN.reason(STARTS),
            SYS_execve => STEP.reason(STARTS),
            SYS_wait4 => CANCELS.waits(Waits::Child).reason(STARTS),
            SYS_waitid => CANCELS.waits(Waits::ChildById),
            SYS_pidfd_open => STEP.ids(&[0]),
            SYS_setpgid => STEP.ids(&[0, 1]),
            SYS_getpgid | SYS_getsid => STEP.undo(Traceless(Nothing)).ids(&[0]),
            SYS_getpgrp | SYS_getuid | SYS_geteuid | SYS_getgid | SYS_getegid => STEP.undo(Traceless(Nothing)),
            // In the sandbox only a forked execution has another parent than process 1, which programs take for the death of theirs.
            SYS_getppid => UNSEEN.reason("the program asks for its parent process"),
            SYS_getrlimit => STEP.undo(Traceless(Object(1, size_of::<rlimit>()))),
            SYS_prlimit64 if third == 0 => STEP.undo(Traceless(Object(3, size_of::<rlimit>()))).ids(&[0]),
            SYS_prlimit64 => STEP.ids(&[0]),
            SYS_uname => UNSEEN.undo(Traceless(Object(0, size_of::<utsname>()))),
            SYS_sysinfo => UNSEEN.undo(Traceless(Object(0, size_of::<sysinfo>()))),
            SYS_getpid | SYS_gettid | SYS_getrandom | SYS_getcpu | SYS_sync | SYS_restart_syscall => UNSEEN,

            // What the kernel keeps for each thread.
            SYS_sched_getaffinity => GET.undo(Traceless(Buffer(2, 1))),
            SYS_sched_getscheduler => GET.undo(Traceless(Nothing)),
            SYS_sched_getparam => GET.undo(Traceless(Object(1, size_of::<sched_param>()))),
            SYS_sched_getattr => GET,
            SYS_sched_setaffinity | SYS_sched_setscheduler | SYS_sched_setparam => SET.reason(PRIORITY),
            SYS_sched_setattr => SET,
            SYS_sched_get_priority_max | SYS_sched_get_priority_min => UNSEEN.undo(Traceless(Nothing)),
            SYS_getpriority if first == PRIO_PROCESS as usize => UNSEEN.undo(Traceless(Nothing)).ids(&[1]).caveat(Gets(Some(1))),
            SYS_getpriority => UNSEEN.undo(Traceless(Nothing)).ids(&[1]),
            SYS_setpriority if first == PRIO_PROCESS as usize => UNSEEN.ids(&[1]).caveat(Sets(Some(1))).reason(PRIORITY),
            SYS_setpriority => UNSEEN.ids(&[1]).reason(PRIORITY),
            SYS_ioprio_get if first == IOPRIO_WHO_PROCESS => STEP.caveat(Gets(Some(1))),
            SYS_ioprio_set if first == IOPRIO_WHO_PROCESS => STEP.caveat(Sets(Some(1))),
            SYS_personality if first == word(-1) => STEP.caveat(Gets(None)),
            SYS_personality => STEP.caveat(Sets(None)),
            SYS_prctl if PRCTL_GETS.map(word).contains(&first) => PRCTL.caveat(Gets(None)),
            SYS_prctl if PRCTL_SETS.map(word).contains(&first) => PRCTL.caveat(Sets(None)),
            // It names memory without files, which shows nowhere but in `/proc`.
            SYS_prctl if first == word(PR_SET_VMA) => PRCTL.order(Order::Unseen),
            SYS_prctl => PRCTL,
            SYS_unshare | SYS_setns | SYS_capset | SYS_setfsuid | SYS_setfsgid => STEP.caveat(Rights),
            SYS_arch_prctl | SYS_set_tid_address | SYS_set_robust_list | SYS_get_robust_list | SYS_rseq => UNSEEN,

            // Signals.
            SYS_rt_sigaction => UNSEEN.reason(SIGNALS),
            SYS_kill | SYS_tkill => UNSEEN.ids(&[0]).reason(SIGNALS),
            SYS_tgkill => UNSEEN.ids(&[0, 1]).reason(SIGNALS),
            SYS_rt_sigqueueinfo => UNSEEN.ids(&[0]),
            SYS_rt_tgsigqueueinfo => UNSEEN.ids(&[0, 1]),
            SYS_rt_sigprocmask | SYS_rt_sigreturn | SYS_rt_sigtimedwait | SYS_rt_sigsuspend | SYS_sigaltstack | SYS_pause => UNSEEN,
            SYS_signalfd | SYS_signalfd4 => STEP.caveat(Noted(Note::SignalDescriptors)),

            // Time.
            SYS_time | SYS_gettimeofday | SYS_clock_gettime | SYS_clock_getres | SYS_getrusage | SYS_times => UNSEEN,
            SYS_alarm | SYS_getitimer | SYS_setitimer | SYS_sched_rr_get_interval => UNSEEN,

            // Other waits. The numbers are `futex_wake`, `futex_wait` and `futex_requeue`.
            SYS_futex | SYS_sched_yield | SYS_nanosleep | SYS_clock_nanosleep | SYS_exit | SYS_rt_sigpending => STEP.undo(Modeled),
            SYS_futex_waitv | 454..=456 => STEP.caveat(Noted(Note::OtherFutexes)),
            SYS_io_uring_setup | SYS_io_setup | SYS_userfaultfd => STEP.caveat(Noted(Note::Helpers)),
            _ => STEP,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_call_that_may_wait_is_a_step_and_one_without_a_trace_cannot_wait() {
        for number in 0..512 {
            for argument in [0, 1, word(F_OFD_SETLKW), usize::MAX] {
                let row = Call { number, arguments: [argument; 6] }.row();
                let may_wait = !matches!(row.waits, Waits::Never);
                assert!(row.order == Order::Step || !(may_wait || row.is_cancellable), "{number}");
                assert!(!may_wait || !matches!(row.undo, Traceless(_)), "{number}");
            }
        }
    }
}
