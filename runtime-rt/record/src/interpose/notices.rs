//! Records operations on libraries' mutexes, OpenMP events, and calls into other uninstrumented code (`model::notice`).
//!
//! The recorder cannot see how a library hands work to its own threads. So once a library starts one, each call of or return to
//! uninstrumented code counts as an atomic update of one global word. Accesses ordered by these updates still conflict, but race only if
//! they overlap in time. A prebuilt function that wraps an atomic instruction orders threads as that instruction would.

use core::ffi::c_void;
use core::ptr::null_mut;
use core::sync::atomic::AtomicBool;
use core::sync::atomic::Ordering::Relaxed;

use model::ids::SiteKey;
use model::notice::{BEHIND, Notice};
use model::pair::Rw;

use super::lock::{given_up, taken};
use super::weak;
use crate::events::recorder::Recorder;
use crate::events::thread::Thread;
use crate::memory::shadow::Address;
use crate::process::{perturb, perturb_lock, with};
use crate::sync::hold::Holding;

static HAS_LIBRARY_THREADS: AtomicBool = AtomicBool::new(false);
/// By a hash of its site: whether a call is of prebuilt code. A collision can only add order.
static PREBUILT_CALLS: [AtomicBool; 1 << 16] = [const { AtomicBool::new(false) }; 1 << 16];

fn is_prebuilt_call(site: u64) -> &'static AtomicBool {
    let [low, high, ..] = site.to_le_bytes();
    &PREBUILT_CALLS[usize::from(u16::from_le_bytes([low, high]))]
}

/// A function has returned, maybe to prebuilt code.
#[inline]
pub(crate) fn note_return(recorder: &Recorder, thread: &mut Thread) {
    if HAS_LIBRARY_THREADS.load(Relaxed) && thread.frames.call_above(0).is_none_or(|(call, _)| is_prebuilt_call(call.0).load(Relaxed)) {
        cross(recorder, thread);
    }
}

/// A thread is about to be created with this routine.
pub(super) fn note_routine(routine: *const c_void) {
    let library = |code: usize| {
        let mut found = libc::Dl_info { dli_fname: null_mut(), dli_fbase: null_mut(), dli_sname: null_mut(), dli_saddr: null_mut() };
        // SAFETY: looks an address up, whatever it is.
        unsafe { libc::dladdr(core::ptr::without_provenance(code), &raw mut found) };
        found.dli_fbase
    };
    let called = with(|recorder, thread, _| thread.prebuilt.filter(|&called| !recorder.executable.contains(called))).flatten();
    if called.is_some_and(|called| library(called.0) == library(routine.addr())) {
        HAS_LIBRARY_THREADS.store(true, Relaxed);
    }
}

/// A thread goes into prebuilt code.
fn cross(recorder: &Recorder, thread: &mut Thread) {
    if HAS_LIBRARY_THREADS.load(Relaxed) {
        recorder.order_unrecorded(thread, Address(HAS_LIBRARY_THREADS.as_ptr().addr()), Rw::Update);
    }
    thread.is_in_own_code = false;
}

/// A thread is about to make an access, and may have come from there.
#[inline]
pub(crate) fn note_access(recorder: &Recorder, thread: &mut Thread) {
    if HAS_LIBRARY_THREADS.load(Relaxed) && !core::mem::replace(&mut thread.is_in_own_code, true) {
        recorder.order_unrecorded(thread, Address(HAS_LIBRARY_THREADS.as_ptr().addr()), Rw::Read);
        recorder.settle_wait(thread);
    }
}

/// Whether another thread may have been handed the arguments of this call, and have changed them.
pub(crate) fn may_have_handed_over(call: SiteKey) -> bool {
    HAS_LIBRARY_THREADS.load(Relaxed) && is_prebuilt_call(call.0).load(Relaxed)
}

extern "C" fn notice(address: *mut c_void, what: u32, site: u64) {
    match Notice::from_abi(what).filter(|_| address.is_null()) {
        Some(Notice::Releases) => return super::channels::order(site, Rw::Update),
        Some(Notice::Acquires) => return super::channels::order(site, Rw::Read),
        _ => {}
    }
    // SAFETY: the program has passed the structure with that pointer to its library.
    let object = if what & BEHIND == 0 { address } else { unsafe { address.cast::<*mut c_void>().read() } };
    let Some(notice) = Notice::from_abi(what).filter(|_| !object.is_null()) else { return };
    let address = Address(object.addr());
    let tell = |event: fn(&Recorder, &mut Thread, Address)| _ = with(|recorder, thread, _| event(recorder, thread, address));
    match notice {
        Notice::Locks | Notice::LocksShared => perturb_lock(),
        Notice::Locked => taken(object, Holding::Exclusive),
        Notice::LockedShared => taken(object, Holding::Shared),
        Notice::Unlocks => given_up(object),
        Notice::Waits => tell(Recorder::release),
        Notice::Waited => tell(Recorder::renew),
        Notice::Mutes => tell(|_, thread, _| thread.is_muted = true),
        Notice::Unmutes => tell(|_, thread, _| thread.is_muted = false),
        Notice::SharesWork | Notice::Polls => perturb(),
        // This library says itself how it orders its threads.
        Notice::Releases => tell(|recorder, thread, object| {
            thread.prebuilt = None;
            recorder.release(thread, object);
        }),
        Notice::Acquires => tell(|recorder, thread, object| {
            recorder.wait(thread, object);
            recorder.settle_wait(thread);
        }),
        Notice::Passes => tell(|recorder, thread, object| {
            if thread.prebuilt.is_some_and(super::atomic::is_wrapper) {
                recorder.order_unrecorded(thread, object, Rw::Update);
            }
        }),
        Notice::CallsPrebuilt => {
            if !is_prebuilt_call(site).load(Relaxed) {
                is_prebuilt_call(site).store(true, Relaxed);
            }
            tell(|recorder, thread, called| {
                thread.prebuilt = Some(called);
                cross(recorder, thread);
            });
        }
    }
}

weak!(__atomfix_notice => notice);
