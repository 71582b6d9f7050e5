//! Defines injected orders, which make an operation B wait for an operation A of other threads. After Jin, Zhang, Deng, Liblit and Lu,
//! "Automated Concurrency-Bug Fixing" (CFix). The lock runtime and the gate share this definition.
//!
//! Each order is one counter that starts at zero. If B waits for the first A, the roles are `Happened` and `AwaitFirst`. If B waits for
//! every A, they are `Expect`, `Finished` and `AwaitAll`.

/// What a place in the code does for an order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "kebab-case"))]
pub enum Role {
    /// A has happened.
    Happened,
    /// One more thread may execute A.
    Expect,
    /// Such a thread can no longer reach A.
    Finished,
    /// Waits until A has happened.
    AwaitFirst,
    /// Waits until no thread can reach A.
    AwaitAll,
}

impl Role {
    /// The role that a hook is given as a number.
    #[must_use]
    pub fn from_abi(number: u32) -> Option<Self> {
        [Self::Happened, Self::Expect, Self::Finished, Self::AwaitFirst, Self::AwaitAll].get(number as usize).copied()
    }

    /// Whether it is a wait.
    #[must_use]
    pub fn is_wait(self) -> bool {
        self >= Self::AwaitFirst
    }

    /// The counter afterwards.
    #[must_use]
    pub fn next(self, counter: u32) -> u32 {
        match self {
            Self::Happened => 1,
            Self::Expect => counter.saturating_add(1),
            Self::Finished => counter.saturating_sub(1),
            Self::AwaitFirst | Self::AwaitAll => counter,
        }
    }

    /// Whether a thread has to wait at this value.
    #[must_use]
    pub fn blocks(self, counter: u32) -> bool {
        matches!((self, counter), (Self::AwaitFirst, 0) | (Self::AwaitAll, 1..))
    }

    /// Whether it lets waiters go if it finds this value.
    #[must_use]
    pub fn wakes(self, counter: u32) -> bool {
        matches!((self, counter), (Self::Happened, 0) | (Self::Finished, 1))
    }
}
