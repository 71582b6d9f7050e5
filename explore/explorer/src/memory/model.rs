//! Performs atomic operations, and offers the choices that keep the execution consistent.
//!
//! Each access goes *behind* one store of its location: a load reads that store, a store follows it in modification order, and an update does
//! both. Option 0 is always the last store, so a schedule without choices is sequentially consistent.

use alloc::vec::Vec;

use model::event::{Event, EventKind, Range};
use model::ids::{SiteKey, ThreadId};
use model::memory::{Author, Order, Orders};

use super::happens_before::{HappensBefore, Link, links};
use super::history::{HISTORY, History, MISSES, Store, StoreId};
use super::past::{Past, Use};
use super::total_order::{self, Access, Log, Role};

/// The object that all system calls acquire and release, and their site.
const KERNEL: u64 = 0;
const NO_SITE: SiteKey = SiteKey(0);

/// An atomic access of at most 8 bytes.
#[derive(Clone, Copy, Debug)]
pub struct Atomic {
    /// Where the user's code makes it.
    pub site: SiteKey,
    /// Its location.
    pub range: Range,
    /// What it does.
    pub action: Action,
    /// Its orders.
    pub orders: Orders,
    /// A library's accesses always go behind the last store.
    pub author: Author,
}

/// What an atomic access does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// It reads.
    Load,
    /// It writes.
    Store,
    /// It does both.
    Update,
    /// It does both if it reads this value, and else only reads.
    Compare(u64),
}

/// Which choices are offered.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Choices {
    /// None: only links are wanted.
    #[default]
    None,
    /// Those that no other interleaving covers.
    Needed,
    /// All.
    All,
}

/// An access that did not go behind the last store.
#[derive(Clone, Copy, Debug)]
pub struct Missed {
    /// The value of the store that it went behind.
    pub value: u64,
    /// Who made that store, and where; `None` for the initial value.
    pub by: Option<(ThreadId, SiteKey)>,
    /// The value of the next store in modification order.
    pub next_value: u64,
    /// Who made that.
    pub next_by: Option<(ThreadId, SiteKey)>,
}

/// The atomic locations of one execution.
#[derive(Clone, Debug, Default)]
pub struct Memory {
    choices: Choices,
    order: HappensBefore,
    history: History,
    log: Log,
    past: Past,
    /// By thread: it sees all stores before the event with this number.
    settled: Vec<usize>,
    /// A store that is not the last, and whose value is yet to be told.
    untold: Option<usize>,
    links: Vec<Link>,
    mixed: Option<SiteKey>,
}

impl Atomic {
    /// Whether it writes, and with which order, behind a store of this value.
    #[inline]
    fn behind(&self, value: u64) -> (Use, Order) {
        match self.action {
            Action::Load => (Use::Read, self.orders.order),
            Action::Compare(expected) if expected != value => (Use::Read, self.orders.failure),
            Action::Store | Action::Update | Action::Compare(_) => (Use::Write, self.orders.order),
        }
    }
}

impl Memory {
    /// Forgets everything: all that was done so far happens before all that follows.
    pub fn begin(&mut self, choices: Choices) {
        self.order.clear();
        self.history.clear();
        self.log.clear();
        self.past.clear();
        self.settled.clear();
        self.links.clear();
        (self.choices, self.untold) = (choices, None);
    }

    /// Threads may be ordered in unknown ways, so no further choice is offered. That is consistent with any such order.
    pub fn stop_choosing(&mut self) {
        self.choices = Choices::None;
    }

    /// Whether clocks are kept. Only choices need them: a race detector has its own, and wants just the links.
    #[inline]
    fn keeps_clocks(&self) -> bool {
        self.choices != Choices::None
    }

    /// What the last operation or step did that a race detector does not know from its event.
    #[must_use]
    pub fn links(&self) -> &[Link] {
        &self.links
    }

    /// The site of an access that overlapped a location of another size, once.
    #[inline]
    pub fn take_mixed(&mut self) -> Option<SiteKey> {
        self.mixed.take()
    }

    /// Gives the value that the last access wrote, if it missed a store. Comes before the next one.
    #[inline]
    pub fn tell(&mut self, value: u64) {
        if let Some(store) = self.untold.take() {
            self.history.stores[store].value = value;
        }
    }

    /// Performs an access to memory that holds `latest`. `pick` chooses one of so many options.
    ///
    /// If it misses a store, it must not touch that memory: it works on a copy that holds [`Missed::value`].
    pub fn perform(&mut self, thread: ThreadId, atomic: &Atomic, latest: u64, pick: &mut dyn FnMut(u32) -> u32) -> Option<Missed> {
        self.links.clear();
        // Code without hooks may have released it, as the guard of a local static.
        self.follow(thread, Link::Acquire(atomic.range.address));
        let location = self.history.location(atomic.range);
        let last = self.history.locations[location].order.len() - 1;
        self.history.stores[self.history.locations[location].last()].value = latest;
        if !self.history.locations[location].overlaps.is_empty() {
            self.overlap(thread, atomic, location, latest);
        }
        // A library may look at two of its fields at once, which says nothing of their sizes.
        self.history.locations[location].is_live |= atomic.author != Author::Library;
        let rank = if self.has_choice(thread, atomic, location) { self.choose(thread, atomic, location, pick) } else { last };
        let missed = (rank < last).then(|| {
            let location = &mut self.history.locations[location];
            location.misses.push((thread, atomic.site));
            let [store, next] = [rank, rank + 1].map(|rank| &self.history.stores[location.order[rank]]);
            Missed { value: store.value, by: store.by, next_value: next.value, next_by: next.by }
        });
        let written = self.access(thread, atomic, location, rank);
        self.untold = written.filter(|_| missed.is_some());
        missed
    }

    /// An access reads the last stores of the locations that overlap its own.
    #[cold]
    fn overlap(&mut self, thread: ThreadId, atomic: &Atomic, location: usize, latest: u64) {
        let (how, order) = atomic.behind(latest);
        for other in self.history.locations[location].overlaps.clone() {
            if atomic.author != Author::Library && self.history.locations[other].is_live {
                (self.mixed, self.choices) = (Some(atomic.site), Choices::None);
            }
            if atomic.action != Action::Store {
                self.read(thread, self.history.locations[other].last(), atomic.site, order);
            }
            if self.keeps_clocks() {
                self.past.atomic(thread, other, how);
            }
            if how == Use::Write {
                let other = &mut self.history.locations[other];
                other.oldest = other.order.len() - 1;
            }
        }
    }

    #[inline]
    fn has_choice(&self, thread: ThreadId, atomic: &Atomic, index: usize) -> bool {
        let location = &self.history.locations[index];
        let is_covered = || {
            let newest = location.order.iter().rev().take(HISTORY).max();
            self.past.could_precede(thread, index) && newest == location.order.last()
        };
        self.choices != Choices::None
            && location.order.len() > 1
            && atomic.author != Author::Library
            && location.misses.iter().filter(|miss| **miss == (thread, atomic.site)).count() < MISSES
            && (self.choices == Choices::All || !is_covered())
    }

    /// The rank of the store that an access goes behind.
    fn choose(&mut self, thread: ThreadId, atomic: &Atomic, location: usize, pick: &mut dyn FnMut(u32) -> u32) -> usize {
        let (now, history) = (&self.order.of(thread).now, &self.history);
        let order = &history.locations[location].order;
        let last = order.len() - 1;
        let is_allowed = |&rank: &usize| {
            let store = &history.stores[order[rank]];
            let (how, memory_order) = atomic.behind(store.value);
            if how == Use::Write && history.stores[order[rank + 1]].is_update {
                return false;
            }
            let mut after = now.clone();
            if atomic.action != Action::Store && memory_order.acquires() {
                after.join(&store.message);
            }
            let access = Some(Access { location, store: order[rank], role: if how == Use::Write { Role::Follows } else { Role::Reads } });
            self.log
                .allows(history, &total_order::Event { thread, is_sc: memory_order == Order::SeqCst, access, before: now.clone(), after })
        };
        let (mut options, mut count) = ([last; HISTORY], 1);
        let floor = history.floor(location, now, self.settled.get(thread.index()).copied().unwrap_or(0));
        for rank in (floor..last).rev().filter(is_allowed) {
            options[count as usize] = rank;
            count += 1;
        }
        if count == 1 { last } else { options[pick(count).min(count - 1) as usize] }
    }

    /// Adds an access behind the store of this rank, and returns the store that it makes.
    #[inline]
    fn access(&mut self, thread: ThreadId, atomic: &Atomic, location: usize, rank: usize) -> Option<usize> {
        let behind = self.history.locations[location].order[rank];
        let (how, order) = atomic.behind(self.history.stores[behind].value);
        let before = self.keeps_clocks().then(|| self.order.of(thread).now.clone());
        let reads = atomic.action != Action::Store;
        if reads {
            self.read(thread, behind, atomic.site, order);
        }
        let updated = self.history.id(behind).filter(|_| reads);
        let mut link = |store: usize| {
            self.links.push(Link::Store(atomic.site, order, StoreId(store), updated));
            store
        };
        let Some(before) = before else {
            // Without choices only the last store is read, so the new one takes its place.
            return (how == Use::Write).then(|| link(behind)).inspect(|&new| self.history.stores[new].by = Some((thread, atomic.site)));
        };
        let own = self.order.of(thread);
        let written = (how == Use::Write).then(|| {
            let (by, event, message) = (Some((thread, atomic.site)), self.log.next(), own.message(order).clone());
            let mut store = Store { by, is_update: reads, event, message, ..Store::default() };
            let heads = &mut self.history.locations[location].heads;
            match heads.iter_mut().find(|(owner, _)| *owner == thread) {
                Some((_, head)) if order.releases() => head.clone_from(&own.now),
                Some((_, head)) => store.message.join(head),
                None => heads.extend(order.releases().then(|| (thread, own.now.clone()))),
            }
            if reads {
                store.message.join(&self.history.stores[behind].message);
            }
            store.seen.lower(thread, own.now.get(thread));
            link(self.history.insert(location, rank, store))
        });
        let access =
            Access { location, store: written.unwrap_or(behind), role: if written.is_some() { Role::Writes } else { Role::Reads } };
        self.log.push(total_order::Event { thread, is_sc: order == Order::SeqCst, access: Some(access), before, after: own.now.clone() });
        self.order.tick(thread);
        self.past.atomic(thread, location, how);
        written
    }

    #[inline]
    fn read(&mut self, thread: ThreadId, index: usize, site: SiteKey, order: Order) {
        self.links.extend(self.history.id(index).map(|store| Link::Load(site, order, store)));
        if self.keeps_clocks() {
            let (own, store) = (self.order.of(thread), &mut self.history.stores[index]);
            own.load(&store.message, order);
            store.seen.lower(thread, own.now.get(thread));
        }
    }

    #[inline]
    fn follow(&mut self, thread: ThreadId, link: Link) {
        self.order.follow(thread, link);
        self.links.push(link);
    }

    /// Performs a fence. It has no choice, and needs no step.
    pub fn fence(&mut self, thread: ThreadId, site: SiteKey, order: Order) {
        self.links.clear();
        self.links.push(Link::Fence(site, order));
        if self.keeps_clocks() {
            self.add_fence(thread, order);
        }
    }

    fn add_fence(&mut self, thread: ThreadId, order: Order) {
        let own = self.order.of(thread);
        let before = own.now.clone();
        own.fence(order);
        if order == Order::SeqCst {
            self.log.push(total_order::Event { thread, is_sc: true, access: None, before, after: own.now.clone() });
        }
        self.order.tick(thread);
    }

    /// Takes note of any other step.
    #[inline]
    pub fn step(&mut self, thread: ThreadId, event: &Event) {
        self.links.clear();
        if self.keeps_clocks() {
            self.past.step(thread, event);
        }
        match (event.kind.access(), event.range) {
            (Some((rw, atomic)), Some(range)) => {
                if atomic {
                    self.unordered(thread, range);
                }
                if rw.writes() {
                    self.history.overwrite(range);
                }
            }
            _ if !self.keeps_clocks() => return,
            _ if event.is_call() || matches!(event.kind, EventKind::FutexWait | EventKind::FutexWake) => self.system_call(thread, event),
            _ => {}
        }
        links(event).into_iter().flatten().for_each(|link| self.order.follow(thread, link));
    }

    /// An atomic access whose order is not known acquires the last stores. Even a load releases, so that all such accesses have one order.
    fn unordered(&mut self, thread: ThreadId, range: Range) {
        for (_, location) in self.history.within(range) {
            self.read(thread, self.history.locations[location].last(), NO_SITE, Order::SeqCst);
        }
        [Link::Acquire(range.address), Link::Release(range.address)].into_iter().for_each(|link| self.order.follow(thread, link));
    }

    /// A system call is a full fence, and one that other threads can observe is ordered with all such. A futex wait reads the last store.
    fn system_call(&mut self, thread: ThreadId, event: &Event) {
        self.add_fence(thread, Order::SeqCst);
        match event.range.filter(|_| !event.is_call()) {
            Some(range) if event.kind == EventKind::FutexWait => {
                let (orders, author) = (Orders::single(Order::Relaxed), Author::Library);
                self.perform(thread, &Atomic { site: NO_SITE, range, action: Action::Load, orders, author }, 0, &mut |_| 0);
                self.links.clear();
            }
            Some(_) => {}
            None => [Link::Acquire(KERNEL), Link::Release(KERNEL)].into_iter().for_each(|link| self.order.follow(thread, link)),
        }
    }

    /// Without a step, a thread acquires or releases an object.
    pub fn link(&mut self, thread: ThreadId, link: Link) {
        if !self.keeps_clocks() {
            return;
        }
        if let Link::Acquire(address) | Link::Release(address) = link {
            self.past.other(thread, address, Use::Write);
        }
        self.order.follow(thread, link);
    }

    /// Real time has passed for a thread, so it sees all stores so far.
    pub fn settle(&mut self, thread: ThreadId) {
        self.settled.resize(self.settled.len().max(thread.index() + 1), 0);
        self.settled[thread.index()] = self.log.next();
    }

    /// Memory was allocated.
    pub fn renew(&mut self, range: Range) {
        if self.keeps_clocks() { self.history.forget(range) } else { self.history.reset(range) }
    }
}
