//! Helpers for a fiber that makes a system call: waiting at the call's scheduling points, and passing the call to the kernel.

use explorer::protocol::page::Note;
use model::cause::Cause;
use model::ids::SiteKey;

use super::outside::{self, PAUSE_MICROSECONDS, SHORT};
use super::{fault_actions, file_times, handovers};
use crate::engine::host::control;
use crate::engine::kernel::actions::IGNORE;
use crate::engine::kernel::call::{Call, Outcome};
use crate::engine::kernel::row::Effect;
use crate::engine::points::interrupts;
use crate::engine::runtime::instance::{Engine, Stop};
use crate::gate::ask::{Ask, Request, Until};
use crate::gate::perform::bit;
use crate::gate::readiness::Readiness;
use crate::sys::call::{self, Errno, system_call};
use crate::sys::poll::{self, Waiting, set_waiting};

/// The fiber that makes a call.
pub(super) struct Caller<'a> {
    pub(super) engine: &'a Engine,
    pub(super) site: Option<SiteKey>,
    /// The same, but only if the program has just made a call there.
    called: Option<SiteKey>,
    why: Cause,
}

impl<'a> Caller<'a> {
    pub(super) fn of(engine: &'a Engine, call: &Call) -> Self {
        let called = engine.take_site();
        Self { engine, site: called.or_else(|| engine.with_current(|fiber| fiber.last_site.get())), called, why: call.row().cause() }
    }

    /// Waits until it is so; or, where there is a time limit, until that passes.
    pub(super) fn wait(&self, ready: Readiness, until: Until) -> i32 {
        let engine = self.engine;
        let until = engine.aside(|| engine.timers.borrow_mut().limit(engine.current(), ready, until));
        let ready = if engine.aside(|| outside::is_outside(engine, ready)) { ready.outside() } else { ready };
        let result = engine.request_call(Request { ask: Ask::Call { ready, until, why: self.why }, site: self.site });
        // The timeout of the last thread is no step.
        engine.aside(|| engine.fire_timers());
        result
    }

    /// A scheduling point at which it waits for nothing.
    pub(super) fn step(&self) {
        self.wait(Readiness::Always, Until::Forever);
    }

    /// The error of a call that has timed out.
    pub(super) fn time_out(&self, error: i32) -> Errno {
        control::note(Note::BoundedTimeouts);
        Errno(error)
    }

    /// Makes the call, which must not wait.
    pub(super) fn kernel(&self, call: &Call) -> Outcome {
        let outcome = self.unordered(call);
        self.engine.aside(|| {
            if !self.engine.serves() {
                hasten_tcp(call, outcome);
                self.engine.syscalls.services.note(call, outcome);
            }
            if call.row().effect == Effect::Registers {
                self.engine.timers.borrow_mut().tell_waiters(&mut self.engine.model.borrow_mut(), self.engine.current(), call.int(2));
            }
        });
        handovers::note(self.engine, call, outcome, self.called);
        outcome
    }

    /// As `kernel`, but what is written is not handed to another thread.
    pub(super) fn unordered(&self, call: &Call) -> Outcome {
        let engine = self.engine;
        engine.suspend();
        engine.unseen.before(&engine.model, engine.current(), call);
        if engine.syscalls.leftovers.breaks_pipe(call) {
            engine.leave_for_good(Stop::NeedFork("the program writes to a closed pipe"));
        }
        file_times::before(engine);
        engine.syscalls.sandboxed.see(call);
        let (outcome, is_broken) = pass(engine, call);
        let outcome = outcome.or_else(|error| engine.syscalls.sandboxed.meet(call, error));
        if let Ok(result) = outcome {
            file_times::after(engine, call);
            engine.syscalls.sandboxed.views.look(call, result);
            engine.syscalls.leftovers.look(&engine.restorer, call, result);
        }
        engine.unseen.after(&engine.model, call, outcome);
        engine.go_on(true);
        if is_broken && interrupts::on_delivery(engine, libc::SIGPIPE).handler != IGNORE {
            interrupts::raise(engine, libc::SIGPIPE);
        }
        outcome
    }

    /// As `kernel`, without waiting, on a descriptor on which calls wait.
    pub(super) fn at_once(&self, call: &Call) -> Outcome {
        self.engine.aside(|| set_waiting(call.int(0), Waiting::Never));
        let outcome = self.kernel(call);
        self.engine.aside(|| set_waiting(call.int(0), Waiting::Allowed));
        outcome
    }
}

/// Makes a call. Also returns whether it has raised a `SIGPIPE` that the thread blocks, which has to become pending: the kernel knows only
/// the mask of the one OS thread, which is empty.
fn pass(engine: &Engine, call: &Call) -> (Outcome, bool) {
    // SAFETY: the program's own call; where arguments differ from its own, they keep the kernel from waiting.
    let make = || unsafe { fault_actions::pass(call) };
    let pipe = bit(libc::SIGPIPE);
    if !call.row().is_sending() || engine.model.borrow().threads[engine.current().index()].blocked & pipe == 0 {
        return (make(), false);
    }
    let (before, no_time) = (call::block(pipe), [0_u64; 2]);
    let arguments = [(&raw const pipe).expose_provenance(), 0, no_time.as_ptr().expose_provenance(), 8, 0, 0];
    let outcome = make();
    // SAFETY: the kernel only reads the set and the time.
    let is_raised = outcome == Err(Errno(libc::EPIPE)) && unsafe { system_call(libc::SYS_rt_sigtimedwait, arguments) }.is_ok();
    call::restore_signals(before);
    (outcome, is_raised)
}

/// After a call: keeps the kernel from holding TCP segments back. Nagle's algorithm, delayed acknowledgements and retransmissions wait for
/// real timers. Virtual time does not wait for those, so any timeout would end first.
fn hasten_tcp(call: &Call, outcome: Outcome) {
    let socket = call.int(0);
    let is_off = |option| poll::option_at(socket, libc::IPPROTO_TCP, option) == Some(0);
    let set = |option, value| poll::set_option(socket, libc::IPPROTO_TCP, option, value);
    if outcome.is_ok() && call.row().is_sending() && is_off(libc::TCP_CORK) {
        // Sends what is left in the socket, and has the answer acknowledged at once.
        if is_off(libc::TCP_NODELAY) {
            set(libc::TCP_NODELAY, 1);
            set(libc::TCP_NODELAY, 0);
        }
        set(libc::TCP_QUICKACK, 1);
    } else if call.number == libc::SYS_connect && outcome == Err(Errno(libc::EINPROGRESS)) {
        // Gives this machine the time to answer. Earlier executions leave connections in `TIME_WAIT`, and a request that meets one is
        // answered only when it is sent again, some ticks later.
        (0..SHORT).take_while(|_| !poll::is_ready(socket, libc::POLLOUT)).for_each(|_| call::pause_for(PAUSE_MICROSECONDS));
    }
}
