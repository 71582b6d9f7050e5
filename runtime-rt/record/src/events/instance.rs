//! The access history of each instance of a correlated set, which shows whether two threads interleaved unserializably.
//!
//! A set has one instance per object, or a single one. An instance keeps each thread's last read and last write of each variable, in order.
//! Two consecutive accesses of a thread to different variables form a pair. So do two to the same variable, if their common activation
//! accessed another one before: the update `x = 1; y = y + 1` is not complete at the read of `y`.
//!
//! Fig. 5 of Weeratunge et al. would take any remote write between them as proof that they need not be atomic. That is too eager for two
//! variables: a writer of both that closely follows a reader of both interleaves with it, yet the result is serializable. So a pair is
//! weakened only by two nearby accesses of another thread, one that conflicts with and *follows* its first access, and one that conflicts
//! with and *precedes* its second. No serial order explains that. For a pair on one variable, following an earlier access of the activation
//! also counts, if one of the remote accesses lies within the pair: a reader sees the new `x`, and then the old `y`.
//!
//! Memory is bounded: instances are bucketed by page, and a new one evicts the oldest with its whole history, so no pair spans the gap. A
//! bucket stays locked from the bookkeeping until the access has happened.

use core::sync::atomic::{AtomicU32, AtomicU64, AtomicUsize, Ordering};

use model::pair::{Atomicity, Rw};

use crate::events::joint::is_near;
use crate::memory::cell::{Access, ThreadNumber};
use crate::memory::change::Effect;
use crate::memory::frame::Serial;
use crate::memory::shadow::{Address, PAGE};
use crate::output::table::{SiteIndex, mix};
use crate::sys::{self, Spin, Zeroed};

/// An instance: the set, and the object's address, or none if there is only one instance.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct InstanceKey {
    pub(crate) set: u16,
    pub(crate) object: Option<Address>,
}

impl InstanceKey {
    fn words(self) -> (u32, usize) {
        (u32::from(self.set) + 1, self.object.map_or(0, |object| object.0))
    }
}

/// Which bucket is held.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct BucketNumber(u16);

/// An access to one variable of a set.
#[derive(Clone, Copy, Debug)]
pub(crate) struct MemberAccess {
    pub(crate) thread: ThreadNumber,
    pub(crate) member: Option<u8>,
    pub(crate) address: Address,
    pub(crate) rw: Rw,
    pub(crate) access: Access,
}

/// A pair that an access completes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Completed {
    pub(crate) first: Access,
    pub(crate) atomicity: Atomicity,
    /// Whether another thread has accessed the instance.
    pub(crate) shared: bool,
}

const BUCKETS: usize = 1 << 11;
const WAYS: usize = 8;
const SLOTS: usize = 16;

/// The last read or the last write of one variable by one thread. A zeroed one is free.
#[derive(Debug)]
struct Slot {
    /// When, among all accesses to the instance; 0: free.
    order: AtomicU64,
    serial: AtomicU64,
    site: AtomicU32,
    /// `thread << 16 | member << 8 | kind`; member 0: depends on the address, else 1 + member.
    who: AtomicU32,
    address: AtomicUsize,
}

#[derive(Clone, Copy)]
struct Known {
    order: u64,
    access: Access,
    thread: ThreadNumber,
    variable: Variable,
    kind: Kind,
}

/// What an access did.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Read,
    /// It changed the memory.
    Write,
    /// It stored what stood there (`change`).
    Silent,
}

impl Kind {
    fn of(bits: u32) -> Self {
        match bits & 3 {
            0 => Self::Read,
            1 => Self::Write,
            _ => Self::Silent,
        }
    }

    /// Whether the order of the two matters, if this one came first. A silent store could as well have come before the write whose
    /// value it repeats.
    fn conflicts(self, later: Self) -> bool {
        matches!((self, later), (Self::Write, Self::Read | Self::Write) | (Self::Read | Self::Silent, Self::Write))
    }
}

/// All that one access did, in order.
fn kinds(rw: Rw, effect: Effect) -> impl Iterator<Item = Kind> + Clone {
    let kinds = match (rw, effect) {
        (Rw::Read, _) | (Rw::Update, Effect::Silent) => [Some(Kind::Read), None],
        (Rw::Write, Effect::Silent) => [Some(Kind::Silent), None],
        (Rw::Write, Effect::Changed) => [Some(Kind::Write), None],
        (Rw::Update, Effect::Changed) => [Some(Kind::Read), Some(Kind::Write)],
    };
    kinds.into_iter().flatten()
}

/// A variable of the set: by its number where the site says it, otherwise by its address.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Variable {
    member: Option<u8>,
    address: Address,
}

impl Variable {
    fn is(self, other: Self) -> bool {
        match (self.member, other.member) {
            (Some(member), Some(its)) => member == its,
            _ => self.address == other.address,
        }
    }
}

impl Slot {
    fn load(&self) -> Option<Known> {
        let order = self.order.load(Ordering::Relaxed);
        let who = self.who.load(Ordering::Relaxed);
        let access = Access { site: SiteIndex(self.site.load(Ordering::Relaxed)), at: Serial::new(self.serial.load(Ordering::Relaxed)) };
        #[expect(clippy::cast_possible_truncation, reason = "parts of a word are meant")]
        let (thread, member) = (ThreadNumber((who >> 16) as u16), (who >> 8) as u8);
        let variable = Variable { member: member.checked_sub(1), address: Address(self.address.load(Ordering::Relaxed)) };
        (order != 0).then_some(Known { order, access, thread, variable, kind: Kind::of(who) })
    }

    fn store(&self, known: Known) {
        let member = known.variable.member.map_or(0, |member| 1 + u32::from(member));
        let who = u32::from(known.thread.0) << 16 | member << 8 | known.kind as u32;
        self.address.store(known.variable.address.0, Ordering::Relaxed);
        self.who.store(who, Ordering::Relaxed);
        self.site.store(known.access.site.0, Ordering::Relaxed);
        self.serial.store(known.access.at.number(), Ordering::Relaxed);
        self.order.store(known.order, Ordering::Relaxed);
    }
}

#[derive(Debug)]
struct Instance {
    /// 0: free; else the set and 1.
    set: AtomicU32,
    object: AtomicUsize,
    clock: AtomicU64,
    slots: [Slot; SLOTS],
}

impl Instance {
    fn clear(&self) {
        self.set.store(0, Ordering::Relaxed);
        self.clock.store(0, Ordering::Relaxed);
        self.slots.iter().for_each(|slot| slot.order.store(0, Ordering::Relaxed));
    }

    fn known(&self) -> impl Iterator<Item = Known> + '_ {
        self.slots.iter().filter_map(Slot::load)
    }

    /// An access happens; the pair that it completes, if it does. `in_one`: whether both lie in the activation that contains the second and now.
    fn access(&self, now: MemberAccess, effect: Effect, in_one: impl Fn(Access, Access) -> bool) -> Option<Completed> {
        let order = self.clock.fetch_add(1, Ordering::Relaxed) + 1;
        let variable = Variable { member: now.member, address: now.address };
        let mine = |known: &Known| known.thread == now.thread && is_near(known.access.at, now.access.at);
        let completed = self.known().filter(mine).max_by_key(|known| known.order).and_then(|first| {
            let same = first.variable.is(variable);
            let earlier = |known: &Known| same && mine(known) && !known.variable.is(variable) && in_one(known.access, first.access);
            let goes_on = !same || self.known().any(|known| earlier(&known));
            goes_on.then(|| Completed {
                first: first.access,
                atomicity: self.weakest(first, earlier, (now, effect), variable),
                shared: self.known().any(|known| known.thread != now.thread),
            })
        });
        for kind in kinds(now.rw, effect) {
            self.remember(Known { order, access: now.access, thread: now.thread, variable, kind });
        }
        completed
    }

    /// What other threads left of a pair, of which `earlier` says what else its thread had done before.
    fn weakest(
        &self,
        first: Known,
        earlier: impl Fn(&Known) -> bool,
        (second, effect): (MemberAccess, Effect),
        variable: Variable,
    ) -> Atomicity {
        let mut weakest = Atomicity::Exclusive;
        // An update is remembered as a read and as a write.
        let begun = |known: &Known| (known.thread == first.thread && known.order == first.order) || earlier(known);
        let after = |known: &Known| {
            let is_behind = |mine: Known| known.variable.is(mine.variable) && known.order > mine.order && mine.kind.conflicts(known.kind);
            self.known().filter(begun).any(is_behind)
        };
        for behind in self.known().filter(|known| known.thread != second.thread).filter(after) {
            let before = |known: &Known| {
                let conflicts = kinds(second.rw, effect).any(|kind| known.kind.conflicts(kind));
                let near = is_near(known.access.at, behind.access.at) || is_near(behind.access.at, known.access.at);
                let between = known.order.max(behind.order) > first.order;
                known.thread == behind.thread && known.variable.is(variable) && conflicts && near && between
            };
            for other in self.known().filter(before) {
                let only_read = behind.kind == Kind::Read && other.kind == Kind::Read;
                let left = if only_read { Atomicity::Read } else { Atomicity::None };
                weakest = weakest.meet(left);
            }
        }
        weakest
    }

    fn remember(&self, new: Known) {
        let same = |known: &Known| known.thread == new.thread && known.variable.is(new.variable) && known.kind == new.kind;
        let place = self.slots.iter().position(|slot| slot.load().is_some_and(|known| same(&known)));
        let oldest = || self.slots.iter().enumerate().min_by_key(|(_, slot)| slot.order.load(Ordering::Relaxed)).map(|(n, _)| n);
        if let Some(place) = place.or_else(oldest) {
            self.slots[place].store(new);
        }
    }
}

#[derive(Debug)]
struct Bucket {
    lock: Spin,
    next: AtomicU32,
    instances: [Instance; WAYS],
}

// SAFETY: atomic integers and a free lock.
unsafe impl Zeroed for Bucket {}

#[expect(clippy::cast_possible_truncation, reason = "taken modulo the number of buckets first")]
fn bucket_of(number: u64) -> BucketNumber {
    BucketNumber((mix(number) % BUCKETS as u64) as u16)
}

/// That of the objects that begin in a page. Sets with one instance have smaller numbers.
fn bucket_of_page(page: usize) -> BucketNumber {
    bucket_of((page as u64) << 16)
}

/// All instances of all sets.
#[derive(Debug)]
pub(crate) struct Instances(&'static [Bucket]);

impl Instances {
    pub(crate) fn new() -> Option<Self> {
        Some(Self(sys::leak(BUCKETS)?))
    }

    /// An access to an instance is about to happen: its bucket is held until it is given up.
    pub(crate) fn hold(&self, key: InstanceKey) -> BucketNumber {
        let number = key.object.map_or_else(|| bucket_of(u64::from(key.set)), |object| bucket_of_page(object.page()));
        self.0[usize::from(number.0)].lock.lock();
        number
    }

    /// It has happened; the pair that it completes, if it does (`Instance::access`).
    pub(crate) fn access(
        &self,
        held: BucketNumber,
        key: InstanceKey,
        now: MemberAccess,
        effect: Effect,
        in_one: impl Fn(Access, Access) -> bool,
    ) -> Option<Completed> {
        let bucket = &self.0[usize::from(held.0)];
        let (set, object) = key.words();
        let is = |instance: &&Instance| instance.set.load(Ordering::Relaxed) == set && instance.object.load(Ordering::Relaxed) == object;
        let instance = bucket.instances.iter().find(is).unwrap_or_else(|| {
            let place = bucket.next.fetch_add(1, Ordering::Relaxed) as usize % WAYS;
            let instance = &bucket.instances[place];
            instance.clear();
            instance.object.store(object, Ordering::Relaxed);
            instance.set.store(set, Ordering::Relaxed);
            instance
        });
        instance.access(now, effect, in_one)
    }

    /// Gives a bucket up.
    pub(crate) fn give_up(&self, number: BucketNumber) {
        self.0[usize::from(number.0)].lock.unlock();
    }

    /// New objects will stand here.
    pub(crate) fn forget(&self, start: Address, length: usize) {
        let end = start.0.saturating_add(length);
        let pages = start.page()..=end / PAGE;
        // Of a large block every bucket may hold a part.
        let all = pages.clone().count() >= BUCKETS;
        let of_pages = pages.filter(|_| !all).map(|page| usize::from(bucket_of_page(page).0));
        let everything = (0..BUCKETS).filter(|_| all);
        for bucket in of_pages.chain(everything).map(|number| &self.0[number]) {
            let _taken = bucket.lock.take();
            let gone = |instance: &&Instance| (start.0..end).contains(&instance.object.load(Ordering::Relaxed));
            bucket.instances.iter().filter(gone).for_each(Instance::clear);
        }
    }

    /// In a forked child: only the thread that forked is left.
    pub(crate) fn after_fork(&self) {
        sys::zero(self.0);
    }
}

#[cfg(test)]
mod tests;
