//! Which threads are blocked, by `/proc/self/task`. The kernel sees every wait, also those inside libraries.
//!
//! Threads are read one after the other, so all are read twice: if none ran in between, they were all asleep at one moment.

use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

use crate::sys;

/// The signals that only a running thread of the process raises. The last two are the C library's own.
const OWN_SIGNALS: [libc::c_int; 10] =
    [libc::SIGILL, libc::SIGTRAP, libc::SIGABRT, libc::SIGBUS, libc::SIGFPE, libc::SIGSEGV, libc::SIGPIPE, libc::SIGSYS, 32, 33];

/// How firmly a thread is blocked.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Blocked {
    /// It runs, sleeps for a time, or cannot be inspected.
    No,
    /// It waits, and a timeout, input or a signal may end that.
    Waiting,
    /// Only another thread of this process can wake it.
    Stuck,
}

/// The process, as the thread that has the monitors' mutex sees it.
pub(crate) struct Tasks {
    /// The address of that mutex. A thread that waits for it is about to run.
    pub(crate) mutex: u64,
    /// The threads that monitors hold.
    pub(crate) held: Vec<u64>,
}

fn all() -> Option<Vec<u64>> {
    sys::numbered_entries("/proc/self/task")
}

fn read(task: u64, file: &str) -> Option<String> {
    sys::read_file(&format!("/proc/self/task/{task}/{file}"))
}

pub(crate) fn named(name: &str) -> impl Iterator<Item = u64> {
    all().into_iter().flatten().filter(move |&task| read(task, "comm").is_some_and(|own| own.strip_suffix('\n') == Some(name)))
}

/// Whether a signal handler may end a wait at this futex. It may post a semaphore or notify an atomic, but not unlock or signal a condition.
fn is_for_handlers(word: u64, operation: u64, value: u64) -> bool {
    const CONTENDED_MUTEX: u64 = 2;
    if operation & u64::from(libc::FUTEX_CMD_MASK.cast_unsigned()) == u64::from(libc::FUTEX_WAIT.cast_unsigned()) {
        return value != CONTENDED_MUTEX;
    }
    // A semaphore of glibc counts its waiters in the upper half of its word. A condition has no signals pending there.
    value == 0 && word.is_multiple_of(8) && !sys::is_zero(word + 4)
}

impl Tasks {
    pub(crate) fn is_waiting(&self, task: u64) -> bool {
        self.sample(task, Blocked::Waiting).is_some()
    }

    /// Whether all threads were at least so firmly blocked at one moment.
    pub(crate) fn are_all(&self, least: Blocked) -> bool {
        let samples = || all()?.into_iter().map(|task| Some((task, self.sample(task, least)?))).collect::<Option<Vec<_>>>();
        samples().is_some_and(|first| samples() == Some(first))
    }

    /// How often a thread has gone to sleep, if it is at least so firmly blocked.
    fn sample(&self, task: u64, least: Blocked) -> Option<u64> {
        if self.held.contains(&task) {
            return Some(0);
        }
        let status = read(task, "status")?;
        let field = |name: &str| status.lines().find_map(|line| line.strip_prefix(name)).map(str::trim);
        let blocked = match field("State:")?.chars().next()? {
            'S' => self.in_call(&read(task, "syscall")?, u64::from_str_radix(field("SigCgt:")?, 16).ok()?)?,
            // The initial thread after `pthread_exit`.
            'Z' => Blocked::Stuck,
            _ => Blocked::No,
        };
        field("voluntary_ctxt_switches:")?.parse().ok().filter(|_| blocked >= least)
    }

    /// Judges a system call by its number and arguments. `caught` has a bit for each signal with a handler.
    fn in_call(&self, call: &str, caught: u64) -> Option<Blocked> {
        let mut words = call.split(' ');
        let number: libc::c_long = words.next()?.parse().ok()?;
        let mut argument = || u64::from_str_radix(words.next()?.strip_prefix("0x")?, 16).ok();
        let (word, operation, value, timeout) = (argument()?, argument()?, argument()?, argument()?);
        // `pthread_join` waits at a shared futex, which holds the id of the thread.
        let is_private = operation & u64::from(libc::FUTEX_PRIVATE_FLAG.cast_unsigned()) != 0;
        let has_handler = OWN_SIGNALS.iter().fold(caught, |left, signal| left & !(1 << (signal - 1))) != 0;
        let is_stuck =
            || if is_private { !(has_handler && is_for_handlers(word, operation, value)) } else { read(value, "comm").is_some() };
        Some(match number {
            libc::SYS_nanosleep | libc::SYS_clock_nanosleep => Blocked::No,
            libc::SYS_futex if word == self.mutex => Blocked::No,
            libc::SYS_futex if timeout == 0 && is_stuck() => Blocked::Stuck,
            _ => Blocked::Waiting,
        })
    }
}
