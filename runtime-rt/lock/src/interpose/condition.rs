//! Wraps condition waits. The waiter releases its injected locks, since the thread that signals may need them.
//!
//! After the wait, it reacquires those that are marked to resume, and waits until no other thread has the mutex reserved. It does both with
//! the mutex unlocked, which to the program looks like a later wake-up.

use core::ffi::c_int;

use super::define::interpose;
use super::mutex::{C11, Call, Family, POSIX};
use super::{begin_blocking, end_blocking, library_mutex};
use crate::process;
use crate::protocol::graph::Blocked;
use crate::protocol::lock::Me;
use crate::resume::Suspended;
use crate::sys::mutex::Mutex;

#[inline(never)]
fn wait(family: &Family, mutex: Mutex, original: &dyn Fn() -> c_int) -> c_int {
    let result = match process::me().filter(|me| !me.thread.holds_nothing() && !me.thread.is_busy() && library_mutex::wanted(*me).is_none())
    {
        Some(me) => wait_and_resume(me, family, mutex, original),
        None => block(original),
    };
    if may_unlock(family, result) {
        unless_failed(family.await_reservations(mutex, Call::Waits, &|| family.lock(mutex)), result)
    } else {
        result
    }
}

#[inline(never)]
fn wait_and_resume(me: Me, family: &Family, mutex: Mutex, original: &dyn Fn() -> c_int) -> c_int {
    let suspended = Suspended::release(me, mutex);
    let result = block(original);
    let mut unlocked = false;
    suspended.take(me, &mut || unlocked = unlocked || may_unlock(family, result) && family.unlock(mutex) == 0);
    if unlocked { unless_failed(family.lock(mutex), result) } else { result }
}

fn block(original: &dyn Fn() -> c_int) -> c_int {
    let blocking = begin_blocking(Some(Blocked::Condition));
    let result = original();
    end_blocking(blocking);
    result
}

/// After an error the mutex was never released, is not held, or would become unrecoverable.
fn may_unlock(family: &Family, result: c_int) -> bool {
    result == 0 || result == family.timed_out
}

fn unless_failed(locked: c_int, waited: c_int) -> c_int {
    if locked == 0 { waited } else { locked }
}

/// Defines a function that waits for a condition.
macro_rules! interpose_wait {
    ($family:ident: fn $name:ident($($argument:ident: $type:ty),*)) => {
        interpose! {
            /// Waits for a condition.
            fn $name(condition: usize, address: usize $(, $argument: $type)*) -> c_int,
            |original| {
                // SAFETY: the caller's mutex.
                let mutex = unsafe { Mutex::at(address) };
                // SAFETY: the caller's arguments.
                wait(&$family, mutex, &|| unsafe { original(condition, address $(, $argument)*) })
            }
        }
    };
}

interpose_wait!(POSIX: fn pthread_cond_wait());
interpose_wait!(POSIX: fn pthread_cond_timedwait(until: usize));
interpose_wait!(POSIX: fn pthread_cond_clockwait(clock: c_int, until: usize));
interpose_wait!(C11: fn cnd_wait());
interpose_wait!(C11: fn cnd_timedwait(until: usize));
