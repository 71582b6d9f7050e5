//! The output of the current execution, buffered in memory while it is small.

use alloc::vec::Vec;
use core::cell::{Cell, RefCell};
use core::ops::Range;
use core::sync::atomic::AtomicI32;
use core::sync::atomic::Ordering::Relaxed;

use crate::sys::{call, guarded, poll};

/// Our own descriptor of the file that standard output and error go to. -1: none, as the C library says it.
pub(crate) static FILE: AtomicI32 = AtomicI32::new(-1);

/// The largest write that is kept in memory, and the most that is kept there of one execution.
const SMALL: usize = 4096;

const MOST: usize = 1 << 20;

/// What is printed, in memory.
#[derive(Default)]
pub(crate) struct Printed {
    bytes: RefCell<Vec<u8>>,
    /// Which of the descriptors 1 and 2 are those of the file: they stay so.
    kept: Cell<[bool; 2]>,
    /// Whether there may be anything in the file.
    spilled: Cell<bool>,
    /// Whether `errors` is kept.
    pub(crate) parts_streams: Cell<bool>,
    /// The parts that went to standard error. They outlast `clear` until they are overwritten, since a restored prefix has them too.
    errors: RefCell<Vec<Range<usize>>>,
}

impl Printed {
    /// Under a driver with which descriptors stay as they are: from now on writes can be kept in memory.
    pub(crate) fn begin(&self) {
        self.kept.set([1, 2].map(is_kept));
        self.spilled.set(true);
    }

    /// They cannot any more.
    pub(crate) fn end(&self) {
        self.kept.set([false; 2]);
    }

    fn is_kept(&self, descriptor: usize) -> bool {
        descriptor.checked_sub(1).and_then(|at| self.kept.get().get(at).copied()).unwrap_or(false)
    }

    /// Keeps what the program writes to a descriptor; `false` when the kernel has to see to it.
    pub(crate) fn take(&self, descriptor: usize, address: usize, length: usize) -> bool {
        self.note_stream(descriptor, length);
        let mut bytes = self.bytes.borrow_mut();
        if !self.is_kept(descriptor) || length > SMALL || bytes.len() + length > MOST {
            return false;
        }
        let before = bytes.len();
        bytes.extend((address..address.saturating_add(length)).map_while(guarded::byte));
        let complete = bytes.len() - before == length;
        if !complete {
            bytes.truncate(before);
        }
        complete
    }

    /// So many bytes are about to be written to a descriptor.
    pub(crate) fn note_stream(&self, descriptor: usize, length: usize) {
        if self.parts_streams.get() && i32::try_from(descriptor).is_ok_and(is_kept) {
            let (end, mut errors) = (call::length(FILE.load(Relaxed)).unwrap_or(0) + self.bytes.borrow().len(), self.errors.borrow_mut());
            while errors.pop_if(|part| part.start >= end).is_some() {}
            errors.extend((descriptor == 2).then_some(end..end.saturating_add(length)));
        }
    }

    /// What a suite judges: all of it, or standard output alone.
    pub(crate) fn judged(&self) -> Vec<u8> {
        let mut all = self.end_of(usize::MAX);
        for part in self.errors.borrow().iter().rev() {
            all.drain(part.start.min(all.len())..part.end.min(all.len()));
        }
        all
    }

    /// Counts these bytes as printed.
    pub(crate) fn add(&self, bytes: &[u8]) {
        self.bytes.borrow_mut().extend_from_slice(bytes);
    }

    /// Before the kernel is asked about a descriptor: puts into the file what belongs there.
    pub(crate) fn spill(&self, descriptor: usize) {
        let mut bytes = self.bytes.borrow_mut();
        if self.is_kept(descriptor) && !bytes.is_empty() {
            call::write(FILE.load(Relaxed), &bytes);
            bytes.clear();
            self.spilled.set(true);
        }
    }

    /// Before the kernel is asked to write to a descriptor.
    pub(crate) fn pass(&self, descriptor: usize) {
        self.spill(descriptor);
        self.spilled.set(true);
    }

    /// All that was printed from an offset on, counted from the end.
    pub(crate) fn end_of(&self, most: usize) -> Vec<u8> {
        let file = FILE.load(Relaxed);
        let bytes = self.bytes.borrow();
        let within = most.min(bytes.len());
        let length = call::length(file).unwrap_or(0);
        let mut all = alloc::vec![0; length.min(most - within)];
        let offset = length - all.len();
        let read = if all.is_empty() { 0 } else { call::read_at(file, &mut all, offset).unwrap_or(0) };
        all.truncate(read);
        all.extend_from_slice(&bytes[bytes.len() - within..]);
        all
    }

    /// Forgets all of it.
    pub(crate) fn clear(&self) {
        self.bytes.borrow_mut().clear();
        let file = FILE.load(Relaxed);
        let untouched = self.kept.get() == [true; 2] && !self.spilled.replace(false);
        if !untouched && call::length(file).is_ok_and(|length| length > 0) {
            call::truncate(file);
        }
    }
}

/// Whether what is written to a descriptor goes there.
pub(crate) fn is_kept(descriptor: i32) -> bool {
    matches!(descriptor, 1 | 2) && poll::identity(descriptor) == poll::identity(FILE.load(Relaxed))
}
