//! A remark on a wrong use of a mutex or a thread that the C library lets pass. The execution goes on.

use model::ids::{SiteKey, ThreadId};

use super::detail::Stack;

/// What is wrong.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    /// A thread unlocks a mutex that it does not hold.
    BadUnlock,
    /// It destroys one that is locked.
    DestroysLocked,
    /// It has created a thread that has ended, and is neither joined nor detached when the process ends.
    ThreadLeak,
}

pub(super) const KINDS: [Kind; 3] = [Kind::BadUnlock, Kind::DestroysLocked, Kind::ThreadLeak];

/// One such call. Only a run under `page::WARNS` reports it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Warning {
    /// What is wrong.
    pub kind: Kind,
    /// Who made the call.
    pub thread: ThreadId,
    /// Where.
    pub site: SiteKey,
    /// The number of the execution, from 1.
    pub execution: u64,
    /// Empty unless the run was asked for stacks.
    pub stack: Stack,
}
