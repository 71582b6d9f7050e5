//! Pipes, socket pairs and event counters, by which a program's threads hand data to each other, and inline assembly that synchronizes.
//!
//! Both order threads as an atomic variable does: accesses on either side conflict, but do not race. A descriptor is known from the call
//! that made it, so a duplicate orders nothing, and a number that is reused for a file can only add order.

use core::ffi::c_int;
use core::sync::atomic::AtomicU32;
use core::sync::atomic::Ordering::Relaxed;

use model::pair::Rw;

use super::{Next, next, weak};
use crate::memory::shadow::Address;
use crate::process::with;

/// By descriptor: one more than the descriptor that stands for its channel, or 0.
static CHANNELS: [AtomicU32; 1 << 16] = [const { AtomicU32::new(0) }; 1 << 16];

/// A thread is about to write, or has read, the descriptor or the memory with this number.
pub(super) fn order(number: u64, rw: Rw) {
    let number = usize::try_from(number).unwrap_or(0);
    let address = match CHANNELS.get(number).map(|channel| channel.load(Relaxed) as usize) {
        Some(0) => return,
        Some(channel) => CHANNELS.as_ptr().wrapping_add(channel - 1).addr(),
        None => number,
    };
    with(|recorder, thread, _| {
        recorder.order_unrecorded(thread, Address(address), rw);
        recorder.settle_wait(thread);
    });
}

fn join(ends: [c_int; 2]) {
    for channel in ends.into_iter().filter_map(|end| CHANNELS.get(usize::try_from(end).ok()?)) {
        channel.store(ends[0].unsigned_abs() + 1, Relaxed);
    }
}

/// Calls a function that makes a channel. It stores the two ends through the argument with this index, or else returns the only one.
fn make(next: &Next, arguments: [usize; 4], ends: Option<usize>) -> c_int {
    // SAFETY: each of these functions takes at most four integers or pointers, and returns an `int`.
    let real: extern "C" fn(usize, usize, usize, usize) -> c_int = unsafe { core::mem::transmute(next.address()) };
    let result = real(arguments[0], arguments[1], arguments[2], arguments[3]);
    match ends.and_then(|index| arguments.get(index)) {
        _ if result < 0 => {}
        // SAFETY: the call has succeeded, and so stored two descriptors there.
        Some(&place) => join(unsafe { core::ptr::with_exposed_provenance::<[c_int; 2]>(place).read() }),
        None => join([result; 2]),
    }
    result
}

macro_rules! makers {
    ($($symbol:ident, $ends:expr;)*) => {$(
        extern "C" fn $symbol(first: usize, second: usize, third: usize, fourth: usize) -> c_int {
            make(next!($symbol), [first, second, third, fourth], $ends)
        }

        weak!($symbol => $symbol);
    )*};
}

makers! {
    pipe, Some(0);
    pipe2, Some(0);
    socketpair, Some(3);
    eventfd, None;
}
