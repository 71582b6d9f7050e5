//! Two accesses that conflicted under a load, with their call stacks and mutexes. Stacks and holds have the outermost first.

use alloc::vec::Vec;

use crate::base::ids::SiteKey;
use crate::code::operation::Effect;

#[derive(Clone)]
pub struct Conflict {
    pub accesses: [Side; 2],
    /// Whether one mutex is held at both.
    pub is_locked: bool,
}

#[derive(Clone)]
pub struct Side {
    pub stack: Vec<SiteKey>,
    pub effect: Effect,
    pub held: Vec<Hold>,
}

#[derive(Clone)]
pub struct Hold {
    /// Equal for mutexes with one name.
    pub mutex: u64,
    pub is_shared: bool,
    /// The stack of the lock, and the unlocks in its function.
    pub stack: Vec<SiteKey>,
    pub releases: Vec<SiteKey>,
}

impl Conflict {
    pub fn is_race(&self) -> bool {
        !self.is_locked && !self.accesses.iter().all(|access| access.effect.is_atomic())
    }

    pub fn sites(&self) -> impl Iterator<Item = SiteKey> {
        self.accesses.iter().filter_map(|access| access.stack.last().copied())
    }
}
