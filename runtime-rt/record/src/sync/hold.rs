//! The locks that one thread holds, by *instance*: one acquisition of one lock (Weeratunge et al., Fig. 4).
//!
//! Each acquisition has a serial number. One that is still held and is older than an earlier access was held at that access too, so
//! accesses need not store their locks. A lock taken for reading does not protect a write, so it counts for reads only.

use model::recording::SET_LOCKS;

use crate::memory::frame::Serial;
use crate::memory::held::{instance_of, readers_of};
use crate::memory::shadow::Address;
use crate::output::table::LockIndex;
use crate::sync::order::Instance;

/// How a lock is held.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Holding {
    /// By one thread.
    Exclusive,
    /// By readers.
    Shared,
}

/// What kind of access protection is asked for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Protects {
    Reads,
    Writes,
}

#[derive(Clone, Copy, Debug)]
struct Hold {
    lock: Address,
    instance: Instance,
    name: LockIndex,
    since: Serial,
    holding: Holding,
    depth: u32,
}

impl Hold {
    fn side(&self) -> Address {
        if self.holding == Holding::Shared { readers_of(self.lock) } else { self.lock }
    }
}

/// Locks that one thread may hold at once and have recorded.
const HOLDS: usize = 32;

/// The locks held, in order of acquisition.
#[derive(Debug)]
pub(crate) struct Holds {
    count: usize,
    holds: [Hold; HOLDS],
}

/// Names of locks, ascending, without repeats.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Names {
    count: usize,
    names: [LockIndex; SET_LOCKS],
}

impl Names {
    pub(crate) const NONE: Self = Self { count: 0, names: [LockIndex(0); SET_LOCKS] };

    pub(crate) fn as_slice(&self) -> &[LockIndex] {
        &self.names[..self.count]
    }

    /// Adds one; those beyond the room are left out, which makes the set weaker, never stronger.
    pub(crate) fn add(&mut self, name: LockIndex) {
        let place = self.as_slice().partition_point(|&known| known < name);
        if self.as_slice().get(place) != Some(&name) && self.count < SET_LOCKS {
            self.names.copy_within(place..self.count, place + 1);
            self.names[place] = name;
            self.count += 1;
        }
    }
}

impl Holds {
    /// Whether some lock has been held since then.
    pub(crate) fn any_since(&self, then: Serial) -> bool {
        self.holds[..self.count].iter().any(|hold| hold.since <= then)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.count == 0
    }

    pub(crate) fn count(&self) -> usize {
        self.count
    }

    /// Every lock, with its instance; for one that is held for reading, the side of its readers.
    pub(crate) fn locks(&self) -> impl Iterator<Item = Address> + Clone {
        self.holds[..self.count].iter().map(|hold| instance_of(hold.side(), hold.instance.0))
    }

    /// The side on which a lock is held: the lock itself, unless it is held for reading.
    pub(crate) fn side_of(&self, lock: Address) -> Address {
        self.holds[..self.count].iter().rfind(|hold| hold.lock == lock).map_or(lock, Hold::side)
    }

    /// Takes a lock (once more). `false` when there is no room to remember it.
    pub(crate) fn acquire(&mut self, (lock, instance): (Address, Instance), holding: Holding, name: LockIndex, now: Serial) -> bool {
        if let Some(hold) = self.holds[..self.count].iter_mut().find(|hold| hold.lock == lock) {
            hold.depth += 1;
            return true;
        }
        let Some(place) = self.holds.get_mut(self.count) else { return false };
        *place = Hold { lock, instance, name, since: now, holding, depth: 1 };
        self.count += 1;
        true
    }

    /// Gives it up (once).
    pub(crate) fn release(&mut self, lock: Address) {
        if let Some(place) = self.holds[..self.count].iter().rposition(|hold| hold.lock == lock) {
            self.holds[place].depth -= 1;
            if self.holds[place].depth == 0 {
                self.holds.copy_within(place + 1..self.count, place);
                self.count -= 1;
            }
        }
    }

    /// Gives it up and takes it again, as a condition wait does: a new instance.
    pub(crate) fn renew(&mut self, lock: Address, now: Serial) {
        if let Some(hold) = self.holds[..self.count].iter_mut().find(|hold| hold.lock == lock) {
            hold.since = now;
        }
    }

    /// The names of what has been held since `then` and protects such accesses.
    pub(crate) fn names_since(&self, then: Serial, protects: Protects) -> Names {
        let mut names = Names::NONE;
        let protecting = |hold: &&Hold| hold.since <= then && (protects == Protects::Reads || hold.holding == Holding::Exclusive);
        self.holds[..self.count].iter().filter(protecting).for_each(|hold| names.add(hold.name));
        names
    }
}
