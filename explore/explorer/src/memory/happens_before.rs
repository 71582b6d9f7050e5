//! Happens-before, by vector clocks.
//!
//! A store carries a *message*: the clock that a load acquires from it. An event is stamped with its thread's time, which then advances.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use model::event::{Comparison, Event, EventKind, Range};
use model::ids::{SiteKey, ThreadId};
use model::memory::Order;
use model::pair::Rw;

use super::clock::Clock;
use super::history::StoreId;

/// Something that a thread does which may order it with others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Link {
    /// It creates this thread.
    Create(ThreadId),
    /// It joins this thread.
    Join(ThreadId),
    /// It acquires the object at this address.
    Acquire(u64),
    /// It releases it.
    Release(u64),
    /// It reads a store.
    Load(SiteKey, Order, StoreId),
    /// It makes the first store, as an update of the second if there is one.
    Store(SiteKey, Order, StoreId, Option<StoreId>),
    /// A fence.
    Fence(SiteKey, Order),
}

/// The links of a step. An atomic access whose order is not known acquires and releases, and readers of a lock order each other.
pub(crate) fn links(event: &Event) -> [Option<Link>; 2] {
    use EventKind as K;
    let object = event.range.map(|range| range.address);
    let (acquire, release) = (object.map(Link::Acquire), object.map(Link::Release));
    match event.kind {
        K::Create { child } => [Some(Link::Create(child)), None],
        K::Join { child } => [Some(Link::Join(child)), None],
        K::WaitRelease { mutex } => [Some(Link::Release(mutex.address)), None],
        K::Interrupted { by } => [Some(Link::Acquire(by.address)), None],
        K::Lock
        | K::TryLock
        | K::TimedLock
        | K::ReadLock
        | K::TryReadLock
        | K::WaitReacquire
        | K::Acquire { .. }
        | K::SemWait
        | K::SemTryWait
        | K::BarrierLeave
        | K::OnceEnter
        | K::FutexReturn
        | K::Access { atomic: true, rw: Rw::Read }
        | K::CompareAndSwap { finds: Comparison::Unequal, .. } => [acquire, None],
        K::Unlock | K::SemPost | K::BarrierArrive | K::OnceLeave | K::FutexWake | K::Signal | K::Broadcast | K::Release | K::Degrade => {
            [release, None]
        }
        K::Access { atomic: true, .. } | K::CompareAndSwap { finds: Comparison::Equal, .. } => [acquire, release],
        _ => [None, None],
    }
}

/// The clocks of threads and of synchronization objects.
#[derive(Clone, Debug, Default)]
pub(crate) struct HappensBefore {
    threads: Vec<Thread>,
    objects: BTreeMap<u64, Clock>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Thread {
    pub(crate) now: Clock,
    /// Its clock at its last release fence.
    fenced: Clock,
    /// What its next acquire fence acquires.
    read: Clock,
}

impl Thread {
    #[inline]
    pub(crate) fn load(&mut self, message: &Clock, order: Order) {
        if order.acquires() { &mut self.now } else { &mut self.read }.join(message);
    }

    /// Its own part of the message of a store.
    #[inline]
    pub(crate) fn message(&self, order: Order) -> &Clock {
        if order.releases() { &self.now } else { &self.fenced }
    }

    pub(crate) fn fence(&mut self, order: Order) {
        if order.acquires() {
            self.now.join(&self.read);
        }
        if order.releases() {
            self.fenced.clone_from(&self.now);
        }
    }
}

impl HappensBefore {
    pub(crate) fn clear(&mut self) {
        self.threads.clear();
        self.objects.clear();
    }

    /// The objects in this memory are gone, so a new one there acquires nothing from them.
    pub(crate) fn forget(&mut self, Range { address, length }: Range) {
        self.objects.extract_if(address..address.saturating_add(length.into()), |_, _| true).for_each(drop);
    }

    #[inline]
    pub(crate) fn of(&mut self, thread: ThreadId) -> &mut Thread {
        while self.threads.len() <= thread.index() {
            let mut new = Thread::default();
            *new.now.at(ThreadId::new(self.threads.len())) = 1;
            self.threads.push(new);
        }
        &mut self.threads[thread.index()]
    }

    #[inline]
    pub(crate) fn tick(&mut self, thread: ThreadId) {
        *self.of(thread).now.at(thread) += 1;
    }

    /// Follows a link, but for loads and stores, whose messages the caller keeps.
    #[inline]
    pub(crate) fn follow(&mut self, thread: ThreadId, link: Link) {
        self.of(thread);
        match link {
            Link::Create(child) => {
                let creator = self.of(thread).now.clone();
                self.of(child).now.join(&creator);
            }
            Link::Join(child) => {
                let ended = self.of(child).now.clone();
                return self.of(thread).now.join(&ended);
            }
            Link::Acquire(object) => return self.objects.get(&object).map_or((), |clock| self.threads[thread.index()].now.join(clock)),
            Link::Release(object) => self.objects.entry(object).or_default().join(&self.threads[thread.index()].now),
            Link::Fence(_, order) => self.of(thread).fence(order),
            Link::Load(..) | Link::Store(..) => return,
        }
        self.tick(thread);
    }
}
