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
mod tests {
    use super::*;

    const A: ThreadId = ThreadId(0);
    const B: ThreadId = ThreadId(1);

    fn check(accesses: &[(ThreadId, u64, Rw)], expected: bool) {
        let mut shadow = Shadow::default();
        shadow.begin();
        for &(thread, address, rw) in accesses {
            shadow.touch(thread, Range { address, length: 4 }, rw);
        }
        assert_eq!(shadow.has_grown(), expected, "{accesses:?}");
        shadow.begin();
        let again = accesses.iter().any(|&(_, address, _)| shadow.touch(A, Range { address, length: 4 }, Rw::Read));
        assert_eq!(again, expected, "{accesses:?}");
    }

    #[test]
    fn memory_is_shared_when_two_threads_touch_it_and_one_writes() {
        check(&[(A, 0, Rw::Write), (B, 0, Rw::Read)], true);
        check(&[(A, 0, Rw::Read), (B, 0, Rw::Update)], true);
        check(&[(A, 0, Rw::Write), (A, 0, Rw::Read)], false);
        check(&[(A, 0, Rw::Read), (B, 0, Rw::Read)], false);
        check(&[(A, 0, Rw::Write), (B, 4, Rw::Write)], false);
        check(&[(A, 0, Rw::Write), (B, 3, Rw::Write)], true);
        check(&[(A, 62, Rw::Write), (B, 64, Rw::Write)], true);
    }

    #[test]
    fn who_gives_memory_back_writes_to_it_until_it_is_handed_out_again() {
        let mut shadow = Shadow::default();
        shadow.begin();
        let (block, inside) = (Range { address: 120, length: 100 }, Range { address: 200, length: 4 });
        shadow.touch(A, inside, Rw::Read);
        assert!(shadow.touch_all(B, block), "another thread read it");
        let freed = |shadow: &mut Shadow| [119, 120, 200, 219, 220].map(|address| shadow.is_freed(address));
        assert_eq!(freed(&mut shadow), [false; 5], "only about to be given back");
        shadow.mark(block, true);
        assert_eq!(freed(&mut shadow), [false, true, true, true, false]);
        shadow.mark(Range { address: 100, length: 28 }, false);
        assert_eq!(freed(&mut shadow), [false, false, true, true, false]);
        shadow.begin();
        assert_eq!(freed(&mut shadow), [false; 5], "of this execution only");
    }

    #[test]
    fn of_a_large_block_only_what_was_touched_is_noted() {
        let mut shadow = Shadow::default();
        shadow.begin();
        let block = Range { address: 0, length: 1 << 20 };
        shadow.touch(A, Range { address: 5000, length: 4 }, Rw::Write);
        assert!(shadow.touch_all(B, block));
        shadow.mark(block, true);
        assert_eq!([5000, 9000].map(|address| shadow.is_freed(address)), [true, false]);
        shadow.mark(block, false);
        for (range, freed) in [
            (Range { address: 5001, length: u32::MAX }, [false, true]),
            (Range { address: 5002, length: 1 << 20 }, [false, false]),
            (Range { address: 2000, length: 3002 }, [true, true]),
            (Range { address: 2000, length: 3001 }, [true, false]),
        ] {
            shadow.mark(range, true);
            assert_eq!([5000, 5001].map(|address| shadow.is_freed(address)), freed, "{range:?}");
            shadow.mark(block, false);
        }
        assert_eq!(shadow.pages.len(), 1);
    }

    #[test]
    fn what_one_found_another_takes_for_shared() {
        let mut first = Shadow::default();
        first.begin();
        for (thread, address, length) in [(A, 62, 4), (B, 60, 8), (A, 200, 1), (B, 200, 1)] {
            first.touch(thread, Range { address, length }, Rw::Write);
        }
        let shared = first.shared();
        assert_eq!(shared, [Range { address: 62, length: 4 }, Range { address: 200, length: 1 }]);
        let mut second = Shadow::default();
        second.share(&shared);
        second.begin();
        assert!(second.touch(A, Range { address: 64, length: 1 }, Rw::Read));
        assert!(!second.touch(A, Range { address: 61, length: 1 }, Rw::Read));
        second.touch(B, Range { address: 62, length: 4 }, Rw::Write);
        assert!(!second.has_grown());
        assert_eq!(second.shared(), shared);
    }

    #[test]
    fn touches_of_different_executions_do_not_meet() {
        let mut shadow = Shadow::default();
        let range = Range { address: 128, length: 8 };
        shadow.begin();
        shadow.touch(A, range, Rw::Write);
        shadow.begin();
        shadow.touch(B, range, Rw::Write);
        assert!(!shadow.has_grown());
    }

    #[test]
    fn threads_that_take_turns_in_a_block_keep_their_own_bytes() {
        const C: ThreadId = ThreadId(2);
        let (read, write) = (Rw::Read, Rw::Write);
        check(&[(A, 0, write), (B, 4, write), (C, 8, write), (A, 0, write), (C, 8, read), (B, 4, read)], false);
        check(&[(A, 0, read), (B, 0, read), (C, 8, read), (A, 0, write)], true);
        check(&[(A, 0, read), (B, 4, read), (A, 8, write), (B, 4, write), (C, 8, read)], true);
    }

    #[test]
    fn a_quick_touch_leaves_all_that_matters_to_the_full_one() {
        let mut shadow = Shadow::default();
        shadow.begin();
        let at = |address| Range { address, length: 4 };
        let quickly = |shadow: &Shadow, thread, address, rw| shadow.touch_quickly(thread, at(address), rw, || false).is_some();
        assert!(!quickly(&shadow, A, 0, Rw::Read), "an unknown block");
        shadow.touch(A, at(0), Rw::Read);
        assert!(quickly(&shadow, A, 4, Rw::Write) && !quickly(&shadow, A, 62, Rw::Read) && !quickly(&shadow, B, 0, Rw::Read));
        shadow.touch(B, at(0), Rw::Read);
        assert!(quickly(&shadow, B, 0, Rw::Read) && !quickly(&shadow, B, 0, Rw::Write) && !quickly(&shadow, B, 4, Rw::Read));
        assert!(shadow.touch(B, at(4), Rw::Read), "the quick write counts");
        assert!(!quickly(&shadow, B, 4, Rw::Read) && shadow.touch_quickly(B, at(4), Rw::Read, || true).is_some());
        shadow.mark(at(4), true);
        assert!(shadow.touch_quickly(B, at(4), Rw::Read, || true).is_none());
    }

    #[test]
    fn an_access_repeats_only_those_of_its_kind_since_the_last_step_and_allocation() {
        let mut shadow = Shadow::default();
        let at = |address, length| Range { address, length };
        shadow.begin();
        shadow.touch(A, at(0, 128), Rw::Write);
        let mut are_new = |accesses: [(Range, Rw); 3]| accesses.map(|(range, rw)| shadow.remember(range, rw));
        assert_eq!(are_new([(at(60, 8), Rw::Read), (at(64, 4), Rw::Read), (at(64, 8), Rw::Read)]), [true, false, true]);
        assert_eq!(are_new([(at(64, 4), Rw::Write), (at(64, 4), Rw::Update), (at(60, 8), Rw::Write)]), [true, false, true]);
        let repeats = |shadow: &Shadow| {
            [60, 64].map(|address| shadow.touch_quickly(A, at(address, 4), Rw::Read, || false).is_some_and(|it| it.repeats(Rw::Read)))
        };
        assert_eq!(repeats(&shadow), [true, true]);
        shadow.mark(at(64, 4), false);
        assert_eq!(repeats(&shadow), [true, false]);
        shadow.end_stretch();
        assert_eq!(repeats(&shadow), [false, false]);
    }

    #[test]
    fn each_execution_begins_with_the_touches_of_the_prefix() {
        let mut shadow = Shadow::default();
        let at = |address| Range { address, length: 4 };
        shadow.begin();
        shadow.touch(A, Range { address: 0, length: 16 }, Rw::Write);
        shadow.mark(at(12), true);
        shadow.keep_prefix();
        for address in [0, 4] {
            assert!(shadow.is_freed(12) && shadow.touch(B, at(address), Rw::Read) && shadow.has_grown());
            shadow.mark(at(12), false);
            shadow.touch(if address == 0 { A } else { B }, at(32), Rw::Write);
            shadow.begin();
        }
        shadow.forget_prefix();
        assert!(!shadow.is_freed(12) && !shadow.touch(B, at(8), Rw::Read));
        assert_eq!(shadow.shared(), [Range { address: 0, length: 8 }]);
    }
}
