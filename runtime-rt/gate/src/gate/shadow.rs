//! Shadow memory that finds shared bytes: those that two threads access in one execution, at least one of them writing.
//!
//! Each 64 bytes of memory have a [`Block`] of masks with a bit for each byte, so an access within them costs the same whatever its size.
//! Blocks are found by their page, and emptied when an execution first touches them.
//!
//! Freeing memory counts as writing it. In a heap block over 4 KiB, this covers only the parts that some execution has accessed before.
//!
//! Sharing only grows, so exploring again with what was learned reaches a fixpoint.
//!
//! For the race detector, a block also has what the running thread has read and written of it in the *stretch* since its last step.

use alloc::boxed::Box;
use alloc::vec::Vec;
use core::cell::Cell;

use model::event::Range;
use model::ids::ThreadId;
use model::pair::Rw;

use super::objects::AddressMap;
use super::owners::Owners;

/// Of larger blocks that are given back, only what is known already is noted.
const SMALL: u32 = 4096;
pub(crate) const BLOCK_BYTES: u64 = 64;
const PAGE_BYTES: u64 = 4096;
/// Pages that are found without a search.
const RECENT: usize = 512;
/// The part of a stamp that is a thread's number; the rest numbers an execution.
const THREAD: u64 = 0xffff;

/// What is known of 64 bytes. All but the last two fields are about the execution of the stamp, as the thread of the stamp sees it.
#[derive(Clone, Default)]
#[repr(align(64))]
struct Block {
    /// The execution and the thread that touched it last; 0 if none ever did.
    stamp: Cell<u64>,
    /// Touched by that thread. May lack bytes that are `foreign`.
    own: Cell<u64>,
    /// Touched by another thread.
    foreign: Cell<u64>,
    written: Cell<u64>,
    /// Given back to the heap, and not handed out again.
    freed: Cell<u64>,
    /// Shared in some execution.
    shared: Cell<u64>,
    /// Read, and written, in the current stretch.
    remembered: [Cell<u64>; 2],
}

const _: () = assert!(size_of::<Block>() == 64, "one cache line");

type Page = [Block; 64];

/// Bytes of one block that were just touched.
#[derive(Clone, Copy)]
pub(crate) struct Touched(&'static Block, u64);

/// What is known of all memory that was touched.
pub(crate) struct Shadow {
    /// The current execution's part of a stamp.
    execution: u64,
    /// Pages with their numbers, by [`recent`].
    recent: [(u64, &'static Page); RECENT],
    pages: Vec<&'static Page>,
    index: AddressMap,
    owners: Owners,
    /// The blocks of which something is remembered.
    stretch: Vec<&'static Block>,
    grown: bool,
    /// The execution whose touches all others begin with.
    prefix: Option<u64>,
    /// The blocks of the prefix that this execution has touched, each as it was.
    undo: Vec<(&'static Block, Block)>,
}

impl Default for Shadow {
    fn default() -> Self {
        let (recent, index) = ([(u64::MAX, new_page()); RECENT], AddressMap::default());
        let (pages, owners, stretch, undo) = Default::default();
        Self { execution: THREAD + 1, recent, pages, index, owners, stretch, grown: false, prefix: None, undo }
    }
}

impl Shadow {
    /// A new execution begins: nothing has been touched, except by the prefix.
    pub(crate) fn begin(&mut self) {
        self.execution += THREAD + 1;
        self.grown = false;
        self.owners.clear();
        self.end_stretch();
        for (block, before) in self.undo.drain(..) {
            block.reset(&before);
        }
    }

    /// Every execution from now on begins with what this one has touched so far, which one thread did.
    pub(crate) fn keep_prefix(&mut self) {
        self.prefix = Some(self.execution);
        self.execution += THREAD + 1;
    }

    /// Between executions: undoes [`Shadow::keep_prefix`].
    pub(crate) fn forget_prefix(&mut self) {
        self.prefix = None;
    }

    /// Whether this execution found more shared memory than those before it.
    pub(crate) fn has_grown(&self) -> bool {
        self.grown
    }

    /// Takes memory for shared that another exploration found to be.
    pub(crate) fn share(&mut self, ranges: &[Range]) {
        for (address, bytes) in ranges.iter().flat_map(|range| parts(*range)) {
            let block = self.block(address);
            self.renew(block);
            add(&block.shared, bytes);
        }
    }

    /// Counts an address as touched in an earlier execution.
    pub(crate) fn know(&mut self, address: u64) {
        self.block(address).stamp.update(|stamp| stamp.max(1));
    }

    /// All memory that is known to be shared, in ascending order.
    pub(crate) fn shared(&self) -> Vec<Range> {
        let mut pages: Vec<(u64, u32)> = self.index.iter().collect();
        pages.sort_unstable();
        let mut ranges: Vec<Range> = Vec::new();
        for (number, slot) in pages {
            let blocks = (0..).map(|at| number * PAGE_BYTES + at * BLOCK_BYTES).zip(self.pages[slot as usize]);
            for (start, block) in blocks.filter(|(_, block)| block.shared.get() != 0) {
                for address in (0..BLOCK_BYTES).filter(|bit| block.shared.get() >> bit & 1 != 0).map(|bit| start + bit) {
                    match ranges.last_mut() {
                        Some(last) if last.address + u64::from(last.length) == address => last.length += 1,
                        _ => ranges.push(Range { address, length: 1 }),
                    }
                }
            }
        }
        ranges
    }

    /// Notes an access if that is quick and shows nothing: its memory is not freed, and is not shared unless that `is_no_matter`.
    #[inline(always)]
    pub(crate) fn touch_quickly(&self, thread: ThreadId, range: Range, rw: Rw, is_no_matter: impl FnOnce() -> bool) -> Option<Touched> {
        let (first, more) = (range.address % BLOCK_BYTES, u64::from(range.length.wrapping_sub(1)));
        let (number, page) = &self.recent[recent(range.address / PAGE_BYTES)];
        if first + more >= BLOCK_BYTES || *number != range.address / PAGE_BYTES {
            return None;
        }
        let block = within(page, range.address);
        if block.stamp.get() != self.stamp(thread) {
            return None;
        }
        let bytes = (2_u64 << more).wrapping_sub(1) << first;
        let news = block.foreign.get() & if rw.writes() { u64::MAX } else { block.written.get() };
        if bytes & (news | block.shared.get()) != 0 && (bytes & news & !block.shared.get() != 0 || !is_no_matter()) {
            return None;
        }
        if bytes & block.freed.get() != 0 {
            return None;
        }
        add(&block.own, bytes);
        if rw.writes() {
            add(&block.written, bytes);
        }
        Some(Touched(block, bytes))
    }

    /// Remembers an access until the stretch ends or its memory is freed; whether any of its bytes is new for its kind.
    #[inline]
    pub(crate) fn remember(&mut self, range: Range, rw: Rw) -> bool {
        let mut is_new = false;
        for (address, bytes) in parts(range) {
            let block = self.block(address);
            if block.remembered.iter().all(|known| known.get() == 0) {
                self.stretch.push(block);
            }
            is_new |= !Touched(block, bytes).repeats(rw);
            add(&block.remembered[usize::from(rw.writes())], bytes);
        }
        is_new
    }

    /// Forgets what was remembered.
    #[inline]
    pub(crate) fn end_stretch(&mut self) {
        self.stretch.drain(..).flat_map(|block| &block.remembered).for_each(|known| known.set(0));
    }

    /// Notes an access; whether it is to memory that is known to be shared.
    #[inline]
    pub(crate) fn touch(&mut self, thread: ThreadId, range: Range, rw: Rw) -> bool {
        let mut shared = false;
        for (address, bytes) in parts(range) {
            let block = self.block(address);
            shared |= self.touch_block(thread, block, bytes, rw);
        }
        shared
    }

    /// Notes that a block is about to be given back; whether any of it is known to be shared.
    pub(crate) fn touch_all(&mut self, thread: ThreadId, block: Range) -> bool {
        if block.length <= SMALL {
            return self.touch(thread, block, Rw::Write);
        }
        let mut shared = false;
        self.each_known(block, |shadow, block, bytes| shared |= shadow.touch_block(thread, block, bytes, Rw::Write));
        shared
    }

    /// A block was given back, after [`Shadow::touch_all`], or is handed out.
    pub(crate) fn mark(&mut self, block: Range, freed: bool) {
        self.each_known(block, |shadow, block, bytes| {
            shadow.renew(block);
            block.remembered.iter().for_each(|known| known.set(known.get() & !bytes));
            block.freed.set(if freed { block.freed.get() | bytes } else { block.freed.get() & !bytes });
        });
    }

    /// Whether the byte at this address was given back.
    #[inline]
    pub(crate) fn is_freed(&mut self, address: u64) -> bool {
        self.page(address / PAGE_BYTES).map(|page| within(page, address)).is_some_and(|block| {
            let execution = block.stamp.get() & !THREAD;
            block.freed.get() >> (address % BLOCK_BYTES) & 1 != 0 && (execution == self.execution || Some(execution) == self.prefix)
        })
    }

    #[inline]
    fn stamp(&self, thread: ThreadId) -> u64 {
        self.execution | u64::from(thread.0)
    }

    #[inline]
    fn page(&mut self, number: u64) -> Option<&'static Page> {
        let entry = &mut self.recent[recent(number)];
        if entry.0 != number {
            *entry = (number, self.pages[self.index.get(number)? as usize]);
        }
        Some(entry.1)
    }

    #[inline]
    fn block(&mut self, address: u64) -> &'static Block {
        let number = address / PAGE_BYTES;
        within(self.page(number).unwrap_or_else(|| self.add_page(number)), address)
    }

    #[cold]
    fn add_page(&mut self, number: u64) -> &'static Page {
        let page = new_page();
        self.index.insert(number, u32::try_from(self.pages.len()).unwrap_or(u32::MAX));
        self.pages.push(page);
        self.recent[recent(number)] = (number, page);
        page
    }

    /// Visits the blocks of a range that were ever touched, each with its bytes in the range. Programs take away hundreds of megabytes at a
    /// time, of which few were ever touched: then it is the known pages that are gone through, not the range.
    #[inline]
    fn each_known(&mut self, range: Range, mut visit: impl FnMut(&mut Self, &'static Block, u64)) {
        let is_small = u64::from(range.length) / BLOCK_BYTES <= self.pages.len() as u64 + BLOCK_BYTES;
        let known = if is_small { Vec::new() } else { self.known_pages(range) };
        for &range in if is_small { core::slice::from_ref(&range) } else { &known } {
            for (address, bytes) in parts(range) {
                let block = self.page(address / PAGE_BYTES).map(|page| within(page, address));
                if let Some(block) = block.filter(|block| block.stamp.get() != 0) {
                    visit(self, block, bytes);
                }
            }
        }
    }

    /// The parts of a range in pages that were ever touched.
    #[cold]
    fn known_pages(&self, range: Range) -> Vec<Range> {
        let end = range.address.saturating_add(u64::from(range.length));
        let clip = |(number, _): (u64, u32)| {
            let (from, to) = (range.address.max(number * PAGE_BYTES), end.min((number + 1).saturating_mul(PAGE_BYTES)));
            (from < to).then(|| Range { address: from, length: u32::try_from(to - from).unwrap_or(0) })
        };
        self.index.iter().filter_map(clip).collect()
    }

    /// Makes a block one of this execution.
    #[inline]
    fn renew(&mut self, block: &'static Block) {
        let (execution, thread) = (block.stamp.get() & !THREAD, block.stamp.get() & THREAD);
        if execution == self.execution {
            return;
        }
        if Some(execution) == self.prefix {
            self.undo.push((block, block.clone()));
        } else {
            block.reset(&Block::default());
        }
        block.stamp.set(self.execution | thread);
    }

    #[inline]
    fn touch_block(&mut self, thread: ThreadId, block: &'static Block, bytes: u64, rw: Rw) -> bool {
        if block.stamp.get() != self.stamp(thread) {
            self.begin_turn(thread, block);
        }
        add(&block.own, bytes);
        add(&block.written, if rw.writes() { bytes } else { 0 });
        let new = bytes & block.foreign.get() & block.written.get() & !block.shared.get();
        self.grown |= new != 0;
        add(&block.shared, new);
        bytes & block.shared.get() != 0
    }

    /// Turns a block to the view of a thread.
    #[inline(never)]
    fn begin_turn(&mut self, thread: ThreadId, block: &'static Block) {
        self.renew(block);
        let (last, thread) = (block.stamp.replace(self.stamp(thread)) & THREAD, u64::from(thread.0));
        let (own, foreign) = (block.own.get(), block.foreign.get());
        if last == thread || own | foreign == 0 {
            return;
        }
        let number = core::ptr::from_ref(block).addr() / size_of::<Block>();
        let alone = self.owners.hand_over(number, [own, foreign], last, thread);
        block.own.set(alone);
        block.foreign.set((own | foreign) & !alone);
    }
}

impl Touched {
    /// Whether they were [remembered](Shadow::remember) with an access of this kind.
    #[inline(always)]
    pub(crate) fn repeats(self, rw: Rw) -> bool {
        let Self(block, bytes) = self;
        bytes & !block.remembered[usize::from(rw.writes())].get() == 0
    }
}

impl Block {
    /// Becomes like another block in what is about its execution.
    #[inline]
    fn reset(&self, to: &Self) {
        self.stamp.set(to.stamp.get());
        self.own.set(to.own.get());
        self.foreign.set(to.foreign.get());
        self.written.set(to.written.get());
        self.freed.set(to.freed.get());
    }
}

/// Pages live as long as the engine, which is never dropped.
fn new_page() -> &'static Page {
    Box::leak(Box::new(core::array::from_fn(|_| Block::default())))
}

#[inline]
fn add(mask: &Cell<u64>, bytes: u64) {
    mask.set(mask.get() | bytes);
}

/// The place of a page among the recent ones. Heaps and stacks of threads lie a power of two apart, so the low bits would not do.
#[inline]
fn recent(number: u64) -> usize {
    let low = u32::try_from(number & u64::from(u32::MAX)).unwrap_or(0);
    (low.wrapping_mul(0x9e37_79b9) >> (u32::BITS - RECENT.ilog2())) as usize
}

#[inline]
fn within(page: &Page, address: u64) -> &Block {
    &page[usize::try_from(address % PAGE_BYTES / BLOCK_BYTES).unwrap_or(0)]
}

/// The part of a range in each block: its address, and its bytes as a mask.
#[inline]
pub(crate) fn parts(range: Range) -> impl Iterator<Item = (u64, u64)> {
    let (mut at, mut left) = (range.address, u64::from(range.length));
    core::iter::from_fn(move || {
        let (address, first) = (at, at % BLOCK_BYTES);
        let length = left.min(BLOCK_BYTES - first);
        (at, left) = (at.wrapping_add(length), left - length);
        (length > 0).then(|| (address, u64::MAX >> (BLOCK_BYTES - length) << first))
    })
}

#[cfg(test)]
mod tests;
