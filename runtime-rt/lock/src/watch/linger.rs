//! Tells whether the memory of some accesses changes. The kernel reads it, since a racing thread may unmap it at any time.

use core::sync::atomic::Ordering::Relaxed;

use model::watch::STRING;

use super::trail::{List, ROOM, WIDTH};
use crate::sys::clock::Nanoseconds;
use crate::sys::{futex, memory};

/// Readings before the sleep. They see a value that the other thread soon restores, as a pop does after a push.
const POLLS: u32 = 6;
/// The sleep lets a thread run that needs this processor. The kernel adds 50 µs.
const SLEEP: Nanoseconds = Nanoseconds(10_000);

/// What a reading does with each value.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Reading {
    Stores,
    Compares,
}

/// Notes the values now. Accesses whose memory is gone leave the list. Returns false if memory cannot be read at all.
pub(super) fn remember(list: &List) -> bool {
    let gone = read(list, Reading::Stores);
    list.used.store(list.used.load(Relaxed) & !gone.unwrap_or(u32::MAX), Relaxed);
    gone.is_some()
}

/// Waits for a moment. Returns the bits of accesses whose memory has differed from what was remembered.
pub(super) fn linger(list: &List) -> u32 {
    let mut rounds = (0..=POLLS).take_while(|_| list.used.load(Relaxed) != 0).map(|round| {
        if round == POLLS {
            futex::nap(SLEEP);
        }
        read(list, Reading::Compares).unwrap_or(0)
    });
    rounds.find(|&changed| changed != 0).unwrap_or(0)
}

/// Returns the bits of the accesses that differ, or that could not be stored.
#[inline(never)]
fn read(list: &List, reading: Reading) -> Option<u32> {
    let (mut ranges, mut bytes) = ([libc::iovec { iov_base: core::ptr::null_mut(), iov_len: 0 }; ROOM], [0; ROOM * WIDTH]);
    let used = list.used.load(Relaxed);
    if used == 0 {
        return Some(0);
    }
    for (range, (_, entry)) in ranges.iter_mut().zip(list.among(used)) {
        *range = libc::iovec { iov_base: core::ptr::without_provenance_mut(entry.get().address), iov_len: entry.get().length };
    }
    let copied = memory::gather(ranges.get(..used.count_ones() as usize)?, &mut bytes)?;
    let (mut rest, mut found) = (bytes.get(..copied)?, 0);
    for (bit, entry) in list.among(used) {
        let access = entry.get();
        let Some((own, others)) = rest.split_at_checked(access.length) else {
            // The kernel stops at the first range that is gone.
            return Some(found | if reading == Reading::Stores { used & !(bit - 1) } else { bit });
        };
        let text = own.iter().take_while(|&&byte| byte != 0 || access.flags & STRING == 0);
        let value = text.fold(1_u64, |hash, &byte| (hash ^ u64::from(byte)).wrapping_mul(0x100_0000_01b3));
        match reading {
            Reading::Stores => entry.value.store(value, Relaxed),
            Reading::Compares if entry.value.load(Relaxed) != value => found |= bit,
            Reading::Compares => {}
        }
        rest = others;
    }
    Some(found)
}

#[cfg(test)]
mod tests {
    use core::sync::atomic::AtomicU8;

    use super::super::trail::{Access, Trail};
    use super::*;

    fn watching(accesses: &[(usize, usize, u32)]) -> Trail {
        let trail = Trail::new();
        accesses
            .iter()
            .filter_map(|&(address, length, flags)| Access::new(address, length, flags, (0, 0)))
            .for_each(|one| trail.note(one, false));
        assert!(remember(&trail.tail));
        trail
    }

    #[repr(align(16))]
    struct Bytes([AtomicU8; 16]);

    #[test]
    fn only_the_accessed_bytes_count() {
        let bytes = Bytes(b"ab\0defghijklmnop".map(AtomicU8::new));
        let start = bytes.0.as_ptr().expose_provenance();
        let trail = watching(&[(start, 8, STRING), (start + 8, 1, 0)]);
        [3, 9].into_iter().for_each(|index| bytes.0[index].store(0, Relaxed));
        assert_eq!(linger(&trail.tail), 0);
        [1, 8].into_iter().for_each(|index| bytes.0[index].store(0, Relaxed));
        assert_eq!(linger(&trail.tail), 0b11);
    }

    #[test]
    fn memory_that_is_not_there_is_dropped() {
        let word = AtomicU8::new(0);
        let trail = watching(&[(word.as_ptr().expose_provenance(), 1, 0), (8, 8, 0)]);
        assert_eq!((trail.tail.used.load(Relaxed), linger(&trail.tail)), (1, 0));
    }
}
