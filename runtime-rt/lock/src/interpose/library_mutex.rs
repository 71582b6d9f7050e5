//! The mutexes of libraries (`model::external::mutexes`), whose calls hardened code announces.
//!
//! Such a mutex waits on a futex, a semaphore or a condition, or it yields, and each of these would end the thread's holds. Within an announced
//! lock call they count as a wait for the mutex's owner instead: holds are kept, unless that closes a cycle. The mutex itself is never read.
//!
//! Not known: an owner that locked in code without bitcode, or that has more than four such mutexes and read locks.

use core::sync::atomic::Ordering::Relaxed;

use model::notice::Notice;

use super::{begin_lock, end_lock};
use crate::budget::summary::{ACTIVITY, NEEDS_NOTHING};
use crate::owner::{OF_LIBRARY, SHARED};
use crate::protocol::graph::Blocked;
use crate::protocol::lock::{Cause, Me};
use crate::{hooks, process};

/// `model::notice::LOCK_HOOK`. The address is null after an attempt that failed.
#[cfg_attr(panic = "abort", unsafe(no_mangle))]
pub extern "C" fn __atomfix_library_mutex(address: usize, what: u32) {
    if address == 0 || ACTIVITY.word() & NEEDS_NOTHING != 0 {
        return;
    }
    let Some(me) = process::me_or_register() else { return };
    let is = |notice: Notice| what == notice as u32;
    let mutex = address | OF_LIBRARY | if is(Notice::LocksShared) || is(Notice::LockedShared) { SHARED } else { 0 };
    if is(Notice::Locks) || is(Notice::LocksShared) {
        me.thread.library_mutex.store(mutex, Relaxed);
        // The wait itself may never reach a stand-in.
        if me.thread.can_block_others() {
            begin_lock(Blocked::Rwlock(mutex));
        }
    } else if is(Notice::Unlocks) || is(Notice::Waits) {
        me.thread.end_reading(if me.thread.is_reading(mutex) { mutex } else { mutex | SHARED });
        if is(Notice::Waits) && me.thread.can_block_others() {
            hooks::give_up(me, Cause::Condition);
        }
    } else {
        me.thread.library_mutex.store(0, Relaxed);
        if me.thread.blocked.load(Relaxed) != 0 {
            end_lock(Some(me));
        }
        me.thread.begin_reading(mutex);
    }
}

/// What this thread really waits for, if it is within an announced lock call.
pub(super) fn wanted(me: Me) -> Option<Blocked> {
    Some(me.thread.library_mutex.load(Relaxed)).filter(|&mutex| mutex != 0).map(Blocked::Rwlock)
}
