//! System calls. They go through `syscall`, which is no cancellation point.

use alloc::string::String;
use alloc::vec::Vec;
use core::cell::Cell;
use core::ffi::{CStr, c_int, c_long};
use core::sync::atomic::Ordering::Relaxed;
use core::sync::atomic::{AtomicU32, AtomicU64};
use core::time::Duration;

/// A thread, as the kernel and as libc know it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Identity {
    pub(crate) task: u64,
    pub(crate) handle: libc::pthread_t,
}

unsafe extern "C" {
    pub(crate) safe fn abort() -> !;
    pub(crate) safe fn pthread_self() -> libc::pthread_t;
    safe fn pthread_setcancelstate(state: c_int, before: &mut c_int) -> c_int;
    /// The reference cannot leave its thread.
    #[link_name = "__errno_location"]
    pub(crate) safe fn errno() -> &'static Cell<c_int>;
}

pub(crate) fn own_task() -> u64 {
    // SAFETY: the call has no arguments.
    unsafe { libc::syscall(libc::SYS_gettid) }.cast_unsigned()
}

pub(crate) fn has_name(wanted: &str) -> bool {
    let mut name = [0u8; 16];
    // SAFETY: the buffer has the length that is passed.
    unsafe { libc::pthread_getname_np(pthread_self(), name.as_mut_ptr().cast(), name.len()) };
    name.split(|&byte| byte == 0).next() == Some(wanted.as_bytes())
}

pub(crate) fn without_cancellation<T>(work: impl FnOnce() -> T) -> T {
    const DISABLE: c_int = 1;
    let mut before = 0;
    pthread_setcancelstate(DISABLE, &mut before);
    let result = work();
    pthread_setcancelstate(before, &mut before);
    result
}

pub(crate) fn now() -> Duration {
    let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: the place is valid.
    unsafe { libc::clock_gettime(libc::CLOCK_MONOTONIC, &raw mut time) };
    Duration::from_secs(time.tv_sec.cast_unsigned()) + Duration::from_nanos(time.tv_nsec.cast_unsigned())
}

/// Sleeps while the word is 0, for `most` at most.
pub(crate) fn wait(word: &AtomicU32, most: Duration) {
    let time = libc::timespec { tv_sec: most.as_secs().cast_signed(), tv_nsec: most.subsec_nanos().into() };
    // SAFETY: the word and the time are valid throughout the call.
    unsafe {
        libc::syscall(libc::SYS_futex, word.as_ptr(), c_long::from(libc::FUTEX_WAIT | libc::FUTEX_PRIVATE_FLAG), 0usize, &raw const time)
    };
}

pub(crate) fn wake(word: &AtomicU32) {
    // SAFETY: the call touches no memory.
    unsafe { libc::syscall(libc::SYS_futex, word.as_ptr(), c_long::from(libc::FUTEX_WAKE | libc::FUTEX_PRIVATE_FLAG), 1usize) };
}

/// Whether 32 bits at any address are 0. The kernel compares them, and is asked to wake and move no waiter.
pub(crate) fn is_zero(address: u64) -> bool {
    let operation = c_long::from(libc::FUTEX_CMP_REQUEUE | libc::FUTEX_PRIVATE_FLAG);
    // SAFETY: the call writes no memory, and fails if the address is not mapped.
    unsafe { libc::syscall(libc::SYS_futex, address, operation, 0usize, 0usize, address, 0usize) == 0 }
}

/// The device and inode of standard error at start: all ones if it was closed, and zeros until then.
static STANDARD_ERROR: [AtomicU64; 2] = [const { AtomicU64::new(0) }; 2];

fn standard_error() -> Option<[u64; 2]> {
    // SAFETY: all-zero is a value of this structure of integers.
    let mut status = unsafe { core::mem::zeroed::<libc::stat>() };
    // SAFETY: the call writes the live `status` only.
    (unsafe { libc::fstat(libc::STDERR_FILENO, &raw mut status) } == 0).then_some([status.st_dev, status.st_ino])
}

pub(crate) fn note_standard_error() {
    STANDARD_ERROR.iter().zip(standard_error().unwrap_or([u64::MAX; 2])).for_each(|(place, word)| place.store(word, Relaxed));
}

/// Writes to standard error, unless the program has given its number to another file, which may hold data.
pub(crate) fn print(text: &str) {
    let first = STANDARD_ERROR.each_ref().map(|word| word.load(Relaxed));
    if first == [0; 2] || standard_error() == Some(first) {
        // SAFETY: the range is readable.
        unsafe { libc::syscall(libc::SYS_write, 2usize, text.as_ptr(), text.len()) };
    }
}

pub(crate) fn read_file(path: &str) -> Option<String> {
    Some(String::from_utf8_lossy(&read_all(path, libc::SYS_read)?).into_owned())
}

/// The entries of a folder whose names are numbers.
pub(crate) fn numbered_entries(path: &str) -> Option<Vec<u64>> {
    use core::mem::offset_of;
    let (records, mut found) = (read_all(path, libc::SYS_getdents64)?, Vec::new());
    let mut rest = &records[..];
    while let Some(name) = rest.get(offset_of!(libc::dirent64, d_name)..) {
        found.extend(CStr::from_bytes_until_nul(name).ok()?.to_str().ok()?.parse::<u64>());
        rest = rest.get(u16::from_ne_bytes(*rest[offset_of!(libc::dirent64, d_reclen)..].first_chunk()?).into()..)?;
    }
    Some(found)
}

/// All that `read` or `getdents64` returns for a file.
fn read_all(path: &str, call: c_long) -> Option<Vec<u8>> {
    let path = [path, "\0"].concat();
    // SAFETY: the path ends with a zero.
    let file = unsafe { libc::syscall(libc::SYS_openat, c_long::from(libc::AT_FDCWD), path.as_ptr(), c_long::from(libc::O_CLOEXEC)) };
    if file < 0 {
        return None;
    }
    let (mut content, mut buffer) = (Vec::new(), alloc::vec![0u8; 4096]);
    let result = loop {
        // SAFETY: both calls write at most the length that is passed.
        match usize::try_from(unsafe { libc::syscall(call, file, buffer.as_mut_ptr(), buffer.len()) }) {
            Ok(0) => break Some(content),
            Ok(count) => content.extend_from_slice(&buffer[..count]),
            Err(_) => break None,
        }
    };
    // SAFETY: the descriptor is ours.
    unsafe { libc::syscall(libc::SYS_close, file) };
    result
}
