//! What is left of a call with several buffers that has moved only a part of them.

use core::mem::offset_of;

use crate::sys::guarded;

/// Calls with one buffer each that move all but the first `done` bytes. Their third argument is the length.
pub(super) fn rest(number: libc::c_long, arguments: [usize; 6], mut done: usize) -> impl Iterator<Item = (libc::c_long, [usize; 6])> {
    let word = |address: usize| guarded::word(address).and_then(|word| usize::try_from(word).ok()).unwrap_or(0);
    let [descriptor, second, third, ..] = arguments;
    let of_message = |single| {
        let [list, count] = [offset_of!(libc::msghdr, msg_iov), offset_of!(libc::msghdr, msg_iovlen)].map(|offset| word(second + offset));
        (single, list, count, third)
    };
    let (single, list, count, flags) = match number {
        libc::SYS_sendmsg => of_message(libc::SYS_sendto),
        libc::SYS_recvmsg => of_message(libc::SYS_recvfrom),
        _ => (libc::SYS_write, second, third, 0),
    };
    (list..).step_by(size_of::<libc::iovec>()).take(count).filter_map(move |entry| {
        let (base, length) = (word(entry), word(entry + offset_of!(libc::iovec, iov_len)));
        let skipped = done.min(length);
        done -= skipped;
        (skipped < length).then_some((single, [descriptor, base + skipped, length - skipped, flags, 0, 0]))
    })
}
