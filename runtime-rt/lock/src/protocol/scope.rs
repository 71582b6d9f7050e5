//! A thread's open *scopes*, the regions until whose end it keeps object locks and mutex reservations, and an entry for each one it holds.
//!
//! Other threads read the entries, which have a cache line to themselves. The rest is the thread's own (a revoker reads it for
//! statistics). Every change lies between `begin` and `commit`; a signal handler that finds the state busy leaves it alone.

use super::entry::{Blocker, Entry};
use super::pins::{Later, Tick};
use crate::protocol::atomic::Ordering::{Acquire, Relaxed, Release, SeqCst};
use crate::protocol::atomic::{AtomicU32, AtomicU64, AtomicUsize, array, compiler_fence, constructor};
use crate::protocol::hold::{Bits, Frame, Index, LOW, Origin, Slot};
use crate::protocol::lock::Lock;

/// How many objects and reservations a thread can hold; one more releases the oldest.
pub const MAX_ENTRIES: usize = if cfg!(feature = "loom") { 2 } else { 16 };
/// How many scopes a thread can have open; more are left out.
pub const MAX_SCOPES: usize = if cfg!(feature = "loom") { 1 } else { 32 };

/// Bits 0-15: the entries in use. 16-23: how many scopes are open. 24: there was a pin. 25: a hook is at work.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct State(u32);

const USED: u32 = (1 << MAX_ENTRIES) - 1;
const SCOPE: u32 = 1 << 16;
const PINNED: u32 = 1 << 24;
const BUSY: u32 = 1 << 25;

/// An open scope.
#[derive(Debug)]
pub struct Scope {
    /// The address of its lock, plus its mode.
    key: AtomicUsize,
    frame: AtomicUsize,
    label: AtomicU32,
    /// The `Tick` of its latest pin; meaningless unless the state has `PINNED`.
    pinned: AtomicU64,
}

/// The keyed part of a thread's record.
#[derive(Debug)]
#[repr(C, align(64))]
pub struct Scopes {
    entries: [AtomicU32; MAX_ENTRIES],
    state: AtomicU32,
    clock: AtomicU64,
    open: [Scope; MAX_SCOPES],
    /// For each entry: the address of the plan's lock that it belongs to, and a `Tick` that orders it by age.
    origins: [(AtomicUsize, AtomicU64); MAX_ENTRIES],
    later: Later,
}

impl State {
    /// No scope.
    pub const IDLE: Self = Self(0);
    /// One scope, no entry.
    pub const ONE_SCOPE: Self = Self(SCOPE);
    /// One scope, and the first entry.
    pub const ONE_ENTRY: Self = Self(SCOPE | 1);

    /// Whether a hook is at work.
    #[inline(always)]
    #[must_use]
    pub fn is_busy(self) -> bool {
        self.0 & BUSY != 0
    }

    /// Whether mutex operations have to be tracked.
    #[inline(always)]
    #[must_use]
    pub fn is_pinned(self) -> bool {
        self.0 & PINNED != 0
    }

    /// Not zero if there is an entry or a pin.
    #[inline(always)]
    #[cfg(not(feature = "loom"))]
    pub(super) fn entries_and_pin(self) -> u32 {
        self.0 & (USED | PINNED)
    }

    /// Whether a scope is open, and there is no entry and no pin.
    #[inline(always)]
    #[cfg(not(feature = "loom"))]
    pub(crate) fn has_only_scopes(self) -> bool {
        self != Self::IDLE && self.0 & (USED | PINNED | BUSY) == 0
    }

    /// The same with the first entry in use.
    #[inline(always)]
    pub(super) fn with_first(self) -> Self {
        Self(self.0 | 1)
    }

    /// The same without a pin.
    #[inline(always)]
    #[must_use]
    pub fn unpinned(self) -> Self {
        Self(self.0 & !PINNED)
    }

    /// How many scopes are open.
    #[inline(always)]
    #[must_use]
    pub fn depth(self) -> usize {
        (self.0 / SCOPE) as usize & 0xff
    }

    /// The entries in use, including revoked ones.
    #[inline(always)]
    pub fn used(self) -> impl Iterator<Item = Index> {
        let mut used = self.0 & USED;
        core::iter::from_fn(move || {
            let index = (used != 0).then(|| Index(used.trailing_zeros()));
            used &= used.wrapping_sub(1);
            index
        })
    }

    /// An entry that is not in use.
    #[inline(always)]
    #[must_use]
    pub fn vacancy(self) -> Option<Index> {
        Self(!self.0).used().next()
    }

    /// The same with this entry not in use.
    #[inline(always)]
    #[must_use]
    pub fn without(self, index: Index) -> Self {
        Self(self.0 & !(1 << index.0))
    }
}

impl Scope {
    constructor! {
        fn new() -> Self {
            Self { key: AtomicUsize::new(0), frame: AtomicUsize::new(0), label: AtomicU32::new(0), pinned: AtomicU64::new(0) }
        }
    }

    /// Its mode, if it is a scope of `lock`.
    #[inline(always)]
    #[must_use]
    pub fn mode_of(&self, lock: &Lock) -> Option<Bits> {
        let low = self.key.load(Relaxed) ^ lock.address();
        (low <= LOW).then_some(Bits(low))
    }

    /// Its lock.
    #[inline(always)]
    #[must_use]
    pub fn lock(&self) -> &'static Lock {
        Lock::at(self.key.load(Relaxed) & !LOW)
    }

    /// Where it was opened.
    #[inline(always)]
    #[must_use]
    pub fn origin(&self) -> Origin {
        Origin { label: self.label.load(Relaxed), frame: Frame(self.frame.load(Relaxed)) }
    }

    /// Overwrites all but the pin.
    #[inline(always)]
    pub fn set(&self, lock: &Lock, mode: Bits, origin: Origin) {
        self.key.store(lock.address() | mode.0, Relaxed);
        self.frame.store(origin.frame.0, Relaxed);
        self.label.store(origin.label, Relaxed);
    }
}

impl Scopes {
    constructor! {
        pub(crate) fn new() -> Self {
            Self {
                entries: array![AtomicU32::new(0); MAX_ENTRIES],
                state: AtomicU32::new(0),
                clock: AtomicU64::new(0),
                open: array![Scope::new(); MAX_SCOPES],
                origins: array![(AtomicUsize::new(0), AtomicU64::new(0)); MAX_ENTRIES],
                later: Later::new(),
            }
        }
    }

    /// The state now.
    #[inline(always)]
    #[must_use]
    pub fn state(&self) -> State {
        State(self.state.load(Relaxed))
    }

    /// As `Thread::is_quiet`.
    pub(super) fn is_quiet(&self) -> bool {
        self.state.load(Acquire) & (USED | PINNED | BUSY) == 0
    }

    /// Starts a change. Until `commit`, a signal handler finds no scope, no entry and no pin.
    #[inline(always)]
    pub fn begin(&self) {
        self.state.store(BUSY, Relaxed);
        compiler_fence(SeqCst);
    }

    /// Ends a change.
    #[inline(always)]
    pub fn commit(&self, state: State) {
        self.state.store(state.0, Release);
    }

    /// The scope at this depth; 0 is the outermost.
    #[inline(always)]
    #[must_use]
    pub fn scope(&self, depth: usize) -> &Scope {
        &self.open[depth % MAX_SCOPES]
    }

    #[inline(always)]
    fn all(&self, state: State) -> impl Iterator<Item = &Scope> {
        (0..state.depth()).map(|depth| self.scope(depth))
    }

    /// The depth of this frame's scope of `lock`.
    #[inline(always)]
    #[must_use]
    pub fn find(&self, state: State, lock: &Lock, frame: Frame) -> Option<usize> {
        (0..state.depth()).rfind(|&depth| self.scope(depth).mode_of(lock).is_some() && self.scope(depth).frame.load(Relaxed) == frame.0)
    }

    /// The merged mode of the open scopes of `lock`; `Bits::NONE` if there is none.
    #[inline(always)]
    #[must_use]
    pub fn mode(&self, state: State, lock: &Lock) -> Bits {
        self.all(state).filter_map(|scope| scope.mode_of(lock)).fold(Bits::NONE, Bits::merged)
    }

    /// Opens a scope, or gives the frame's open one the new label and the stronger mode. `None`: no room.
    #[inline(always)]
    #[must_use]
    pub fn push(&self, state: State, lock: &Lock, mode: Bits, origin: Origin) -> Option<State> {
        if let Some(scope) = self.find(state, lock, origin.frame).map(|depth| self.scope(depth)) {
            scope.set(lock, mode.or(scope.mode_of(lock)?), origin);
            return Some(state);
        }
        let scope = self.open.get(state.depth())?;
        scope.set(lock, mode, origin);
        scope.pinned.store(0, Relaxed);
        Some(State(state.0 + SCOPE))
    }

    /// Removes the scope at this depth. Its entries stay.
    #[inline(always)]
    #[must_use]
    pub fn remove(&self, state: State, depth: usize) -> State {
        for above in depth + 1..state.depth() {
            let (from, to) = (self.scope(above), self.scope(above - 1));
            to.set(from.lock(), Bits(from.key.load(Relaxed) & LOW), from.origin());
            to.pinned.store(from.pinned.load(Relaxed), Relaxed);
        }
        let rest = State(state.0 - SCOPE);
        if rest.depth() == 0 { rest.unpinned() } else { rest }
    }

    /// Where an entry is.
    #[inline(always)]
    #[must_use]
    pub fn cell(&self, index: Index) -> &AtomicU32 {
        &self.entries[index.0 as usize % MAX_ENTRIES]
    }

    /// An entry.
    #[inline(always)]
    #[must_use]
    pub fn entry(&self, index: Index) -> Entry {
        Entry(self.cell(index).load(Acquire))
    }

    /// Any thread: an entry that conflicts with `wanted`. `slot` is this record's.
    #[must_use]
    pub fn blocker(&self, slot: Slot, wanted: Entry) -> Option<Blocker> {
        let rival = wanted.rival();
        State(USED).used().map(|index| Blocker { slot, index, entry: self.entry(index) }).find(|found| found.entry.covers(rival))
    }

    /// Any thread: the reservations. `slot` is this record's.
    pub fn reservations(&self, slot: Slot) -> impl Iterator<Item = Blocker> {
        State(USED).used().map(move |index| Blocker { slot, index, entry: self.entry(index) }).filter(|found| found.entry.is_reservation())
    }

    /// Whether the thread has `wanted` for `lock`.
    #[inline(always)]
    #[must_use]
    pub fn has(&self, state: State, lock: &Lock, wanted: Entry) -> bool {
        state.used().any(|index| self.entry(index).covers(wanted) && core::ptr::eq(self.lock_of(index), lock))
    }

    /// The same for the highest entry in use only, which is mostly the latest.
    #[inline(always)]
    #[must_use]
    #[cfg(not(feature = "loom"))]
    pub(crate) fn has_last(&self, lock: &Lock, wanted: Entry) -> bool {
        let last = (self.state().0 & USED).checked_ilog2().map(Index);
        last.is_some_and(|index| self.entry(index).covers(wanted) && core::ptr::eq(self.lock_of(index), lock))
    }

    /// The plan's lock that an entry in use belongs to.
    #[inline(always)]
    #[must_use]
    pub fn lock_of(&self, index: Index) -> &'static Lock {
        Lock::at(self.origins[index.0 as usize % MAX_ENTRIES].0.load(Relaxed))
    }

    /// Any thread: the outermost scope of a lock for which the thread has an entry.
    #[must_use]
    pub fn outermost(&self, lock: &Lock) -> Option<&Scope> {
        // Hidden from the optimizer, which would unroll the search.
        core::hint::black_box(self.open.as_slice()).iter().find(|scope| scope.mode_of(lock).is_some())
    }

    /// Its label.
    #[must_use]
    pub fn label(&self, lock: &Lock) -> Option<u32> {
        self.outermost(lock).map(|scope| scope.origin().label)
    }

    /// Gives the first entry to `lock` while no other is in use. Its stale age is right: older than all that follow.
    #[inline(always)]
    pub fn assign_first(&self, lock: &Lock) {
        self.origins[0].0.store(lock.address(), Relaxed);
    }

    /// Gives a vacant entry to `lock`.
    #[inline(always)]
    #[must_use]
    pub fn assign(&self, state: State, index: Index, lock: &Lock) -> State {
        let (owner, age) = &self.origins[index.0 as usize % MAX_ENTRIES];
        owner.store(lock.address(), Relaxed);
        age.store(self.tick().0, Relaxed);
        State(state.0 | 1 << index.0)
    }

    /// Any thread: whether an entry belongs to a precaution.
    #[must_use]
    pub fn is_of_precaution(&self, index: Index) -> bool {
        self.origins[index.0 as usize % MAX_ENTRIES].0.load(Relaxed) != 0 && self.lock_of(index).is_precaution()
    }

    /// When all entries are in use: the oldest of a precaution, or else the oldest.
    #[must_use]
    pub fn oldest(&self) -> Index {
        // One word: a walk calls this at each element, and copies of a tuple's padding would take most of its time.
        let age =
            |index: &Index| u64::from(!self.is_of_precaution(*index)) << 63 | self.origins[index.0 as usize % MAX_ENTRIES].1.load(Relaxed);
        State(USED).used().min_by_key(age).unwrap_or(Index(0))
    }

    #[inline(always)]
    fn tick(&self) -> Tick {
        let now = self.clock.load(Relaxed) + 1;
        self.clock.store(now, Relaxed);
        Tick(now)
    }

    /// Records a pin in the state `ONE_SCOPE`.
    #[inline(always)]
    #[must_use]
    #[cfg(not(feature = "loom"))]
    pub(crate) fn pin_first(&self) -> State {
        self.scope(0).pinned.store(self.tick().0, Relaxed);
        self.later.clear();
        State(SCOPE | PINNED)
    }

    /// Records a pin in the open scopes of `lock`.
    #[inline(always)]
    #[must_use]
    pub fn pin(&self, state: State, lock: &Lock) -> State {
        let (now, mut after) = (self.tick(), state);
        for scope in self.all(state) {
            if scope.mode_of(lock).is_some() {
                scope.pinned.store(now.0, Relaxed);
                after.0 |= PINNED;
            } else if !state.is_pinned() {
                scope.pinned.store(0, Relaxed);
            }
        }
        if !state.is_pinned() {
            self.later.clear();
        }
        after
    }

    /// After a pin: the thread has locked `mutex`.
    #[inline(always)]
    pub fn locked(&self, mutex: usize) {
        self.later.push(mutex, Tick(self.clock.load(Relaxed)));
    }

    /// After a pin: the thread is about to unlock `mutex`. Returns the locks that pinned it.
    #[inline(always)]
    pub fn unlocking(&self, state: State, mutex: usize) -> impl Iterator<Item = &'static Lock> {
        let locked = self.later.remove(mutex);
        self.all(state).filter(move |scope| Tick(scope.pinned.load(Relaxed)) > locked).map(Scope::lock)
    }

    /// The common case of `unlocking`, with the reservation: there is one scope, and it involves no other mutex. Returns whether that scope
    /// has pinned `mutex`. `None`: it is another case, and nothing has changed.
    #[inline(always)]
    #[must_use]
    pub fn unlocking_only(&self, mutex: usize) -> Option<bool> {
        let (state, first) = (self.state(), Index(0));
        let locked = self.later.only(mutex).filter(|_| state.without(first) == State(SCOPE | PINNED))?;
        let is_pinned = Tick(self.scope(0).pinned.load(Relaxed)) > locked;
        if is_pinned && state == State(SCOPE | PINNED) {
            self.begin();
            self.assign_first(self.scope(0).lock());
            self.cell(first).store(Entry::reservation(mutex).0, Release);
            self.commit(State(SCOPE | PINNED | 1));
        } else if is_pinned && !self.entry(first).covers(Entry::reservation(mutex)) {
            return None;
        }
        self.later.clear();
        Some(is_pinned)
    }

    /// Forgets all scopes and entries, and wakes nobody.
    pub fn clear(&self) {
        self.entries.iter().for_each(|entry| entry.store(0, Release));
        self.commit(State::IDLE);
    }
}
