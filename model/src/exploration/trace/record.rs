//! What a trace consists of.

use crate::base::ids::{SiteKey, ThreadId};
use crate::exploration::event::{KindCode, Range};
use crate::exploration::overlap::Mark;

/// An access or a synchronization.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Operation {
    /// The thread that performs it.
    pub thread: ThreadId,
    /// What it does.
    pub kind: KindCode,
    /// Whether it is part of a wait that can end by itself.
    pub timed: bool,
    /// Its position in its thread.
    pub position: u32,
    /// Its site; inside the C++ library, the user's call.
    pub site: Option<SiteKey>,
    /// A hash of its site and call stack.
    pub context: u32,
    /// Its memory or object.
    pub range: Option<Range>,
    /// Of an access, the first eight bytes before it; otherwise the C library's result.
    pub value: u64,
    /// Of a write, the first eight bytes after it; of a creation or join, the child; of a wait, the address of its mutex.
    pub operand: u64,
}

/// One entry of a trace.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Record {
    /// An operation was performed.
    Done(Operation),
    /// A thread was about to perform one when the execution ended.
    Pending(Operation),
    /// A thread entered a function from this call. Activations without operations are left out.
    Enter(ThreadId, SiteKey),
    /// A thread returned until this many activations were left.
    Return(ThreadId, u32),
    /// The last operation woke this thread.
    Woke(ThreadId),
    /// The last operation took this option of so many.
    Picked(u32, u32),
    /// The last operation freed its memory.
    Freed,
    /// After its last operation, a thread released the injected lock at this address.
    Released(ThreadId, u64),
    /// A thread makes the call at this site. Only in a full trace.
    Call(ThreadId, SiteKey),
    /// The last operation began this step of the schedule, counted from 1. Only in a full trace.
    Step(u32),
    /// Only in the traces of overlapped calls, which are not stored.
    Mark(ThreadId, Mark),
}

/// What a thread does in a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// The thread makes a call. Returns are not recorded.
    Call,
    /// It performs an event.
    Done(KindCode),
    /// It was about to perform an event when the execution ended.
    Pending(KindCode),
}

impl Operation {
    /// An operation without values, position or context.
    #[must_use]
    pub fn new(thread: ThreadId, kind: KindCode, site: Option<SiteKey>, range: Option<Range>) -> Self {
        Self { thread, kind, timed: false, position: 0, site, context: 0, range, value: 0, operand: 0 }
    }
}

impl Record {
    /// The thread and the site of an operation or a call. Other records only add to those.
    #[must_use]
    pub fn origin(&self) -> Option<(ThreadId, Option<SiteKey>)> {
        match *self {
            Self::Done(operation) | Self::Pending(operation) => Some((operation.thread, operation.site)),
            Self::Call(thread, site) => Some((thread, Some(site))),
            _ => None,
        }
    }
}
