//! Calls that return a static buffer of the C library (`gmtime`, `getpwuid`, `ecvt`) conflict with the accesses to that buffer.
//!
//! The buffers have no symbols, and calling a function to learn its buffer has side effects. So such a call counts as a write to all of
//! libc's `.bss` except its exported variables: the program reaches the rest only through results.
//! Not handled: results on the heap (the strings of `getpwuid`) or in another library (`crypt`).

use model::event::Range;
use model::pair::Rw;

use super::variables;
use crate::engine::runtime::instance::Engine;
use crate::sys::text;

/// Marks the buffers as written by the current thread. If that makes the call a scheduling point, returns the range of its step.
pub(crate) fn overwrite(engine: &Engine) -> Option<Range> {
    if engine.model.borrow().is_alone() {
        return None;
    }
    let bss = text::libc_bss();
    let (mut from, mut shared) = (bss.start, false);
    while from < bss.end {
        let ahead = variables::exported().filter(|variable| (from..bss.end).contains(&variable.address));
        let gap = ahead.min_by_key(|variable| variable.address).unwrap_or(between(bss.end, bss.end));
        shared |= engine.shadow.borrow_mut().touch(engine.current(), between(from, gap.address), Rw::Write);
        from = gap.address + u64::from(gap.length);
    }
    shared.then(|| between(bss.start, bss.end))
}

fn between(address: u64, end: u64) -> Range {
    Range { address, length: u32::try_from(end - address).unwrap_or(u32::MAX) }
}
