//! A library's substitute for thread-local storage: tables by the kernel's number of the thread.
//!
//! They are only caches. A record is the caller's if it has the caller's *identity*: its thread pointer and its number, either of which a
//! later thread may get again. After a collision, the caller's `search` finds the record.

use core::arch::asm;
use core::sync::atomic::Ordering::{Acquire, Relaxed, Release};
use core::sync::atomic::{AtomicBool, AtomicPtr, AtomicU32, AtomicUsize};

use crate::protocol::thread::Thread;
use crate::sys;

/// Where glibc keeps a thread's number. If a version does not, no identity matches there, and every call searches.
const TID: usize = 0x2d0;
/// In the place of an identity: every thread.
const ALL: usize = usize::MAX;

/// What threads write, apart from their records.
#[repr(align(64))]
struct Line {
    counters: [AtomicU32; 3],
    /// The identity of a thread that has no record, or rests.
    absent: AtomicUsize,
    /// The identity of a barred thread, or `ALL` after a second one.
    barred: AtomicUsize,
}

static RECORDS: [AtomicPtr<Thread>; 1024] = [const { AtomicPtr::new(core::ptr::null_mut()) }; _];
static LINES: [Line; 256] =
    [const { Line { counters: [const { AtomicU32::new(0) }; 3], absent: AtomicUsize::new(0), barred: AtomicUsize::new(0) } }; _];
/// Whether the library's constructor has run. An ifunc resolver may call its code before it can call libc.
static IS_OPEN: AtomicBool = AtomicBool::new(false);

/// Lets threads register.
pub(crate) fn open() {
    IS_OPEN.store(true, Release);
}

#[inline(always)]
fn likely_tid() -> usize {
    let tid;
    // SAFETY: reads within this thread's control block.
    unsafe { asm!("movl %fs:{}, {:e}", const TID, out(reg) tid, options(att_syntax, nostack, preserves_flags, readonly, pure)) };
    tid
}

/// A thread pointer has 47 bits, of which the lowest 6 are zero, and a number has 22.
#[inline(always)]
fn identity(tid: usize) -> usize {
    let pointer: usize;
    // SAFETY: by the ABI, the control block begins with its own address.
    unsafe { asm!("imulq $0x10000, %fs:0, {}", out(reg) pointer, options(att_syntax, nostack, readonly, pure)) };
    pointer | tid
}

fn own_identity() -> usize {
    identity(sys::thread::tid() as usize)
}

#[inline(always)]
fn line() -> &'static Line {
    &LINES[likely_tid() % LINES.len()]
}

#[inline(always)]
fn cached(tid: usize) -> Option<&'static Thread> {
    // SAFETY: null or a record, and those are never unmapped.
    unsafe { RECORDS[tid % RECORDS.len()].load(Relaxed).as_ref() }
}

/// This thread's record, unless it has none, rests, or has to search for it.
#[inline(always)]
#[must_use]
pub fn record() -> Option<&'static Thread> {
    let tid = likely_tid();
    cached(tid).filter(|record| record.identity.load(Relaxed) == identity(tid))
}

/// This thread's record, unless it has none or rests.
#[inline(always)]
pub(crate) fn find(search: impl Fn() -> Option<&'static Thread>) -> Option<&'static Thread> {
    record().or_else(|| if line().absent.load(Relaxed) == identity(likely_tid()) { None } else { find_slowly(search) })
}

#[cold]
#[inline(never)]
fn find_slowly(search: impl Fn() -> Option<&'static Thread>) -> Option<&'static Thread> {
    let own = IS_OPEN.load(Acquire).then(own_identity)?;
    let find = || search().filter(|record| record.identity.load(Relaxed) == own);
    let Some(record) = find() else {
        line().absent.store(own, Relaxed);
        // A signal handler may have registered the thread meanwhile.
        return find().inspect(|record| show(record));
    };
    // Two threads that displaced each other at every call would be slower than one that searches.
    let other = cached(own).map_or(0, |other| other.identity.load(Relaxed));
    if other == 0 || other % RECORDS.len() != own % RECORDS.len() {
        show(record);
    }
    Some(record)
}

/// Makes this thread find its record.
pub(crate) fn show(record: &'static Thread) {
    let own = own_identity();
    record.identity.store(own, Relaxed);
    line().absent.store(0, Relaxed);
    if !cached(own).is_some_and(|known| core::ptr::eq(known, record)) {
        RECORDS[own % RECORDS.len()].store(core::ptr::from_ref(record).cast_mut(), Relaxed);
    }
}

/// Undoes that.
pub(crate) fn hide(record: &Thread) {
    record.identity.store(0, Relaxed);
}

/// This thread's record, also while it rests.
pub(crate) fn registered(search: impl Fn() -> Option<&'static Thread>) -> Option<&'static Thread> {
    IS_OPEN.load(Acquire).then(search)?
}

/// The search needs no note of that.
pub(crate) fn set_registered(_: Option<&'static Thread>) {}

/// Whether this thread must not register, make system calls or read the clock.
pub(crate) fn is_barred() -> bool {
    let barred = line().barred.load(Relaxed);
    !IS_OPEN.load(Acquire) || barred != 0 && (barred == ALL || barred == own_identity())
}

/// Sets or clears that.
pub(crate) fn set_barred(is_barred: bool) {
    let (from, to) = if is_barred { (0, own_identity()) } else { (own_identity(), 0) };
    if line().barred.compare_exchange(from, to, Relaxed, Relaxed).is_err() {
        line().barred.store(ALL, Relaxed);
    }
}

#[inline(always)]
pub(super) fn with_counter<T>(index: usize, action: impl FnOnce(&AtomicU32) -> T) -> T {
    action(&line().counters[index])
}
