//! Resets a parked OS thread's TLS and glibc thread descriptor, so that a second fiber of the same execution can use them (`lenders`).
//!
//! Not handled: thread-local variables of libraries that were loaded with `dlopen` keep their values.

use model::ids::ThreadId;

use crate::engine::runtime::fiber::Lender;
use crate::engine::runtime::instance::Engine;
use crate::gate::thread::entry;

/// Before a new thread gets its fiber: keeps what its lender has above the free stack, or puts that back if it was lent before.
pub(super) fn refresh(engine: &Engine, thread: ThreadId, lender: Lender) {
    // glibc's record begins at the TLS base, is smaller than a page, and ends the stack's mapping.
    let length = (lender.tls.0 + 1).next_multiple_of(4096) - lender.stack;
    let start: *mut u8 = core::ptr::with_exposed_provenance_mut(lender.stack);
    // SAFETY: the top of the parked thread's stack mapping. That thread sleeps, and no fiber stands on its stack.
    let own = unsafe { core::slice::from_raw_parts_mut(start, length) };
    let mut all = engine.execution.pristine.borrow_mut();
    let pristine = entry(&mut all, thread);
    if thread.index() < engine.execution.fibers.borrow().len() {
        own.copy_from_slice(pristine);
    } else {
        pristine.clear();
        pristine.extend_from_slice(own);
    }
}
