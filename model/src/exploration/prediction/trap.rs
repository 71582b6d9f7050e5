//! An interleaving that a recording process is to bring about on real threads: the `trap` option of `abi::ENV_RECORD`.

use core::fmt;

use crate::base::ids::SiteKey;

/// Traps that one process can be given.
pub const MOST_TRAPS: usize = 8;

/// A thread is paused between two accesses until another thread has made a third, to the memory of the first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Trap {
    /// The access after which a thread is paused.
    pub first: SiteKey,
    /// The other thread's access.
    pub remote: SiteKey,
    /// The access before which it is paused.
    pub second: SiteKey,
}

impl fmt::Display for Trap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}-{}", self.first, self.remote, self.second)
    }
}

impl Trap {
    /// What `Display` wrote.
    #[must_use]
    pub fn parse(text: &[u8]) -> Option<Self> {
        let mut sites = core::str::from_utf8(text).ok()?.splitn(3, '-').map(|site| site.parse().ok());
        Some(Self { first: sites.next()??, remote: sites.next()??, second: sites.next()?? })
    }
}
