//! Tracks happens-before, to tell accesses that could have interleaved from memory that was only handed from one thread to another.
//!
//! The vector clocks hold the per-thread serial numbers of `frame`. A release takes a new serial, so earlier accesses have smaller ones.
//! Edges come from create, join, unlock to lock (unless both are a reader's), and from signals, semaphores and barriers to the end of the
//! wait. The caller still treats accesses under a lock as concurrent, since locks order them only by chance.
//!
//! Synchronization objects that do not fit in the table share a clock with another, which can only add order. Without
//! `Recorder::by_operation`, atomics and threads beyond the first `THREADS` add no edges, so accesses count as concurrent. With it, an earlier
//! access of such a thread conflicts but is not a race. A new object at the address of a destroyed one inherits its clock.

use core::sync::atomic::{AtomicU16, AtomicU64, AtomicUsize, Ordering};

use model::pair::Rw;

use crate::memory::cell::ThreadNumber;
use crate::memory::frame::Serial;
use crate::memory::shadow::Address;
use crate::sys::{self, Spin, Zeroed};

/// Threads that are told apart.
const THREADS: usize = 64;
/// Synchronization objects that are remembered.
const OBJECTS: usize = 1 << 13;
/// How far a search goes.
const PROBES: usize = 32;

/// For each thread, the serial below which its accesses happen before now.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Clock([u64; THREADS]);

// SAFETY: integers.
unsafe impl Zeroed for Clock {}

impl Clock {
    /// Before anything.
    pub(crate) const START: Self = Self([0; THREADS]);

    /// Whether a thread is told apart.
    pub(crate) fn has(thread: ThreadNumber) -> bool {
        usize::from(thread.0) < THREADS
    }

    /// Whether an access of another thread happens before now.
    #[inline]
    pub(crate) fn covers(&self, thread: ThreadNumber, at: Serial) -> bool {
        self.0.get(usize::from(thread.0)).is_some_and(|&upto| at.number() < upto)
    }

    /// The thread's own serial is now this one.
    pub(crate) fn tick(&mut self, thread: ThreadNumber, now: Serial) {
        if let Some(own) = self.0.get_mut(usize::from(thread.0)) {
            *own = now.number();
        }
    }

    /// What either knows.
    pub(crate) fn join(&mut self, other: &Self) {
        self.0.iter_mut().zip(other.0).for_each(|(own, other)| *own = other.max(*own));
    }
}

/// What the last releases of one object published. Free while the address is 0.
#[derive(Debug)]
#[repr(C)]
struct Object {
    address: AtomicUsize,
    lock: Spin,
    instance: AtomicU16,
    clock: [AtomicU64; THREADS],
}

// SAFETY: atomic integers and a free lock.
unsafe impl Zeroed for Object {}

/// Tells apart the locks that were made at one address, one after the other.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Instance(pub(crate) u16);

/// All objects.
#[derive(Debug)]
pub(crate) struct Order {
    objects: &'static [Object],
}

impl Order {
    pub(crate) fn new() -> Option<Self> {
        Some(Self { objects: sys::leak(OBJECTS)? })
    }

    /// One of so many threads publishes what it did. Its own entry of `clock` is up to date.
    pub(crate) fn release(&self, object: Address, clock: &Clock, threads: usize) {
        let object = self.object(object);
        let _taken = object.lock.take();
        for (known, &own) in object.clock.iter().zip(&clock.0).take(threads) {
            if known.load(Ordering::Relaxed) < own {
                known.store(own, Ordering::Relaxed);
            }
        }
    }

    /// The thread learns what was published, if anything was.
    pub(crate) fn acquire(&self, address: Address, clock: &mut Clock, threads: usize) -> Instance {
        let Some(object) = self.known(address) else { return Instance(0) };
        let _taken = object.lock.take();
        for (own, known) in clock.0.iter_mut().zip(&object.clock).take(threads) {
            *own = known.load(Ordering::Relaxed).max(*own);
        }
        Instance(if object.address.load(Ordering::Relaxed) == address.0 { object.instance.load(Ordering::Relaxed) } else { 0 })
    }

    /// A lock is initialized at this address.
    pub(crate) fn make_anew(&self, lock: Address) {
        if let Some(object) = self.known(lock).filter(|object| object.address.load(Ordering::Relaxed) == lock.0) {
            object.instance.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// The entry of an object, or else the first free one that it may have. If there is none, it shares the first.
    fn probe(&self, address: Address, claims: impl Fn(&Object) -> bool) -> &'static Object {
        let first = (address.0 >> 3).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> (usize::BITS - OBJECTS.ilog2());
        let is_own = |object: &&Object| object.address.load(Ordering::Relaxed) == address.0;
        let mut all = (0..PROBES).map(|n| &self.objects[(first + n) % OBJECTS]);
        all.find(|object| (object.address.load(Ordering::Relaxed) == 0 && claims(object)) || is_own(object)).unwrap_or(&self.objects[first])
    }

    fn known(&self, address: Address) -> Option<&'static Object> {
        Some(self.probe(address, |_| true)).filter(|object| object.address.load(Ordering::Relaxed) != 0)
    }

    /// The same, made if it is new.
    fn object(&self, address: Address) -> &'static Object {
        self.probe(address, |free| free.address.compare_exchange(0, address.0, Ordering::Relaxed, Ordering::Relaxed).is_ok())
    }

    /// In a forked child: nobody holds an object.
    pub(crate) fn after_fork(&self) {
        self.objects.iter().for_each(|object| object.lock.unlock());
    }
}

/// The order that atomics with acquire and release semantics make. Addresses share clocks by their hash, which can only add order.
#[derive(Debug)]
pub(crate) struct AtomicOrder(&'static [AtomicU64]);

impl AtomicOrder {
    const CLOCKS: usize = 1 << 10;

    pub(crate) fn new() -> Option<Self> {
        sys::leak(Self::CLOCKS * THREADS).map(Self)
    }

    /// An atomic access by one of so many threads, whose own entry of `clock` is up to date.
    pub(crate) fn access(&self, address: Address, rw: Rw, clock: &mut Clock, threads: usize) {
        let place = (address.0 >> 2).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> (usize::BITS - Self::CLOCKS.ilog2());
        for (known, own) in self.0[place * THREADS..].iter().zip(&mut clock.0).take(threads) {
            let time = known.load(Ordering::Relaxed);
            if time > *own && rw != Rw::Write {
                *own = time;
            } else if time < *own && rw.writes() {
                known.fetch_max(*own, Ordering::Relaxed);
            }
        }
    }
}
