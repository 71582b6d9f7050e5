//! Serial runs: a thread that creates another waits until that one has ended or sleeps. So a test whose threads fail whenever they overlap
//! still has a passing run. The wait orders nothing, so their accesses count as concurrent. A process that forks waits for its child in the same way.
//!
//! All threads also share one processor, so the workers of a pool overlap only where the kernel preempts one.
//!
//! Not serial: threads that wait for each other first, as at a barrier.

use core::sync::atomic::{AtomicPtr, AtomicU32, Ordering};

use crate::control::settings::SETTINGS;
use crate::sys;

/// Nanoseconds that the first creation waits at most, since the new thread may spin for its creator. The n-th waits an n²-th of it.
const LONGEST: u64 = 2_000_000_000;
/// Nanoseconds between two looks.
const PERIOD: u32 = 500_000;
/// A thread that sleeps at so many looks in a row waits for something.
const LOOKS: u32 = 3;

/// The thread that began last, by its number in the kernel.
static NEWEST: AtomicU32 = AtomicU32::new(0);
static CREATIONS: AtomicU32 = AtomicU32::new(0);

/// What the processes of a serial run share, from the first fork on.
struct Family {
    /// The process that began last.
    newest: AtomicU32,
    /// How many threads the recorder holds back. Their processes sleep, but wait for nothing of the program's.
    held_back: AtomicU32,
}

static FAMILY: AtomicPtr<Family> = AtomicPtr::new(core::ptr::null_mut());
/// The family's newest process and its threads held back, before this process last forked.
static BEFORE_FORK: [AtomicU32; 2] = [const { AtomicU32::new(0) }; 2];

fn family() -> Option<&'static Family> {
    // SAFETY: null, or a mapping that stays. Any bytes are a `Family`.
    unsafe { FAMILY.load(Ordering::Acquire).as_ref() }
}

fn own_number() -> u32 {
    // SAFETY: takes no pointers.
    u32::try_from(unsafe { sys::call(libc::SYS_gettid, [0; 6]) }).unwrap_or(0)
}

fn is_serial() -> bool {
    SETTINGS.get().is_some_and(|settings| settings.serial)
}

/// In a new thread.
pub(crate) fn arrive() {
    if is_serial() {
        NEWEST.store(own_number(), Ordering::Relaxed);
    }
}

/// Creates a thread by a function that returns 0 on success, and in a serial run lets it go first.
pub(crate) fn create(create: impl FnOnce() -> libc::c_int) -> libc::c_int {
    let earlier = NEWEST.load(Ordering::Relaxed);
    if is_serial() {
        stay_on_processor();
    }
    let result = create();
    if result == 0 && is_serial() {
        wait_while(|| is_at_work(&NEWEST, earlier));
    }
    result
}

pub(crate) extern "C" fn before_fork() {
    if is_serial() && family().is_none() {
        let [rights, flags] = [libc::PROT_READ | libc::PROT_WRITE, libc::MAP_SHARED | libc::MAP_ANONYMOUS].map(sys::bits);
        // SAFETY: a new mapping.
        let mapped = unsafe { sys::call(libc::SYS_mmap, [0, size_of::<Family>(), rights, flags, usize::MAX, 0]) };
        FAMILY.store(core::ptr::with_exposed_provenance_mut(usize::try_from(mapped).unwrap_or(0)), Ordering::Release);
    }
    if let Some(Family { newest, held_back }) = family() {
        BEFORE_FORK.iter().zip([newest, held_back]).for_each(|(kept, now)| kept.store(now.load(Ordering::Relaxed), Ordering::Relaxed));
    }
}

pub(crate) fn in_child() {
    family().into_iter().for_each(|family| family.newest.store(own_number(), Ordering::Relaxed));
}

/// Lets the child go first.
pub(crate) extern "C" fn in_parent() {
    if let Some(family) = family() {
        let [earlier, others] = BEFORE_FORK.each_ref().map(|kept| kept.load(Ordering::Relaxed));
        // This thread is held back too.
        wait_while(|| family.held_back.load(Ordering::Relaxed) > others + 1 || is_at_work(&family.newest, earlier));
    }
}

/// Runs a wait of the recorder's own, which a parent process must not take for the program's.
pub(crate) fn hold_back(wait: impl FnOnce()) {
    let Some(family) = family() else { return wait() };
    family.held_back.fetch_add(1, Ordering::Relaxed);
    wait();
    family.held_back.fetch_sub(1, Ordering::Relaxed);
}

/// Whether the thread that follows an `earlier` one has yet to begin, or runs.
fn is_at_work(newest: &AtomicU32, earlier: u32) -> bool {
    let newest = newest.load(Ordering::Relaxed);
    newest == earlier || runs(newest)
}

fn wait_while(is_busy: impl Fn() -> bool) {
    let number = u64::from(CREATIONS.fetch_add(1, Ordering::Relaxed)) + 1;
    let (end, mut idle) = (sys::monotonic_time() + LONGEST / number / number, 0);
    hold_back(|| {
        while idle < LOOKS && sys::monotonic_time() < end {
            sys::sleep(PERIOD);
            idle = if is_busy() { 0 } else { idle + 1 };
        }
    });
}

/// Keeps this thread, and those that it creates, where it runs now. By then a program has counted its processors.
fn stay_on_processor() {
    let (mut processor, mut mask) = (0_u32, [0_u64; 16]);
    // SAFETY: a place for the number.
    unsafe { sys::call(libc::SYS_getcpu, [(&raw mut processor).expose_provenance(), 0, 0, 0, 0, 0]) };
    if let Some(word) = mask.get_mut((processor / u64::BITS) as usize) {
        *word = 1 << (processor % u64::BITS);
        // SAFETY: a mask of that size.
        unsafe { sys::call(libc::SYS_sched_setaffinity, [0, size_of_val(&mask), mask.as_ptr().expose_provenance(), 0, 0, 0]) };
    }
}

/// Whether a thread of any process is running, or could be.
fn runs(thread: u32) -> bool {
    let digits = (0..=thread.max(1).ilog10()).rev().map(|place| b"0123456789"[(thread / 10_u32.pow(place) % 10) as usize]);
    let (mut path, mut text) = ([0_u8; 40], [0_u8; 64]);
    path.iter_mut().zip(b"/proc/".iter().copied().chain(digits).chain(*b"/stat")).for_each(|(to, from)| *to = from);
    let flags = sys::bits(libc::O_RDONLY | libc::O_CLOEXEC);
    // SAFETY: a C string.
    let Ok(file) = usize::try_from(unsafe { sys::call(libc::SYS_open, [path.as_ptr().expose_provenance(), flags, 0, 0, 0, 0]) }) else {
        return false;
    };
    // SAFETY: a buffer of that length.
    unsafe { sys::call(libc::SYS_read, [file, text.as_mut_ptr().expose_provenance(), text.len(), 0, 0, 0]) };
    // SAFETY: the descriptor is ours.
    unsafe { sys::call(libc::SYS_close, [file, 0, 0, 0, 0, 0]) };
    // The state follows the name, which is in parentheses.
    text.iter().rposition(|&byte| byte == b')').is_some_and(|end| matches!(text.get(end + 2), Some(b'R' | b'D')))
}
