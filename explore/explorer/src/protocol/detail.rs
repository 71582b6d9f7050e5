//! What the messages of a result carry. `message` has their sentences and their stored form.

use alloc::vec::Vec;
use core::fmt;

use model::ids::{SiteKey, ThreadId};

/// One access of a data race. A race has two, the earlier one first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Racing {
    pub thread: ThreadId,
    /// `reads`, `writes`, `atomically reads` or `atomically writes`.
    pub operation: &'static str,
    pub site: SiteKey,
}

impl Racing {
    /// The operation of a plain write.
    pub const WRITES: &'static str = "writes";

    pub(super) fn operation(words: &str) -> Option<&'static str> {
        ["reads", Self::WRITES, "atomically reads", "atomically writes"].into_iter().find(|known| *known == words)
    }
}

/// Where the frames of an access or a call stand, innermost first.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Stack(pub Vec<SiteKey>);

/// Who has ended the life of the memory or the object that is used.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Disposal {
    /// The thread that did.
    pub by: ThreadId,
    /// Whether it freed memory. Otherwise it destroyed a synchronization object.
    pub frees: bool,
    /// Where, if that is known.
    pub site: Option<SiteKey>,
}

/// A future that a `select!` or a `timeout` has polled, and given up before it was ready.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Dropped {
    /// The number of the last step before that.
    pub step: u64,
    pub task: u32,
    pub is_timeout: bool,
    /// The call that polls the future.
    pub poll: SiteKey,
    /// Where the workspace awaits that `select!` or `timeout`.
    pub by: Option<SiteKey>,
    /// The innermost `.await` of the workspace within the future.
    pub suspended: Option<SiteKey>,
}

/// A step that is a choice of an async runtime.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TaskStep {
    /// Its number, from 1.
    pub step: u64,
    /// The number of the task.
    pub task: u32,
    /// What came of it.
    pub act: TaskAct,
}

/// What a task does at such a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TaskAct {
    /// A poll of it begins.
    Runs {
        /// The address of the poll's `Context`. The thread's stack below it is the poll's own.
        context: u64,
    },
    /// It goes on at a resource.
    Proceeds,
    /// It yields there.
    Yields,
    /// It yields there, and its thread stalls, so that timers fire.
    Stalls,
    /// It is at a `select!`.
    Selects {
        /// The one that it tries first, from 0.
        branch: u64,
    },
}

/// The end of a sleep or a timeout, on a machine where steps take no time and timers end on time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Timer {
    /// The number of its step, from 1.
    pub step: u64,
    /// The number of the step in which it was set.
    pub since: u64,
    /// For how many nanoseconds it was set.
    pub span: u64,
    /// For how many nanoseconds another thread must be stalled, so that it ends at this step.
    pub stall: u64,
}

/// The message of a failure of the kind `ExitStatus`: the status that the program ended with.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Exited(pub i32);

impl fmt::Display for Exited {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the program ended with exit status {}", self.0)
    }
}
