//! Overlaps a call of the test with a *turn* of a created thread: what that does from one wait to the next.
//!
//! The initial thread yields before each of its calls, so a worker takes its turn as soon as it has work. When the turn of a pair begins,
//! the worker creates the second thread. The test stands still until both are done, and the execution ends there.
//!
//! Only fibers change the state, since the scheduler is not asked about steps that a search repeats.

use core::cell::Cell;
use core::ffi::c_void;

use explorer::threads::{MAX_THREADS, ThreadSet};
use model::event::{Event, EventKind};
use model::ids::ThreadId;
use model::overlap::{self, CallId, Mark, Order, Pair};

use super::pair::Spawn;
use super::site::Site;
use super::{copies, survey};
use crate::engine::points::fast_forward;
use crate::engine::runtime::fiber::Routine;
use crate::engine::runtime::instance::{Engine, Stop, running};
use crate::gate::ask::{Ask, Request};
use crate::sys::switch::stack_pointer;

pub(super) const TEST: ThreadId = ThreadId(0);

/// The call to repeat.
#[derive(Clone, Copy)]
struct Kept {
    site: &'static Site,
    operands: usize,
    spawn: Spawn,
}

/// A pair that has begun.
#[derive(Clone, Copy)]
struct Running {
    worker: ThreadId,
    second: ThreadId,
    order: Order,
    is_turn_over: bool,
    has_returned: bool,
}

/// A static variable, so that every driver resets it or keeps it in a snapshot together with the program's own.
struct State {
    /// The turns that each thread has begun.
    turns: [Cell<u32>; MAX_THREADS],
    kept: Cell<Option<Kept>>,
    running: Cell<Option<Running>>,
}

// SAFETY: only the engine and its fibers use it, and they all run on one thread of the system.
unsafe impl Sync for State {}

static STATE: State = State { turns: [const { Cell::new(0) }; MAX_THREADS], kept: Cell::new(None), running: Cell::new(None) };

/// Before any execution.
pub(crate) fn prepare(engine: &Engine) {
    if engine.overlap.get().is_some_and(|request| request.child().has_turns) {
        engine.points.around_requests.set(Some(around));
    }
}

pub(crate) fn are_followed(engine: &Engine) -> bool {
    engine.points.around_requests.get().is_some()
}

/// In a fiber: it begins to run.
pub(crate) fn start(engine: &Engine) {
    if are_followed(engine) && is_worker(engine.current()) {
        begin_turn(engine, None);
    }
}

/// In a fiber: a wrapped call begins. Returns the token for [`end`]. What other threads call is a part of their turns.
pub(crate) fn begin(engine: &Engine, site: &'static Site, (operands, stack): (usize, usize), spawn: Spawn) -> u64 {
    if engine.current() != TEST {
        return 0;
    }
    give_up_if_awaited(engine);
    if !engine.model.borrow().is_alone() {
        engine.point_at(None, Ask::Yield);
    }
    let Some(pair) = request(engine) else { return survey::begin(engine, site, (operands, stack)) };
    fast_forward::begin(engine);
    if site.key == pair.repeated.site.0 && site.count() == pair.repeated {
        STATE.kept.set(Some(Kept { site, operands: copies::keep(engine, pair, site, operands), spawn }));
    }
    0
}

pub(crate) fn end(engine: &Engine, site: &Site, token: u64, result: u64) {
    if engine.current() == TEST {
        if request(engine).is_some() { give_up_if_awaited(engine) } else { survey::end(engine, site, token, result) }
    }
}

/// While a pair runs: the threads that go before all others, and the second thread.
pub(super) fn preferred() -> Option<(ThreadSet, ThreadId)> {
    let Running { worker, second, order, is_turn_over, .. } = STATE.running.get()?;
    let threads = match order {
        _ if is_turn_over => [second; 2],
        Order::Before => [second; 2],
        Order::After => [worker; 2],
        Order::Overlapped => [worker, second],
    };
    Some((threads.into_iter().collect(), second))
}

fn request(engine: &Engine) -> Option<&Pair> {
    if let overlap::Request::Pair(pair) = engine.overlap.get()? { Some(pair) } else { None }
}

fn is_worker(thread: ThreadId) -> bool {
    thread != TEST && STATE.running.get().is_none_or(|pair| pair.second != thread)
}

/// In the test's fiber: the repeated call waits for the test, which might next destroy its object. An unfinished turn waits for a lock
/// instead, and the test goes on to release that or to show the deadlock.
fn give_up_if_awaited(engine: &Engine) {
    if STATE.running.get().is_some_and(|pair| pair.is_turn_over) {
        engine.leave_for_good(Stop::Exited(0));
    }
}

/// In a fiber: makes a request. One turn ends before it if it has to wait, and the next begins after it.
fn around(engine: &Engine, me: ThreadId, request: Request) -> i32 {
    if !is_worker(me) || !has_to_wait(engine, me, request) {
        return engine.request_plainly(me, request);
    }
    end_turn(engine);
    let takes_mutex = !engine.model.borrow().threads[me.index()].resumes();
    let result = engine.request_plainly(me, request);
    let held = match request.ask {
        Ask::Exit => return result,
        Ask::Waiting { mutex, kind, .. } if result == 0 && takes_mutex => {
            Some([Ask::Unlock { lock: mutex, kind }, Ask::Reacquire { mutex, kind }])
        }
        _ => None,
    };
    // The second thread may take what a system call has waited for.
    if begin_turn(engine, held) && matches!(request.ask, Ask::Call { .. }) { engine.request_plainly(me, request) } else { result }
}

fn has_to_wait(engine: &Engine, me: ThreadId, request: Request) -> bool {
    match request.ask {
        Ask::Waiting { .. } | Ask::FutexReturn { .. } | Ask::Sleep { .. } | Ask::Yield | Ask::Exit => true,
        Ask::SemWait { .. } | Ask::Call { .. } | Ask::AwaitSignal { .. } => engine.aside(|| {
            let mut model = engine.model.borrow_mut();
            model.threads[me.index()].request = request;
            model.publish(me);
            !model.enabled().contains(me) || model.due(me).is_some()
        }),
        _ => false,
    }
}

/// Returns whether the pair begins with it. `held` releases and takes the mutex that the wait has returned with, so that the repeated
/// call may get that first.
fn begin_turn(engine: &Engine, held: Option<[Ask; 2]>) -> bool {
    let me = engine.current();
    STATE.turns[me.index()].update(|turns| turns.saturating_add(1));
    let (turn, stack) = (CallId::of_turn(me, STATE.turns[me.index()].get()), engine.with_current(|fiber| fiber.base));
    let Some(pair) = request(engine) else {
        survey::end_at_limit(engine, turn);
        survey::open(engine, turn, stack);
        return false;
    };
    // The earlier turns show the callers that this one returns to.
    if turn.site == pair.at.site {
        survey::open(engine, turn, stack);
    }
    let Some(Kept { spawn, .. }) = STATE.kept.get().filter(|_| turn == pair.at) else { return false };
    let ask = |ask| engine.request_plainly(me, Request { ask, site: None });
    held.into_iter().for_each(|[release, _]| _ = ask(release));
    let second = spawn(engine, Routine { function: repeat, argument: core::ptr::null_mut() });
    STATE.running.set(Some(Running { worker: me, second, order: pair.order, is_turn_over: false, has_returned: false }));
    (pair.order == Order::Before).then(|| ask(Ask::Yield));
    held.into_iter().for_each(|[_, take]| _ = ask(take));
    true
}

fn end_turn(engine: &Engine) {
    let me = engine.current();
    let site = CallId::of_turn(me, 0).site;
    if request(engine).is_none_or(|pair| pair.at.site == site) {
        survey::allow(engine, 0);
        engine.mark(Mark::Returns { site, gives_object: false });
    }
    if let Some(pair) = STATE.running.get().filter(|pair| pair.worker == me) {
        go_on(engine, Running { is_turn_over: true, ..pair });
    }
}

/// Ends the execution once the turn and the call are done.
fn go_on(engine: &Engine, pair: Running) {
    STATE.running.set(Some(pair));
    if pair.is_turn_over && pair.has_returned {
        engine.mark(Mark::Outcome(0));
        engine.leave_for_good(Stop::Exited(0));
    }
}

extern "C" fn repeat(nothing: *mut c_void) -> *mut c_void {
    if let Some((engine, Kept { site, operands, .. })) = running().zip(STATE.kept.get())
        && let Some(pair) = request(engine)
    {
        // It stands for the test's thread, so it does not race with what that has done.
        let follows = Event { kind: EventKind::Join { child: TEST }, range: None, object: None, site: None };
        engine.tell_clocks(|races| races.perform(engine.current(), &follows));
        survey::open(engine, pair.repeated, stack_pointer());
        survey::close(engine, site, (site.repeat)(operands));
        STATE.running.get().into_iter().for_each(|pair| go_on(engine, Running { has_returned: true, ..pair }));
    }
    nothing
}
