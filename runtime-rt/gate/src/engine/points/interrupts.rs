//! Threads that interrupt each other: signals that one sends another, and cancellation.
//!
//! Once a program is known to use either (`habits`), an extra step before each scheduling point checks for an interruption, and an
//! interruption wakes a waiting thread. A signal handler runs on the thread's own stack. A cancelled thread unwinds at a POSIX cancellation
//! point.
//!
//! Not handled: asynchronous cancellation, which the result notes; signals from other processes, except those that a server's test sends.

use core::ffi::{c_int, c_void};

use explorer::protocol::page::Note;
use model::ids::ThreadId;
use model::pair::Rw;

use super::{endings, lifetime};
use crate::engine::host::control;
use crate::engine::host::real::real;
use crate::engine::kernel::actions::{self, DEFAULT, IGNORE};
use crate::engine::libraries::handed;
use crate::engine::runtime::habits::{self, Habit};
use crate::engine::runtime::instance::Engine;
use crate::gate::ask::{Ask, Request};
use crate::gate::perform::{INTERRUPTED, bit};
use crate::gate::thread::{Cancellation, Life, Thread};
use crate::sys::real::Real;
use crate::sys::signal::{Action, of_kernel};
use crate::sys::{call, given};

/// The result of a wait on a condition in which the thread was cancelled: it leaves the waiters first.
pub(crate) const CANCELLED: i32 = -3;

/// Signals that do nothing by default.
const HARMLESS: [c_int; 4] = [libc::SIGCHLD, libc::SIGURG, libc::SIGWINCH, libc::SIGCONT];

/// What a look, or a wait, finds.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Handled {
    /// No handler ran.
    No,
    /// One ran after which most calls that wait go on.
    Restarts,
    /// One ran that ends calls which wait.
    EndsCalls,
}

/// In a fiber: what a thread requests that others may interrupt, as the model has it.
pub(crate) fn request(engine: &Engine, me: ThreadId) -> i32 {
    let request = engine.model.borrow().threads[me.index()].request;
    if !engine.points.has_unmasked.take() && !request.ask.continues() {
        look(engine);
        take_signals(engine);
        if request.ask.is_cancellation_point() && !matches!(request.ask, Ask::Call { .. }) {
            end_if_cancelled(engine);
        }
    }
    loop {
        let result = engine.request_once(me, request);
        if result != INTERRUPTED {
            return result;
        }
        if matches!(request.ask, Ask::FutexReturn { .. }) && has_handler(engine) {
            engine.model.borrow_mut().leave_word(me);
        }
        let handled = take_signals(engine);
        if engine.model.borrow().threads[me.index()].ends_in(request.ask) {
            if let Ask::Waiting { .. } = request.ask {
                return CANCELLED;
            }
            end(engine);
        }
        let least = if request.ask.is_never_restarted() { Handled::Restarts } else { Handled::EndsCalls };
        if handled >= least && matches!(request.ask, Ask::SemWait { .. } | Ask::Call { .. } | Ask::AwaitSignal { .. } | Ask::Sleep { .. }) {
            return libc::EINTR;
        }
        if handled > Handled::No && matches!(request.ask, Ask::FutexReturn { .. }) {
            return if handled >= least { libc::EINTR } else { libc::ERESTART };
        }
    }
}

/// The step at which a systematic search sees that the thread could be interrupted.
fn look(engine: &Engine) {
    if !engine.serves() {
        engine.request_once(engine.current(), Request { ask: Ask::Look, site: None });
    }
}

/// In the engine: another process sends a signal. Whether that ends the program at once.
pub(crate) fn send_from_outside(engine: &Engine, signal: c_int) -> bool {
    let mut model = engine.model.borrow_mut();
    let is_open = |thread: &Thread| thread.life == Life::Alive && thread.blocked & bit(signal) == 0;
    let is_deadly = on_delivery(engine, signal).handler == DEFAULT && !HARMLESS.contains(&signal);
    model.send_to_all(signal, true);
    signal == libc::SIGKILL || (is_deadly && model.threads.iter().any(is_open))
}

/// In a fiber: whether a handler runs for any of the signals that wait for it.
fn has_handler(engine: &Engine) -> bool {
    let signals = engine.model.borrow().threads[engine.current().index()].deliverable();
    (1..=64).filter(|&signal| signals & bit(signal) != 0).any(|signal| {
        let action = on_delivery(engine, signal);
        action.handler != IGNORE && action.handler != DEFAULT
    })
}

/// Whether a signal waits for the running thread, which is to take it before it goes on, also where nobody could see what it does.
#[inline]
pub(crate) fn is_due(engine: &Engine, me: ThreadId) -> bool {
    engine.points.habits.has(Habit::Interrupts) && engine.model.borrow().threads[me.index()].deliverable() != 0
}

/// In a fiber: a place where a thread that was cancelled ends.
pub(crate) fn look_for_cancellation(engine: &Engine) {
    if engine.may_interrupt() {
        look_for_signals(engine);
        end_if_cancelled(engine);
    }
}

/// In a fiber: a place where it takes signals that it has just stopped to block.
pub(crate) fn look_for_signals(engine: &Engine) {
    if engine.may_interrupt() {
        look(engine);
        take_signals(engine);
    }
}

/// In a fiber: makes a request with another signal mask, as `ppoll` does. A signal that this lets through ends the wait, even if it came before.
pub(crate) fn with_mask(engine: &Engine, mask: Option<u64>, wait: impl FnOnce() -> i32) -> i32 {
    let Some(mask) = mask else { return wait() };
    let me = engine.current();
    let before = engine.model.borrow().threads[me.index()].blocked;
    engine.model.borrow_mut().block_signals(me, mask);
    engine.points.has_unmasked.set(before & !mask != 0 && engine.may_interrupt());
    let result = wait();
    engine.model.borrow_mut().block_signals(me, before);
    result
}

/// In a fiber: stores the signals that wait until the thread no longer blocks them.
pub(crate) fn pending(engine: &Engine, place: usize) -> usize {
    look_for_signals(engine);
    let signals = engine.model.borrow().threads[engine.current().index()].waiting();
    given::store(place, signals);
    0
}

fn end_if_cancelled(engine: &Engine) {
    let me = engine.current().index();
    if engine.model.borrow().threads[me].has_to_end() {
        end(engine);
    }
}

/// In a fiber: the thread ends, cancelled. No cell may be borrowed, as the frames here are left behind.
pub(crate) fn end(engine: &Engine) -> ! {
    const CANCELED: *mut c_void = core::ptr::without_provenance_mut(usize::MAX);
    let me = engine.current().index();
    engine.model.borrow_mut().threads[me].cancellation = Cancellation::Disabled;
    engine.with_current(|fiber| fiber.result.set(CANCELED));
    real!(EXIT, fn(*mut c_void), CANCELED);
    control::missing_symbol()
}

/// In a fiber: takes the signals that wait for it.
fn take_signals(engine: &Engine) -> Handled {
    let mut handled = Handled::No;
    let me = engine.current();
    loop {
        let next = {
            let mut model = engine.model.borrow_mut();
            let set = model.threads[me.index()].deliverable();
            model.take_signal(me, set)
        };
        let Some(signal) = next else { return handled };
        let outcome = deliver(engine, signal);
        handled = handled.max(outcome);
        if outcome != Handled::No {
            // Whether more have come meanwhile: in a step, so that strategies see that it matters.
            look(engine);
        }
    }
}

/// Whether a call may send this. Zero only asks whether the receiver exists.
pub(crate) fn is_signal(number: c_int) -> bool {
    (0..=64).contains(&number)
}

/// In a fiber: the `siginfo_t` of a signal that the process has sent itself.
pub(crate) fn information(signal: c_int, code: c_int) -> [i32; 32] {
    let mut information = [0_i32; 32];
    (information[0], information[2], information[4]) = (signal, code, call::descriptor(call::process()));
    information
}

/// In a fiber: the thread sends itself a signal.
pub(crate) fn raise(engine: &Engine, signal: c_int) -> c_int {
    if signal == 0 {
        return 0;
    }
    let me = engine.current().index();
    let blocked = engine.model.borrow().threads[me].blocked;
    if blocked & bit(signal) == 0 {
        deliver(engine, signal);
    } else {
        habits::show(engine, Habit::Interrupts);
        engine.model.borrow_mut().threads[me].signals |= bit(signal);
    }
    0
}

/// In a fiber: a thread sends another one a signal.
pub(crate) fn send(engine: &Engine, to: ThreadId, signal: c_int) -> c_int {
    if !is_signal(signal) {
        return libc::EINVAL;
    }
    if to == engine.current() {
        return raise(engine, signal);
    }
    if signal == 0 {
        return 0;
    }
    habits::show(engine, Habit::Interrupts);
    engine.point(Ask::SendSignal { to, signal })
}

/// In a fiber: the program sends itself a signal: any thread takes it that does not block it or waits for it, the sender at once if nobody
/// else could, or if it is the initial thread and that is preferred.
pub(crate) fn send_to_process(engine: &Engine, signal: c_int) -> c_int {
    let me = engine.current();
    let nobody_else = || {
        let model = engine.model.borrow();
        model.is_alone() && model.threads[me.index()].blocked & bit(signal) == 0
    };
    if signal == 0 || nobody_else() {
        return raise(engine, signal);
    }
    habits::show(engine, Habit::Interrupts);
    habits::show(engine, Habit::SignalsForAll);
    let is_deadly = || on_delivery(engine, signal).handler == DEFAULT && !HARMLESS.contains(&signal);
    let prefers_initial = engine.points.habits.has(Habit::LinuxSignals) && !is_deadly();
    engine.point(Ask::SendToAll { signal, prefers_initial });
    let is_deadly = is_deadly();
    let now = {
        let model = engine.model.borrow();
        let open = |thread: &Thread| thread.life == Life::Alive && thread.blocked & bit(signal) == 0;
        let awaits = |thread: &Thread| matches!(thread.request.ask, Ask::AwaitSignal { set, .. } if set & bit(signal) != 0);
        let others = || model.threads.iter().enumerate().filter(|&(at, _)| at != me.index()).map(|(_, thread)| thread);
        let own = open(&model.threads[me.index()]);
        let awaited = others().filter(|thread| awaits(thread)).count();
        let interrupted = others().filter(|thread| open(thread) && !awaits(thread)).count();
        let open = interrupted + usize::from(own);
        if open > 0 && open + awaited > 1 && !is_deadly {
            control::note(Note::SignalsForSeveral);
        }
        // Of a signal that ends the process, nobody has to take it first.
        (prefers_initial && own && me.index() == 0) || if is_deadly { awaited == 0 && open > 0 } else { own && open + awaited == 1 }
    };
    if now && engine.model.borrow_mut().take_signal(me, bit(signal)).is_some() {
        deliver(engine, signal);
    }
    0
}

/// A signal comes to the running thread: its handler runs, or what happens by default does.
fn deliver(engine: &Engine, signal: c_int) -> Handled {
    const SIGINFO: usize = libc::SA_SIGINFO.cast_unsigned() as usize;
    const RESTART: usize = libc::SA_RESTART.cast_unsigned() as usize;
    const NODEFER: usize = libc::SA_NODEFER.cast_unsigned() as usize;
    const RESETHAND: usize = libc::SA_RESETHAND.cast_unsigned() as usize;
    meet_action(engine, signal, Rw::Read);
    let action = on_delivery(engine, signal);
    match action.handler {
        IGNORE => return Handled::No,
        DEFAULT if HARMLESS.contains(&signal) => return Handled::No,
        DEFAULT => endings::by_signal(engine, signal),
        _ => {}
    }
    let me = engine.current().index();
    if action.flags & RESETHAND != 0 {
        actions::set_action(signal, Action::default());
    }
    let before = engine.model.borrow().threads[me].blocked;
    let own = if action.flags & NODEFER == 0 { bit(signal) } else { 0 };
    engine.model.borrow_mut().threads[me].blocked = before | own | action.mask as u64;
    engine.with_current(|fiber| {
        fiber.kept.within(|| {
            if action.flags & SIGINFO != 0 {
                run_with_information(action.handler, signal);
            } else {
                // SAFETY: the program has given the address of a handler of this form.
                let handler = unsafe { core::mem::transmute::<usize, extern "C" fn(c_int)>(action.handler) };
                handler(signal);
            }
        });
    });
    engine.model.borrow_mut().threads[me].blocked = before;
    if action.flags & RESTART == 0 { Handled::EndsCalls } else { Handled::Restarts }
}

/// Runs a handler that wants to know more: who sent the signal, but not where it came between.
fn run_with_information(handler: usize, signal: c_int) {
    const SENT_BY_THREAD: i32 = -6;
    let mut information = information(signal, SENT_BY_THREAD);
    let mut context = [0_u64; 128];
    // SAFETY: the program has given the address of a handler of this form.
    let handler = unsafe { core::mem::transmute::<usize, extern "C" fn(c_int, *mut i32, *mut u64)>(handler) };
    handler(signal, information.as_mut_ptr(), context.as_mut_ptr());
}

pub(crate) static EXIT: Real = Real::new(c"pthread_exit");

/// In a fiber: what is to be done about a signal that no fault has caused.
pub(crate) fn on_delivery(engine: &Engine, signal: c_int) -> Action {
    actions::on_delivery(signal, || engine.aside(|| of_kernel(call::word(signal))).ok())
}

/// In a fiber: it uses what the program does about a signal, which others may see, or change.
fn meet_action(engine: &Engine, signal: c_int, rw: Rw) {
    /// Where those of signals stand among what is at no address.
    const FIRST: u64 = 128;
    if actions::action(signal).is_none() || engine.model.borrow().is_last() {
        return;
    }
    let range = handed::nowhere(FIRST + u64::from(signal.cast_unsigned()));
    let ordinal = engine.count_access();
    let shared = engine.shadow.borrow_mut().touch(engine.current(), range, rw);
    let site = engine.take_site().or_else(|| engine.with_current(|fiber| fiber.last_site.get()));
    lifetime::access_out_of_sight(engine, ordinal, (range, rw), site, shared);
}

/// Whether the fiber makes an `rt_sigaction` itself: it may have a scheduling point.
pub(crate) fn is_action_seen(engine: &Engine, signal: usize) -> bool {
    c_int::try_from(signal).is_ok_and(|signal| actions::action(signal).is_some()) && !engine.model.borrow().is_last()
}

/// In a fiber: the same, of such a call, which is made then.
pub(crate) fn set_action(engine: &Engine, [signal, new, old]: [usize; 3]) -> Option<isize> {
    meet_action(engine, c_int::try_from(signal).ok()?, if new == 0 { Rw::Read } else { Rw::Update });
    actions::set(signal, new, old)
}
