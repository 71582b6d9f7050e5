//! Records coverage in the control page (`explorer::protocol::sites`): which sites ran, and which conflicted with another thread.
//!
//! Two uses of a byte or a lock conflict if one writes, and each thread was created and not yet joined at the other's use. A conflict marks
//! every site on both call stacks, so wrappers and library code need not be recognized. The stacks are inferred from the function that each
//! site is in, so recursive calls collapse into one frame.

use alloc::vec::Vec;
use core::cell::{Cell, RefCell};
use core::sync::atomic::AtomicU64;
use core::sync::atomic::Ordering::Relaxed;

use explorer::protocol::sites::{FUNCTION, MET, RAN, find};
use model::event::{Event, EventKind, Range};
use model::ids::{SiteKey, ThreadId};
use model::pair::Rw;

use crate::engine::host::control;
use crate::gate::objects::AddressMap;
use crate::gate::shadow::{BLOCK_BYTES, parts};

#[derive(Default)]
pub(crate) struct Coverage {
    /// Empty unless coverage is measured.
    table: Cell<&'static [AtomicU64]>,
    execution: RefCell<Execution>,
}

#[derive(Default)]
struct Execution {
    threads: Vec<Thread>,
    /// How many threads have been created. It serves as the time.
    created: u32,
    unjoined: u32,
    /// The initial thread's frames when it first creates another. An execution that skips the common prefix goes on from these.
    first_calls: Vec<Frame>,
    /// Indices of `uses`, by block.
    blocks: AddressMap,
    /// Only the first `used` are of this execution.
    uses: Vec<Vec<Use>>,
    used: u32,
}

#[derive(Clone, Default)]
struct Thread {
    /// When it was created; `None` once it is joined.
    since: Option<u32>,
    calls: Vec<Frame>,
}

#[derive(Clone, Copy)]
struct Frame {
    function: u64,
    slot: &'static AtomicU64,
}

/// Some bytes of a block, as one thread has used them.
#[derive(Clone, Copy)]
struct Use {
    bytes: u64,
    thread: ThreadId,
    time: u32,
    writes: bool,
    /// A site that has had no conflict so far.
    slot: Option<&'static AtomicU64>,
}

impl Coverage {
    /// An execution begins, perhaps in a new process.
    pub(crate) fn begin(&self) {
        let has_moved = !core::ptr::eq(self.table.replace(control::sites()), self.table.get());
        if self.is_on() {
            let mut execution = self.execution.borrow_mut();
            execution.first_calls.retain(|_| !has_moved);
            (execution.created, execution.unjoined, execution.used) = (0, 0, 0);
            execution.blocks.clear();
            drop(execution);
            self.start(ThreadId(0));
        }
    }

    #[inline(always)]
    pub(crate) fn is_on(&self) -> bool {
        !self.table.get().is_empty()
    }

    /// Whether an access to memory that is not shared would show nothing new. It makes no call.
    #[inline(always)]
    pub(crate) fn knows(&self, site: SiteKey) -> bool {
        let table = self.table.get();
        let is_known = |(_, content): (usize, u64)| content == 0 || content & RAN != 0;
        table.is_empty() || is_known(find(site, table.len(), |slot| table.get(slot).map_or(0, |own| own.load(Relaxed))))
    }

    /// A thread has come to a site.
    #[inline(always)]
    pub(crate) fn pass(&self, site: SiteKey) {
        if !self.knows(site) {
            self.frame(site);
        }
    }

    /// A thread makes a call.
    #[inline(never)]
    pub(crate) fn call(&self, thread: ThreadId, site: SiteKey) {
        if let Some(frame) = self.frame(site) {
            let thread = &mut self.execution.borrow_mut().threads[thread.index()];
            thread.return_to(frame);
            thread.calls.push(frame);
        }
    }

    /// A thread accesses shared memory.
    #[inline(never)]
    pub(crate) fn access(&self, thread: ThreadId, site: SiteKey, range: Range, rw: Rw) {
        let (execution, frame) = (&mut *self.execution.borrow_mut(), self.frame(site));
        let own = &mut execution.threads[thread.index()];
        // What a call is handed has the call's site.
        let frame = frame.filter(|frame| own.calls.last().is_none_or(|call| !core::ptr::eq(call.slot, frame.slot)));
        frame.into_iter().for_each(|frame| own.return_to(frame));
        execution.add(thread, frame, range, rw);
    }

    /// A thread has performed a step.
    #[inline(never)]
    pub(crate) fn step(&self, thread: ThreadId, event: &Event) {
        use EventKind::{Broadcast, Join, Lock, ReadLock, Signal, TimedLock, TryLock, TryReadLock, WaitReacquire, WaitRelease};
        let execution = &mut *self.execution.borrow_mut();
        let rw = match event.kind {
            Lock | TryLock | TimedLock | WaitReacquire | Signal | Broadcast => Rw::Write,
            ReadLock | TryReadLock | WaitRelease { .. } => Rw::Read,
            Join { child } => {
                execution.unjoined -= u32::from(execution.threads.get_mut(child.index()).and_then(|own| own.since.take()).is_some());
                return;
            }
            _ => return,
        };
        event.range.into_iter().for_each(|object| execution.add(thread, None, Range { length: 1, ..object }, rw));
    }

    /// A thread is created.
    pub(crate) fn start(&self, thread: ThreadId) {
        let Execution { threads, created, unjoined, first_calls, .. } = &mut *self.execution.borrow_mut();
        match *created {
            1 if threads[0].calls.is_empty() => threads[0].calls.clone_from(first_calls),
            1 => first_calls.clone_from(&threads[0].calls),
            _ => {}
        }
        (*created, *unjoined) = (*created + 1, *unjoined + 1);
        threads.resize(threads.len().max(thread.index() + 1), Thread::default());
        threads[thread.index()].since = Some(*created);
        threads[thread.index()].calls.clear();
    }

    /// Memory was allocated, which has no past.
    pub(crate) fn renew(&self, range: Range) {
        let Execution { blocks, uses, used, .. } = &mut *self.execution.borrow_mut();
        let mut forget = |block: u32, bytes: u64| uses[block as usize].iter_mut().for_each(|one| one.bytes &= !bytes);
        if u64::from(range.length) / BLOCK_BYTES <= u64::from(*used) + BLOCK_BYTES {
            parts(range).for_each(|(at, bytes)| blocks.get(at - at % BLOCK_BYTES).into_iter().for_each(|block| forget(block, bytes)));
        } else {
            blocks.iter().filter(|&(address, _)| range.overlaps(Range { address, length: 1 })).for_each(|(_, all)| forget(all, u64::MAX));
        }
    }

    /// Marks a site as run. `None` if it is not in the table.
    #[inline]
    fn frame(&self, site: SiteKey) -> Option<Frame> {
        let table = self.table.get();
        let (slot, content) = find(site, table.len(), |slot| table[slot].load(Relaxed));
        (content != 0).then(|| Frame { function: content & FUNCTION, slot: &table[slot] }).inspect(|frame| mark(frame.slot, RAN))
    }
}

impl Thread {
    /// The thread is at a site of this function, so that function's last call has ended.
    #[inline]
    fn return_to(&mut self, frame: Frame) {
        if let Some(depth) = self.calls.iter().rposition(|call| call.function == frame.function) {
            self.calls.truncate(depth);
        }
    }
}

impl Execution {
    /// Notes a use by a thread's calls, and by the access `within` them.
    fn add(&mut self, thread: ThreadId, within: Option<Frame>, range: Range, rw: Rw) {
        let Some(since) = self.threads[thread.index()].since.filter(|_| self.unjoined > 1) else { return };
        for (address, bytes) in parts(range) {
            let block = self.block(address - address % BLOCK_BYTES);
            let (uses, threads, mut has_met) = (&mut self.uses[block], &self.threads, false);
            let new = Use { bytes, thread, time: self.created, writes: rw.writes(), slot: None };
            for old in uses.iter().filter(|old| old.bytes & bytes != 0 && old.thread != thread && (old.writes || new.writes)) {
                if since <= old.time && threads[old.thread.index()].since.is_some_and(|created| created <= old.time) {
                    old.slot.into_iter().for_each(|slot| mark(slot, MET));
                    has_met = true;
                }
            }
            let slots = threads[thread.index()].calls.iter().chain(&within).map(|frame| frame.slot);
            for slot in slots.filter(|slot| slot.load(Relaxed) & MET == 0) {
                if has_met { mark(slot, MET) } else { keep(uses, Use { slot: Some(slot), ..new }) }
            }
            keep(uses, new);
        }
    }

    fn block(&mut self, address: u64) -> usize {
        let index = self.blocks.get(address).unwrap_or(self.used) as usize;
        if index == self.used as usize {
            self.blocks.insert(address, self.used);
            self.uses.resize(self.uses.len().max(index + 1), Vec::new());
            self.uses[index].clear();
            self.used += 1;
        }
        index
    }
}

/// Adds a use, or joins it to one that differs only in its bytes or that it outdates.
#[inline]
fn keep(uses: &mut Vec<Use>, new: Use) {
    let kind = |one: &Use| (one.thread, one.writes, one.slot.map(core::ptr::from_ref));
    match uses.iter_mut().rfind(|old| kind(old) == kind(&new) && (old.time == new.time || old.bytes & !new.bytes == 0)) {
        Some(old) => *old = Use { bytes: old.bytes | new.bytes, ..new },
        None => uses.push(new),
    }
}

#[inline]
fn mark(slot: &AtomicU64, bit: u64) {
    slot.store(slot.load(Relaxed) | bit, Relaxed);
}
