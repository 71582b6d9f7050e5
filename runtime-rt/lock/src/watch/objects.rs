//! Tells whether two threads lock the same object during one look. If none do, a lock by object prevents none of the races that it sees.

use core::sync::atomic::AtomicU64;
use core::sync::atomic::Ordering::Relaxed;

use model::budget::LINE;

use crate::budget::record::Record;
use crate::sys::thread::tid;

/// Linux numbers its threads with so many bits.
const THREAD: u32 = 22;

/// By a hash of an object's line and the look: more of that hash, and below it the last thread that locked the object.
static LOCKED: [AtomicU64; 512] = [const { AtomicU64::new(0) }; _];

/// This thread is about to lock an object.
pub(super) fn lock(record: &Record, object: usize) {
    if is_of_another(record.look_key(), object, tid()) {
        record.note_meeting();
    }
}

fn is_of_another(look: u64, object: usize, thread: u32) -> bool {
    let hash = ((object / LINE) as u64 ^ look.rotate_left(32)).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    let own = hash << THREAD | u64::from(thread);
    let last = LOCKED[(hash >> 55) as usize].swap(own, Relaxed);
    last != own && last >> THREAD == own >> THREAD
}

#[cfg(test)]
mod tests {
    use super::is_of_another;

    #[test]
    fn threads_meet_only_in_one_line_and_one_look() {
        let steps = [(1, 0x1000, 7), (1, 0x1008, 7), (1, 0x1040, 8), (2 << 32, 0x1000, 8), (1, 0x1010, 8)];
        assert_eq!(steps.map(|(look, object, thread)| is_of_another(look, object, thread)), [false, false, false, false, true]);
    }
}
