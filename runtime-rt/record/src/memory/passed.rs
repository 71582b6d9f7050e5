//! Detects whether a call of uninstrumented code wrote through a pointer argument, by comparing the first bytes before and after the call.
//!
//! The pointer may be no address at all, or dangle after the call, so the kernel reads the bytes.
//! Not handled: writes further into the object, and writes of the same bytes; these count as reads.

use crate::memory::shadow::{Address, PAGE};
use crate::sys;

const BYTES: usize = 32;
const POINTERS: usize = 8;

/// What stood behind the pointers that one thread passed last.
#[derive(Debug)]
pub(crate) struct Passed {
    before: [(Address, [u8; BYTES]); POINTERS],
    next: usize,
}

impl Passed {
    /// Before the call. Returns whether the pointer points to memory.
    pub(crate) fn before(&mut self, address: Address) -> bool {
        let Some(bytes) = read(address) else { return false };
        self.next = (self.next + 1) % POINTERS;
        self.before[self.next] = (address, bytes);
        true
    }

    /// After the call: the length up to the last byte that has changed, if any has.
    pub(crate) fn written(&mut self, address: Address) -> Option<u64> {
        let (known, before) = self.before.iter_mut().find(|(known, _)| *known == address)?;
        *known = Address(0);
        let last = read(address)?.iter().zip(before.iter()).rposition(|(now, then)| now != then)?;
        Some(last as u64 + 1)
    }
}

fn read(address: Address) -> Option<[u8; BYTES]> {
    let mut bytes = [0; BYTES];
    sys::read_memory(address.0, &mut bytes[..BYTES.min(PAGE - address.0 % PAGE)]).then_some(bytes)
}
