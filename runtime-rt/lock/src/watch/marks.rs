//! Who has written an address during one watched call. A mark may be displaced by another, but none is wrong.

use core::sync::atomic::AtomicU64;
use core::sync::atomic::Ordering::Relaxed;

/// Whose mark it is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum By {
    Watcher = 0,
    Other = 1,
}

/// By a hash of an address's word: the address, and in the lowest bit whose mark it is.
#[derive(Debug)]
pub(super) struct Marks([AtomicU64; 1024]);

impl Marks {
    pub(super) const fn new() -> Self {
        Self([const { AtomicU64::new(0) }; _])
    }

    pub(super) fn restart(&self) {
        self.0.iter().for_each(|cell| cell.store(0, Relaxed));
    }

    fn cell(&self, address: usize) -> &AtomicU64 {
        &self.0[((address as u64 >> 3).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 54) as usize]
    }

    #[inline(never)]
    pub(super) fn get(&self, address: usize) -> Option<By> {
        let mark = self.cell(address).load(Relaxed);
        (mark != 0 && mark >> 1 == address as u64).then_some(if mark & 1 == 0 { By::Watcher } else { By::Other })
    }

    /// Other threads may write far more than the watched call, so they displace no mark of its that is for another address.
    #[inline(never)]
    pub(super) fn set(&self, address: usize, by: By) {
        let (cell, mark) = (self.cell(address), (address as u64) << 1);
        let old = cell.load(Relaxed);
        if by == By::Watcher || old == 0 || old == mark || old & 1 != 0 {
            cell.store(mark | by as u64, Relaxed);
        }
    }
}
