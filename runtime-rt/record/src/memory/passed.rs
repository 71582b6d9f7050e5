//! Detects whether a call of uninstrumented code wrote through a pointer argument, by comparing the first bytes before and after the call.
//!
//! The pointer may be no address at all, or dangle after the call, so the kernel reads the bytes.
//! A call that releases something counts as a read: it may have handed the object to a thread that has changed it since.
//! Not handled: writes further into the object, and writes of the same bytes; these count as reads.

use crate::memory::shadow::{Address, PAGE};
use crate::sys;

const BYTES: usize = 32;
const POINTERS: usize = 8;

/// What stood behind the pointers that one thread passed last.
#[derive(Debug)]
pub(crate) struct Passed {
    /// Each with the value of `releases` at that time.
    before: [(Address, [u8; BYTES], u32); POINTERS],
    next: usize,
    releases: u32,
}

impl Passed {
    /// Before the call. Returns whether the pointer points to memory.
    pub(crate) fn before(&mut self, address: Address) -> bool {
        let Some(bytes) = read(address) else { return false };
        self.next = (self.next + 1) % POINTERS;
        self.before[self.next] = (address, bytes, self.releases);
        true
    }

    /// The thread releases a lock, or updates an atomic.
    pub(crate) fn release(&mut self) {
        self.releases = self.releases.wrapping_add(1);
    }

    /// After the call: the length up to the last byte that has changed, if any has.
    pub(crate) fn written(&mut self, address: Address) -> Option<u64> {
        let (known, before, _) = self.before.iter_mut().find(|own| (own.0, own.2) == (address, self.releases))?;
        *known = Address(0);
        let last = read(address)?.iter().zip(before.iter()).rposition(|(now, then)| now != then)?;
        Some(last as u64 + 1)
    }
}

fn read(address: Address) -> Option<[u8; BYTES]> {
    let mut bytes = [0; BYTES];
    sys::read_memory(address.0, &mut bytes[..BYTES.min(PAGE - address.0 % PAGE)]).then_some(bytes)
}
