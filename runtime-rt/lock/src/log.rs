//! Where the runtime writes, if an option asks it to: the file of `log=`, or else standard error.
//!
//! The file is opened before `main`, since servers drop privileges and change directory. If the program has closed or reused that descriptor,
//! or the file was rotated, each line opens it by name. Standard error is used only while it is the file that it was at start: its number may be reused for data.

use core::ffi::c_int;
use core::sync::atomic::{AtomicU8, AtomicU32, AtomicU64, Ordering};

use crate::text::Line;
use crate::{options, sys, table};

/// The name of the log, with a zero behind it; empty if there is none. It is absolute if the kernel told the working directory.
static NAME: [AtomicU8; 4096] = [const { AtomicU8::new(0) }; 4096];
/// The descriptor that lines go to, plus one; 0: none.
static LOG: AtomicU32 = AtomicU32::new(0);
/// Which file that is.
static LOG_DEVICE: AtomicU64 = AtomicU64::new(0);
static LOG_INODE: AtomicU64 = AtomicU64::new(0);

/// Descriptors from here on are out of the program's way: programs may count on getting the lowest ones.
const FIRST_OF_OURS: usize = 200;
/// The name by which `status` asks about a descriptor.
const EMPTY: *const u8 = c"".as_ptr().cast();

/// Chooses where lines go. The error is the name of a log that cannot be opened.
pub(crate) fn prepare(name: Option<&[u8]>) -> Result<(), &[u8]> {
    let opened = name.and_then(copy).and_then(open).map(out_of_the_way);
    let kept = opened.unwrap_or(libc::STDERR_FILENO);
    if is_wanted()
        && let Some(status) = status(kept, EMPTY)
    {
        LOG_DEVICE.store(status.st_dev, Ordering::Relaxed);
        LOG_INODE.store(status.st_ino, Ordering::Relaxed);
        LOG.store(u32::try_from(kept + 1).unwrap_or(0), Ordering::Relaxed);
    }
    name.filter(|_| opened.is_none()).map_or(Ok(()), Err)
}

/// Whether `log=` or `stats=1` was given.
pub(crate) fn is_wanted() -> bool {
    options::statistics() || has_name()
}

fn has_name() -> bool {
    NAME[0].load(Ordering::Relaxed) != 0
}

/// Fills `NAME`, and returns the part that is the given name. `None` if it is too long.
fn copy(name: &[u8]) -> Option<&'static [AtomicU8]> {
    // SAFETY: the kernel writes at most so many bytes of `NAME`, which no other thread uses yet.
    let directory = || unsafe { sys::call::call(libc::SYS_getcwd, [NAME.as_ptr().expose_provenance(), NAME.len(), 0, 0, 0, 0]) };
    let start = if name.first() == Some(&b'/') { 0 } else { usize::try_from(directory()).unwrap_or(0) };
    if let Some(zero) = NAME.get(start.wrapping_sub(1)) {
        zero.store(b'/', Ordering::Relaxed);
    }
    let room = NAME.get(start..).filter(|room| room.len() > name.len())?;
    room.iter().zip(name).for_each(|(place, &byte)| place.store(byte, Ordering::Relaxed));
    Some(room)
}

/// Gives an open log a number that the program does not count on, if there is one.
fn out_of_the_way(opened: c_int) -> c_int {
    let moved = [usize::try_from(opened).unwrap_or(0), usize::try_from(libc::F_DUPFD_CLOEXEC).unwrap_or(0), FIRST_OF_OURS, 0, 0, 0];
    // SAFETY: the call takes no pointers.
    descriptor(unsafe { sys::call::call(libc::SYS_fcntl, moved) }).inspect(|_| close(opened)).unwrap_or(opened)
}

/// The descriptor that was chosen before `main`, if it still is the same file.
fn kept() -> Option<c_int> {
    let kept = c_int::try_from(LOG.load(Ordering::Relaxed).checked_sub(1)?).ok()?;
    is_chosen(status(kept, EMPTY)?).then_some(kept)
}

/// The status of a descriptor's file, or of the one with this name. Asked of the kernel, since older versions of glibc have no `fstat`.
fn status(descriptor: c_int, name: *const u8) -> Option<libc::stat> {
    // SAFETY: all-zero is a value of this structure of integers.
    let mut status = unsafe { core::mem::zeroed::<libc::stat>() };
    let place = (&raw mut status).expose_provenance();
    let arguments = [(descriptor as isize).cast_unsigned(), name.expose_provenance(), place, libc::AT_EMPTY_PATH as usize, 0, 0];
    // SAFETY: the kernel reads the zero-terminated name, and writes the live `status`.
    (unsafe { sys::call::call(libc::SYS_newfstatat, arguments) } == 0).then_some(status)
}

/// Whether it is the file that was chosen before `main`.
fn is_chosen(status: libc::stat) -> bool {
    (status.st_dev, status.st_ino) == (LOG_DEVICE.load(Ordering::Relaxed), LOG_INODE.load(Ordering::Relaxed))
}

/// Whether the log's name is another file's by now, or this one is deleted. A process that has changed its root finds neither.
fn is_rotated(kept: c_int) -> bool {
    let is_deleted = || status(kept, EMPTY).is_some_and(|own| own.st_nlink == 0);
    status(libc::AT_FDCWD, NAME.as_ptr().cast()).map_or_else(is_deleted, |named| !is_chosen(named))
}

/// Gives the log's descriptor back, when a library is unloaded.
pub(crate) fn stop() {
    if let Some(kept) = kept().filter(|&kept| kept != libc::STDERR_FILENO) {
        LOG.store(0, Ordering::Relaxed);
        close(kept);
    }
}

/// What a call that makes a descriptor returned.
fn descriptor(result: isize) -> Option<c_int> {
    c_int::try_from(result).ok().filter(|&descriptor| descriptor >= 0)
}

/// Writes a line.
#[inline(never)]
pub(crate) fn write(line: Line) {
    let kept = kept();
    let opened = if has_name() && kept.is_none_or(is_rotated) { open(&NAME) } else { None };
    if let Some(descriptor) = opened.or(kept) {
        line.write(descriptor);
    }
    opened.into_iter().for_each(close);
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
    if let Some(&lock) = numbers.first().filter(|_| is_wanted()) {
        print_with(template, numbers, &[table::name(lock)], b" ($)");
    }
}

/// Closes a descriptor that `open` has returned.
fn close(opened: c_int) {
    // SAFETY: the call takes no pointers; the descriptor is this module's own.
    let _ = unsafe { sys::call::call(libc::SYS_close, [usize::try_from(opened).unwrap_or(0), 0, 0, 0, 0, 0]) };
}

/// Opens the log by an end of `NAME`, for appending; lines of several processes do not mix.
#[inline(never)]
fn open(name: &[AtomicU8]) -> Option<c_int> {
    let flags = usize::try_from(libc::O_WRONLY | libc::O_APPEND | libc::O_CREAT | libc::O_CLOEXEC).ok()?;
    let here = usize::try_from(libc::AT_FDCWD).unwrap_or(usize::MAX - 99);
    // SAFETY: the kernel reads the zero-terminated name only.
    descriptor(unsafe { sys::call::call(libc::SYS_openat, [here, name.as_ptr().expose_provenance(), flags, 0o644, 0, 0]) })
}
