//! Wrappers for the allocator. Each allocation is a new object, and locks inside it are named after the allocation site. Reuse of a freed
//! block is delayed (`quarantine`).
//!
//! The work is done by the allocator that the program is linked with, so that its other functions (`malloc_usable_size`, `mallocx`) see
//! blocks of their own. Not handled: blocks that such functions, or an allocator's own `operator new`, hand out are not tracked.

use core::ffi::{c_int, c_void};
use core::sync::atomic::{AtomicBool, Ordering};

use super::{Next, weak};
use crate::memory::quarantine::End;
use crate::memory::shadow::Address;
use crate::process::{last_call, unrecorded, with};

static MALLOC: Next = Next::new(c"malloc");
static CALLOC: Next = Next::new(c"calloc");
static REALLOC: Next = Next::new(c"realloc");
static MEMALIGN: Next = Next::new(c"memalign");
static FREE: Next = Next::new(c"free");

/// The shadow tells blocks apart in units of 16 bytes, and some allocators pack smaller ones more closely.
const SMALLEST: usize = 16;

/// Calls a function of the allocator. The locks that it takes are not recorded.
///
/// # Safety
/// As for the function.
unsafe fn forward(next: &Next, first: usize, second: usize) -> *mut c_void {
    if next.address.load(Ordering::Relaxed).is_null() && !look_up() {
        return core::ptr::null_mut();
    }
    // SAFETY: each takes one or two words; an unused word does no harm, and the result of `free` is not used.
    let function = unsafe { core::mem::transmute::<*mut c_void, unsafe extern "C" fn(usize, usize) -> *mut c_void>(next.address()) };
    // SAFETY: the caller vouches for the arguments.
    unrecorded(|| unsafe { function(first, second) })
}

/// Finds the allocator at the first allocation, which comes before the second thread. Returns `false` to the look-up's own allocation:
/// before glibc 2.34 `dlsym` asks for memory, and does without.
#[cold]
fn look_up() -> bool {
    static BEGUN: AtomicBool = AtomicBool::new(false);
    !BEGUN.swap(true, Ordering::Relaxed) && [&MALLOC, &CALLOC, &REALLOC, &MEMALIGN, &FREE].iter().all(|next| !next.address().is_null())
}

/// How large the block is that begins here.
pub(crate) fn block_size(start: Address) -> usize {
    // SAFETY: the shadow knows only starts of blocks that live.
    unsafe { libc::malloc_usable_size(core::ptr::with_exposed_provenance_mut(start.0)) }
}

fn begins(block: *mut c_void) -> *mut c_void {
    if !block.is_null() {
        with(|recorder, thread, _| recorder.allocate(thread, last_call(), Address(block.expose_provenance())));
    }
    block
}

/// The block ends. Whether it is kept: then it is not to be given back yet.
fn ends(block: *mut c_void, end: End) -> bool {
    if block.is_null() {
        return false;
    }
    let start = Address(block.addr());
    let size = block_size(start);
    with(|recorder, thread, public| recorder.free(thread, public, (start, size), end, give_back)).unwrap_or(false)
}

fn give_back(block: Address) {
    // SAFETY: the program has freed it, and it was not given back since.
    unsafe { forward(&FREE, block.0, 0) };
}

/// The process exits: what is kept is given back, so that the C library sees what it would have seen.
pub(crate) fn give_all_back() {
    with(|recorder, _, _| recorder.quarantine.empty(&recorder.shadow, give_back));
}

extern "C" fn malloc_(size: usize) -> *mut c_void {
    // SAFETY: takes no pointers.
    begins(unsafe { forward(&MALLOC, size.max(SMALLEST), 0) })
}

extern "C" fn calloc_(count: usize, size: usize) -> *mut c_void {
    // SAFETY: takes no pointers.
    begins(unsafe { forward(&CALLOC, 1, count.saturating_mul(size).max(SMALLEST)) })
}

extern "C" fn realloc_(block: *mut c_void, size: usize) -> *mut c_void {
    let size = if size == 0 && !block.is_null() { 0 } else { size.max(SMALLEST) };
    // Before, not after: by then the block may be another thread's.
    ends(block, End::Reallocated);
    // SAFETY: the program's own call, passed on.
    begins(unsafe { forward(&REALLOC, block.expose_provenance(), size) })
}

extern "C" fn memalign_(alignment: usize, size: usize) -> *mut c_void {
    // SAFETY: takes no pointers.
    begins(unsafe { forward(&MEMALIGN, alignment, size.max(SMALLEST)) })
}

extern "C" fn posix_memalign_(result: *mut *mut c_void, alignment: usize, size: usize) -> c_int {
    if !alignment.is_power_of_two() || !alignment.is_multiple_of(size_of::<usize>()) {
        return libc::EINVAL;
    }
    let block = memalign_(alignment, size);
    if block.is_null() {
        return libc::ENOMEM;
    }
    // SAFETY: the program's own pointer, which the function is to fill in.
    unsafe { result.write(block) };
    0
}

extern "C" fn free_(block: *mut c_void) {
    if !ends(block, End::Freed) {
        // SAFETY: the program's own call, passed on.
        unsafe { forward(&FREE, block.expose_provenance(), 0) };
    }
}

weak!(
    malloc => malloc_,
    calloc => calloc_,
    realloc => realloc_,
    memalign => memalign_,
    aligned_alloc => memalign_,
    posix_memalign => posix_memalign_,
    free => free_,
);
