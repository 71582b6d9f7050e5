//! Stand-ins for functions of libc and the C++ libraries. Each does what its original does, by calling it; before one that may wait
//! for another thread or for a peer, this thread's injected locks are given up.
//!
//! No symbol of libc is defined here. Relinking points the calls in the program's objects at the stand-ins, drops those that nothing calls,
//! and interposes the few that shared libraries need (`capture::calls`). For a link by hand, the archive interposes all of them.
//! Signatures use `usize` for pointers that are only passed on.
//!
//! glibc does not lead C11 threads through the POSIX symbols, so their functions have stand-ins too, beside their counterparts. A `mtx_t`
//! is a `pthread_mutex_t`, a `thrd_t` a `pthread_t`.

mod define;

pub mod condition;
pub mod ipc;
pub mod join;
pub mod meet;
pub mod open;
pub mod poll;
pub mod raw;
pub mod seccomp;
pub mod sleep;
pub mod stdio;
pub mod stream;
pub mod yielding;
// Its stubs refer to functions that not every libc has.
#[cfg(panic = "abort")]
pub mod variadic;

pub mod library_mutex;
pub mod mutex;
pub mod program_lock;
pub mod take;

pub mod leave;

#[cfg(panic = "abort")]
pub mod cxx;

use crate::budget::live::{self, Call};
use crate::process;
use crate::protocol::atomic::Ordering;
use crate::protocol::cycle::{self, Cycle};
use crate::protocol::graph::{Blocked, Link};
use crate::protocol::lock::{Cause, Me};
use crate::{deadlock, hooks};

/// Why holds are given up before a thread blocks in this.
fn cause(blocked: Blocked) -> Cause {
    match blocked {
        Blocked::Condition => Cause::Condition,
        Blocked::Meet => Cause::Meet,
        Blocked::Sleep => Cause::Sleep,
        Blocked::Poll => Cause::Poll,
        Blocked::Stream => Cause::Stream,
        Blocked::Join(_) => Cause::Join,
        Blocked::Mutex(_) | Blocked::Rwlock(_) => Cause::ProgramLock,
    }
}

/// Before a call that may wait for another thread or a peer, if it may. The result goes to `end_blocking`.
#[inline(never)]
fn begin_blocking(blocked: Option<Blocked>) -> Option<Me> {
    let blocked = blocked?;
    live::expect(if blocked == Blocked::Stream { Call::Stream } else { Call::Wait });
    let me = process::me()?;
    if let Some(mutex) = library_mutex::wanted(me) {
        return begin_lock(mutex);
    }
    if me.thread.can_block_others() {
        hooks::give_up(me, cause(blocked));
    }
    me.thread.blocked.store(blocked.pack(), Ordering::Release);
    rest_if_idle(me);
    Some(me)
}

fn rest_if_idle(me: Me) {
    if process::may_rest(me) && !me.thread.is_busy() {
        process::rest(me);
    }
}

/// What is known before a call about whether it waits.
trait Forecast {
    /// Gives up holds and shows the wait, as needed. The result goes to `end_blocking`.
    fn begin(self) -> Option<Me>;
}

impl Forecast for Option<Blocked> {
    fn begin(self) -> Option<Me> {
        begin_blocking(self)
    }
}

/// After it. A cancelled call never gets here; its thread ends.
#[inline(never)]
fn end_blocking(blocking: Option<Me>) {
    if let Some(me) = blocking {
        me.thread.blocked.store(library_mutex::wanted(me).map_or(0, Blocked::pack), Ordering::Release);
        process::rouse();
    }
    live::tick(Call::Lock);
}

/// Before a call that waits for a lock of the program or for a thread. The result goes to `end_lock`.
#[inline(never)]
fn begin_lock(blocked: Blocked) -> Option<Me> {
    let me = process::me_or_register()?;
    me.thread.blocked.store(blocked.pack(), Ordering::Release);
    me.thread.stall.begin();
    // Giving up would end this thread's repairs too, so a precaution in the cycle is revoked instead.
    let gives_up = |found: &Cycle| found.closing.link != Link::Program && !cycle::is_of_precaution(me.domain, found.victim.link);
    if let Some(cycle) = deadlock::find(me).filter(gives_up) {
        me.thread.stall.end();
        deadlock::sever(me, cycle.closing.link, Cause::ProgramLock);
        hooks::give_up(me, Cause::ProgramLock);
        me.thread.stall.begin();
    }
    while let Some(cycle) = deadlock::find(me) {
        deadlock::resolve(me, cycle);
    }
    rest_if_idle(me);
    Some(me)
}

/// After it.
#[inline(never)]
fn end_lock(shown: Option<Me>) {
    if let Some(me) = shown {
        deadlock::unblock(me);
        process::rouse();
    }
}

/// Makes a call that waits for the end of `thread`.
fn joining<T>(thread: usize, call: impl FnOnce() -> T) -> T {
    if let Some(me) = process::me() {
        hooks::give_up(me, Cause::Join);
    }
    let shown = begin_lock(Blocked::Join(thread));
    let result = call();
    end_lock(shown);
    live::tick(Call::Wait);
    result
}

/// Whether this thread has any injected lock.
#[inline(never)]
fn holds_something() -> bool {
    process::me().is_some_and(|me| me.thread.can_block_others())
}

/// Whether this thread has a hold or a pin, so that its calls of the program's locks matter to others.
#[inline(always)]
fn is_involved() -> bool {
    process::me().is_some_and(|me| me.thread.is_involved())
}

/// Whether libc accepts this deadline. If not, the call must reach libc, which fails even when it would not have to wait.
///
/// # Safety
/// `until` is null or points to a time.
unsafe fn is_deadline(clock: libc::clockid_t, until: usize) -> bool {
    // SAFETY: the caller's time.
    let until = unsafe { core::ptr::with_exposed_provenance::<libc::timespec>(until).as_ref() };
    matches!(clock, libc::CLOCK_REALTIME | libc::CLOCK_MONOTONIC) && until.is_some_and(|until| (0..1_000_000_000).contains(&until.tv_nsec))
}
