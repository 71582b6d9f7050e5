//! A remark on a wrong use of a mutex or a thread that the C library lets pass. The execution goes on.

use core::fmt;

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

const KINDS: [Kind; 3] = [Kind::BadUnlock, Kind::DestroysLocked, Kind::ThreadLeak];

/// A line of `Found::remarks` under `page::WARNS`.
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

const WARNING: &str = "warning ";

impl Warning {
    /// `None` for any other line.
    #[must_use]
    pub fn read(line: &str) -> Option<Self> {
        let mut words = line.strip_prefix(WARNING)?.splitn(5, ' ');
        Some(Self {
            kind: *KINDS.get(words.next()?.parse::<usize>().ok()?)?,
            thread: ThreadId(words.next()?.parse().ok()?),
            site: words.next()?.parse().ok()?,
            execution: words.next()?.parse().ok()?,
            stack: Stack::read(words.next()?)?,
        })
    }
}

impl fmt::Display for Warning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { kind, thread, site, execution, stack } = self;
        write!(f, "{WARNING}{} {} {site} {execution} {stack}", *kind as u8, thread.0)
    }
}
