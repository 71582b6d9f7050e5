//! The descriptor that `passes/src/llvm/overlap.cpp` emits for each call site that it wraps, so that a second thread can repeat the call.

use core::cell::Cell;

use model::ids::SiteKey;
use model::overlap::{CallId, MOST_OPERANDS};

use crate::engine::runtime::heap;
use crate::sys::given;

pub(super) const POINTER: u32 = 1;
/// A structure that is passed or returned by value.
pub(super) const VALUE_IN_MEMORY: u32 = 2;
/// The bytes of an operand.
pub(super) const SLOT: usize = 16;

/// It lies in the program's memory, so each execution counts anew.
#[repr(C)]
pub(crate) struct Site {
    pub(super) key: u64,
    /// Makes the call with the operands at this address, and returns its result.
    pub(super) repeat: extern "C" fn(usize) -> u64,
    calls: Cell<u32>,
    pub(super) operands: u32,
    result: u32,
    /// The kind of each operand, and the size of what it points to.
    pub(super) shapes: [[u32; 2]; MOST_OPERANDS],
}

impl Site {
    /// Counts a call that begins.
    pub(super) fn count(&self) -> CallId {
        self.calls.update(|calls| calls.saturating_add(1));
        CallId { site: SiteKey(self.key), number: self.calls.get() }
    }

    pub(super) fn returns_pointer(&self) -> bool {
        self.result == POINTER
    }

    /// What executions may compare of a result. An address depends on which thread has allocated it, also as a numeric handle.
    pub(super) fn comparable(&self, result: u64) -> u64 {
        if self.returns_pointer() || heap::owns(result) { u64::from(result != 0) } else { result }
    }
}

/// The pointer that is this operand of a call.
pub(super) fn pointer(operands: usize, operand: u32) -> u64 {
    given::load(operands + operand as usize * SLOT).unwrap_or(0)
}
