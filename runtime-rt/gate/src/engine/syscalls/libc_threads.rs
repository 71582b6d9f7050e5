//! The threads that glibc starts for `getaddrinfo_a`, `aio` and their notifications. They pass no interposed function, so each is caught at
//! its `clone`, and its start routine runs as a fiber instead. The locks inside glibc then wait by modeled futexes.
//!
//! Not here: the helper of `SIGEV_THREAD` timers, which stays a real thread. It never wakes, since those timers never fire.

use core::ffi::c_void;
use core::mem::offset_of;
use core::sync::atomic::AtomicBool;
use core::sync::atomic::Ordering::Relaxed;

use explorer::protocol::page::Note;
use model::ids::{SiteKey, ThreadId};

use crate::engine::host::control;
use crate::engine::kernel::call::{Call, Outcome};
use crate::engine::runtime::fiber::Routine;
use crate::engine::runtime::instance::Engine;
use crate::gate::ask::{Ask, Until};
use crate::gate::readiness::Readiness;
use crate::gate::thread::Thread;
use crate::sys::call::{Errno, process};
use crate::sys::{given, text};

/// Whether the execution has started any. It has a process of its own, since a thread's stack cannot be undone.
static HAS_ANY: AtomicBool = AtomicBool::new(false);

/// In a fiber that calls a library function with state that no hook sees. It may poll one of these threads, as by `aio_error`.
pub(crate) fn let_run(engine: &Engine, site: SiteKey) {
    if HAS_ANY.load(Relaxed) {
        engine.point_at(Some(site), Ask::Yield);
    }
}

/// In the engine: whether a call that makes a thread is to go to [`start`].
pub(crate) fn is_adopted(engine: &Engine, call: &Call) -> bool {
    let Some(thread) = descriptor(call).filter(|&thread| routine(thread).is_some_and(is_of_libc)) else { return false };
    let is_notification = engine.with_current(|fiber| fiber.routine).is_some_and(is_of_libc);
    // A fiber has another identity, which glibc needs only of a thread that it has left joinable.
    // SAFETY: glibc has set this descriptor up, and joins none of its own threads.
    is_notification || unsafe { libc::pthread_detach(thread as libc::pthread_t) } == libc::EINVAL
}

/// In a fiber: starts the routine of that thread.
pub(super) fn start(engine: &Engine, call: &Call) -> Outcome {
    let Routine { function, argument } = engine.aside(|| routine(descriptor(call)?)).ok_or(Errno(libc::EAGAIN))?;
    let mut identity = 0;
    // SAFETY: the routine and its argument are those that glibc has asked for. This is the gate's own function.
    unsafe { libc::pthread_create(&raw mut identity, core::ptr::null(), function, argument) };
    // SAFETY: that thread was just made.
    unsafe { libc::pthread_detach(identity) };
    control::note(Note::UnseenAtomics);
    HAS_ANY.store(true, Relaxed);
    engine.prebuilt.has_threads.set(true);
    // Any of them may hand work over by the locks that no hook sees.
    engine.execution.fibers.borrow().iter().for_each(|fiber| fiber.has_run_prebuilt.set(true));
    Ok(process())
}

/// In a fiber of the program whose wait within glibc has timed out: whether it waits on, since one of those threads is at work.
/// If `gai_suspend` times out while its request ends, glibc keeps a pointer to its stack. No test could avoid that crash.
pub(super) fn delays_timeout(engine: &Engine) -> bool {
    let (model, fibers) = (engine.model.borrow(), engine.execution.fibers.borrow());
    let is_helper = |thread: ThreadId| fibers[thread.index()].routine.is_some_and(is_of_libc);
    let is_at_work = |thread: &Thread| match thread.request.ask {
        Ask::FutexReturn { until, .. } => thread.woken || until == Until::Forever,
        Ask::Call { ready, .. } => ready == Readiness::Always,
        ask => !ask.waits(),
    };
    let any_works = || model.alive().any(|thread| is_at_work(&model.threads[thread.index()]) && is_helper(thread));
    HAS_ANY.load(Relaxed) && engine.aside(|| !is_helper(engine.current()) && any_works())
}

/// The new thread's `struct pthread`, which is also its thread pointer.
fn descriptor(call: &Call) -> Option<usize> {
    let [first, .., pointer, _] = call.arguments;
    let (flags, pointer) = match call.number {
        libc::SYS_clone3 => (given::load(first)?, given::load(first + offset_of!(libc::clone_args, tls))?),
        _ => (first, pointer),
    };
    (flags & libc::CLONE_SETTLS as usize != 0).then_some(pointer)
}

/// glibc tells debuggers where a descriptor has the routine: its bits, its count and its offset. The argument follows it.
fn routine(thread: usize) -> Option<Routine> {
    let [_, _, offset]: [u32; 3] = given::load(usize::try_from(text::address(c"_thread_db_pthread_start_routine")?).ok()?)?;
    let place = thread + offset as usize;
    let function: Option<extern "C" fn(*mut c_void) -> *mut c_void> = given::load(place)?;
    Some(Routine { function: function?, argument: given::load(place + size_of::<usize>())? })
}

fn is_of_libc(routine: Routine) -> bool {
    let file = |address: u64| text::symbol(address).1;
    text::address(c"gnu_get_libc_version").and_then(file).is_some_and(|libc| Some(libc) == file(routine.function as usize as u64))
}
