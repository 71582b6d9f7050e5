//! Whether a system call would block. The state of pipes, sockets and the like is polled from the kernel, not modeled.
//!
//! Readiness that the program's own threads cause depends only on the schedule. External input can arrive at any time, so it counts only
//! when no thread is enabled. That keeps executions reproducible.

use alloc::vec::Vec;
use core::cell::RefCell;
use core::fmt;

use crate::sys::ipc::{self, Kind};
use crate::sys::poll;

/// What a system call waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Readiness {
    /// Nothing.
    Always,
    /// That a descriptor is ready for one of these events.
    Descriptor { descriptor: i32, events: i16 },
    /// That a stream socket has so many bytes, or will get no more.
    Bytes { descriptor: i32, count: usize },
    /// That a FIFO, which this descriptor reads, has had a writer.
    Writer { descriptor: i32 },
    /// That one of a list is, as `poll` takes it: its address and length.
    List { list: usize, count: usize },
    /// That one of three sets is, as `select` takes them: the highest descriptor plus one, and their addresses.
    Sets { below: usize, sets: [usize; 3] },
    /// That other threads have made more system calls than these: when the kernel does not say what it takes.
    Calls { known: u64 },
    /// That they have, since the kernel said that this descriptor is ready and yet refused a call on it: there is room, but not for so much.
    Refused { descriptor: i32, known: u64 },
    /// That they have, or that a queue or set of semaphores, which others outside may use, is not as it was.
    Queue { kind: Kind, id: usize, known: u64, mark: u64 },
    /// One of these, which is fed from outside.
    Outside(Fed),
}

/// What comes from outside.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fed {
    /// As `Readiness::Descriptor`.
    Descriptor { descriptor: i32, events: i16 },
    /// As `Readiness::List`.
    List { list: usize, count: usize },
    /// As `Readiness::Sets`.
    Sets { below: usize, sets: [usize; 3] },
    /// That a child process changes its state: by the kind of id and the id that `waitid` takes.
    Child { kind: u32, id: usize },
}

impl Readiness {
    /// Whether it is so now. What waits for other calls is for the model to say: `false`, but for what others outside do.
    pub(crate) fn holds(self) -> bool {
        match self {
            Self::Always => true,
            Self::Bytes { descriptor, count } => poll::has_bytes(descriptor, count),
            Self::Writer { descriptor } => poll::has_had_writer(descriptor),
            Self::Calls { .. } | Self::Refused { .. } => false,
            Self::Queue { kind, id, mark, .. } => ipc::mark(kind, id) != mark,
            Self::Descriptor { descriptor, events } | Self::Outside(Fed::Descriptor { descriptor, events }) => {
                poll::is_ready(descriptor, events)
            }
            Self::List { list, count } | Self::Outside(Fed::List { list, count }) => poll::any_ready(list, count),
            Self::Sets { below, sets } | Self::Outside(Fed::Sets { below, sets }) => poll::any_selected(below, sets),
            Self::Outside(Fed::Child { kind, id }) => poll::child_changed(kind, id),
        }
    }

    /// The same, as something that is fed from outside.
    pub(crate) fn outside(self) -> Self {
        match self {
            Self::Descriptor { descriptor, events } => Self::Outside(Fed::Descriptor { descriptor, events }),
            Self::List { list, count } => Self::Outside(Fed::List { list, count }),
            Self::Sets { below, sets } => Self::Outside(Fed::Sets { below, sets }),
            _ => self,
        }
    }
}

/// The kernel's answers since the last system call. Only such a call changes what threads of the program feed, so the kernel is not asked at
/// each step.
#[derive(Clone, Default)]
pub(crate) struct Polled(RefCell<Vec<(Readiness, bool)>>);

impl Polled {
    /// As [`Readiness::holds`].
    pub(crate) fn holds(&self, ready: Readiness) -> bool {
        if !matches!(ready, Readiness::Descriptor { .. } | Readiness::List { .. } | Readiness::Sets { .. }) {
            return ready.holds();
        }
        let mut answers = self.0.borrow_mut();
        answers.iter().find(|(asked, _)| *asked == ready).map(|(_, holds)| *holds).unwrap_or_else(|| {
            let holds = ready.holds();
            answers.push((ready, holds));
            holds
        })
    }

    /// A thread begins to wait. Its lists may lie where those of its last wait did.
    pub(crate) fn forget_lists(&self) {
        self.0.borrow_mut().retain(|(ready, _)| matches!(ready, Readiness::Descriptor { .. }));
    }

    /// The answers may have changed.
    pub(crate) fn forget(&self) {
        self.0.borrow_mut().clear();
    }
}

/// What a thread waits for, after "waits".
impl fmt::Display for Readiness {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Descriptor { descriptor, events } | Self::Outside(Fed::Descriptor { descriptor, events }) => {
                let what = if *events == libc::POLLOUT { "write to" } else { "read from" };
                write!(f, "to {what} descriptor {descriptor}")
            }
            Self::List { .. } | Self::Sets { .. } | Self::Outside(Fed::List { .. } | Fed::Sets { .. }) => {
                f.write_str("for any of several descriptors")
            }
            Self::Outside(Fed::Child { .. }) => f.write_str("for the end of a process"),
            Self::Refused { descriptor, .. } => write!(f, "for more room to write to descriptor {descriptor}"),
            Self::Bytes { descriptor, count } => write!(f, "for {count} bytes from descriptor {descriptor}"),
            Self::Writer { .. } => f.write_str("for a writer to open its FIFO"),
            Self::Calls { .. } => f.write_str("for the other end of a pipe, or a file lock"),
            Self::Queue { kind: Kind::Messages, id, .. } => write!(f, "for messages, or for room for them, in queue {id}"),
            Self::Queue { kind: Kind::Memory, id, .. } => write!(f, "for shared memory {id}"),
            Self::Queue { kind: Kind::Semaphores, id, .. } => write!(f, "for semaphores of set {id}"),
            Self::Always => f.write_str("for its turn"),
        }
    }
}
