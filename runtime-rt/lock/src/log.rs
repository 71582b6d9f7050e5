//! Where the runtime writes, if an option asks it to: the file of `log=`, or else standard error.
//!
//! The file is opened before `main`, since servers drop privileges and change directory. If the program has closed or reused that descriptor,
//! it is reopened by name.

use core::ffi::c_int;
use core::sync::atomic::{AtomicU32, AtomicU64, Ordering};

use crate::text::Line;
use crate::{options, sys, table};

/// The descriptor of the open log, plus one; 0: none.
static LOG: AtomicU32 = AtomicU32::new(0);
/// Which file that is.
static LOG_DEVICE: AtomicU64 = AtomicU64::new(0);
static LOG_INODE: AtomicU64 = AtomicU64::new(0);

/// Descriptors from here on are out of the program's way: programs may count on getting the lowest ones.
const FIRST_OF_OURS: usize = 200;

/// Opens the log, if there is to be one.
pub(crate) fn prepare() -> Result<(), &'static [u8]> {
    let Some(name) = options::log() else { return Ok(()) };
    keep(open(name).ok_or(name)?);
    Ok(())
}

/// Keeps an open log, out of the program's way.
fn keep(opened: c_int) {
    let moved = [usize::try_from(opened).unwrap_or(0), usize::try_from(libc::F_DUPFD_CLOEXEC).unwrap_or(0), FIRST_OF_OURS, 0, 0, 0];
    // SAFETY: the call takes no pointers.
    let moved = descriptor(unsafe { sys::call::call(libc::SYS_fcntl, moved) });
    if moved.is_some() {
        close(opened);
    }
    let kept = moved.unwrap_or(opened);
    let Some((device, inode)) = identity(kept) else { return };
    LOG_DEVICE.store(device, Ordering::Relaxed);
    LOG_INODE.store(inode, Ordering::Relaxed);
    LOG.store(u32::try_from(kept + 1).unwrap_or(0), Ordering::Relaxed);
}

/// The descriptor that was opened before `main`, if it still is the log.
fn kept() -> Option<c_int> {
    let kept = c_int::try_from(LOG.load(Ordering::Relaxed).checked_sub(1)?).ok()?;
    (identity(kept)? == (LOG_DEVICE.load(Ordering::Relaxed), LOG_INODE.load(Ordering::Relaxed))).then_some(kept)
}

/// Which file a descriptor is open on: device and inode.
fn identity(descriptor: c_int) -> Option<(u64, u64)> {
    // SAFETY: all-zero is a value of this structure of integers.
    let mut status = unsafe { core::mem::zeroed::<libc::stat>() };
    // SAFETY: the kernel writes the live `status` only.
    let known = unsafe { libc::fstat(descriptor, &raw mut status) } == 0;
    known.then_some((status.st_dev, status.st_ino))
}

/// What a call that makes a descriptor returned.
fn descriptor(result: isize) -> Option<c_int> {
    c_int::try_from(result).ok().filter(|&descriptor| descriptor >= 0)
}

/// Writes a line. It preserves `errno`.
#[inline(never)]
pub(crate) fn write(line: Line) {
    // SAFETY: the call has no preconditions.
    let errno = unsafe { libc::__errno_location() };
    // SAFETY: this thread's own variable.
    let before = unsafe { errno.read() };
    let kept = kept();
    let opened = options::log().filter(|_| kept.is_none()).and_then(open);
    line.write(kept.or(opened).unwrap_or(libc::STDERR_FILENO));
    opened.into_iter().for_each(close);
    // SAFETY: as above.
    unsafe { errno.write(before) };
}

/// Writes a line of this process, which is filled as by `Line::fill`.
#[inline(never)]
pub(crate) fn print(template: &[u8], numbers: &[u64], texts: &[&[u8]]) {
    print_with(template, numbers, texts, b"");
}

#[inline(never)]
fn print_with(template: &[u8], numbers: &[u64], texts: &[&[u8]], end: &[u8]) {
    let mut line = Line::empty();
    line.fill(b"atomfix: #: ", &[sys::thread::pid().into()], &[]);
    line.fill(template, numbers, texts);
    line.fill(end, &[], texts);
    write(line);
}

/// Writes a line that ends with the name of the lock whose number comes first, under `log=` or `stats=1`.
#[inline(never)]
pub(crate) fn about_lock(template: &[u8], numbers: &[u64]) {
    if let Some(&lock) = numbers.first().filter(|_| options::statistics() || options::log().is_some()) {
        print_with(template, numbers, &[table::name(lock)], b" ($)");
    }
}

/// Closes a descriptor that `open` has returned.
fn close(opened: c_int) {
    // SAFETY: the call takes no pointers; the descriptor is this module's own.
    let _ = unsafe { sys::call::call(libc::SYS_close, [usize::try_from(opened).unwrap_or(0), 0, 0, 0, 0, 0]) };
}

/// Opens the log for appending; lines of several processes do not mix.
#[inline(never)]
fn open(name: &[u8]) -> Option<c_int> {
    let mut path = [0_u8; 4096];
    let room = path.get_mut(..name.len())?;
    for (place, byte) in room.iter_mut().zip(name) {
        *place = *byte;
    }
    // The name ends before the array does, or the kernel says that it is too long.
    let last = path.last_mut()?;
    *last = 0;
    let flags = usize::try_from(libc::O_WRONLY | libc::O_APPEND | libc::O_CREAT | libc::O_CLOEXEC).ok()?;
    let here = usize::try_from(libc::AT_FDCWD).unwrap_or(usize::MAX - 99);
    // SAFETY: the kernel reads the zero-terminated name only.
    descriptor(unsafe { sys::call::call(libc::SYS_openat, [here, path.as_ptr().addr(), flags, 0o644, 0, 0]) })
}
