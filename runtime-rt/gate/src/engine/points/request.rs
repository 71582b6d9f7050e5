//! A fiber's side of a scheduling point: it posts a request, switches to the scheduler, and resumes once the request is granted.
//!
//! All but the last stage is inlined into callers, so that a request is written directly into the model and never copied.

use explorer::protocol::page::{Note, TIMEOUT_BESIDE_CHILD};
use explorer::races::Party;
use model::event::Range;
use model::ids::{SiteKey, ThreadId};

use super::{interrupts, lifetime, sampled, stamps};
use crate::engine::host::control;
use crate::engine::runtime::circle;
use crate::engine::runtime::fiber::{Fiber, Running};
use crate::engine::runtime::habits::Habit;
use crate::engine::runtime::instance::{Engine, Stop};
use crate::gate::ask::{Ask, Request};
use crate::gate::model::{Model, Spurious};
use crate::gate::thread::{Hope, Way};
use crate::gate::timely::Pace;

impl Engine {
    /// In a fiber: the site that the code has announced for its next modelled call.
    #[inline]
    pub(crate) fn take_site(&self) -> Option<SiteKey> {
        self.with_current(|fiber| fiber.call_site.take())
    }

    /// In a fiber: a scheduling point. Returns when the request was granted and performed in the model: its result.
    #[inline(always)]
    pub(crate) fn point(&self, ask: Ask) -> i32 {
        self.point_at(self.take_site(), ask)
    }

    /// As `point`, for code that stands there.
    #[inline(always)]
    pub(crate) fn point_at(&self, site: Option<SiteKey>, ask: Ask) -> i32 {
        self.request(self.current(), Request { ask, site })
    }

    /// As `point`, with all of it given.
    #[inline(always)]
    pub(crate) fn request(&self, me: ThreadId, request: Request) -> i32 {
        match self.points.around_requests.get() {
            Some(around) => around(self, me, request),
            None => self.request_plainly(me, request),
        }
    }

    /// As `request`, with nothing around it.
    #[inline(always)]
    pub(crate) fn request_plainly(&self, me: ThreadId, request: Request) -> i32 {
        self.put(me, request);
        if self.points.habits.has(Habit::Interrupts) || (self.serves() && (request.ask.waits() || request.ask.is_cancellation_point())) {
            return interrupts::request(self, me);
        }
        self.ask_once(me)
    }

    /// As `request`, of a system call, which the fiber makes next.
    pub(crate) fn request_call(&self, request: Request) -> i32 {
        self.model.borrow().polled.forget_lists();
        let result = self.request(self.current(), request);
        // A call that has timed out finds nothing, and changes nothing.
        if result != libc::ETIMEDOUT {
            self.model.borrow().polled.forget();
        }
        result
    }

    /// As `request`, of a thread that nobody interrupts before.
    #[inline]
    pub(crate) fn request_once(&self, me: ThreadId, request: Request) -> i32 {
        self.put(me, request);
        self.ask_once(me)
    }

    /// Writes down what is requested. Part of its callers, so that it is written to where it is read: the processor waits where what was
    /// written in parts is copied as a whole.
    #[inline(always)]
    fn put(&self, me: ThreadId, request: Request) {
        self.catch_up();
        if self.with_current(|fiber| fiber.has_run_prebuilt.get()) {
            super::prebuilt::before_request(self, request);
        }
        if self.with_current(|fiber| !fiber.once.borrow().is_empty()) {
            let here = 0_u8;
            leave_abandoned(self, (&raw const here).expose_provenance());
        }
        let may_end = request.ask.has_time_limit()
            || (matches!(request.ask, Ask::Waiting { .. }) && self.model.borrow().spurious == Spurious::Possible);
        self.model.borrow_mut().threads[me.index()].request = request;
        if may_end {
            let here = 0_u8;
            self.note_place(me, (&raw const here).expose_provenance());
        }
    }

    /// A wait that may end by itself is about to begin: where, of which the frame is the newest.
    #[inline(never)]
    fn note_place(&self, me: ThreadId, frame: usize) {
        let (place, repeats) = self.with_current(|fiber| (circle::callers(fiber, frame), fiber.circle.borrow().repeats()));
        let entry = &mut self.model.borrow_mut().threads[me.index()];
        (entry.place, entry.repeats, entry.heeds_others) = (place, repeats, self.points.habits.has(Habit::Interrupts));
    }

    /// Asks for what was written down, and looks at what it was about.
    #[inline]
    fn ask_once(&self, me: ThreadId) -> i32 {
        stamps::verify(self, me);
        if self.warns() {
            self.warn_of_bad_unlock(me);
            self.note_lock_cycle();
        }
        let reply = self.ask(me);
        lifetime::look_at_object(self, me);
        stamps::renew(self, me);
        reply
    }

    /// As `request`, of an access, which is what is asked for most: nobody waits for it, and it names no object.
    #[inline(always)]
    pub(crate) fn request_access(&self, fiber: &Fiber, range: Range, party: Party) {
        let Party { thread: me, site, rw, atomic } = party;
        if self.points.habits.has(Habit::Interrupts) || !fiber.once.borrow().is_empty() {
            self.request(me, Request { ask: Ask::Access { range, rw, atomic }, site: Some(site) });
            return;
        }
        let circle = fiber.circle.borrow_mut().take();
        {
            let mut model = self.model.borrow_mut();
            if fiber.has_run_prebuilt.get() {
                model.may_have_written(me);
            }
            model.publish_access(me, range, rw, atomic, Some(site));
            if let Some((hope, way)) = circle {
                self.goes_in_circle(&mut model, me, hope, way);
            } else if model.is_last() && !self.points.tells_all.get() {
                let event = model.event(me);
                model.perform(me, &event, &mut |_| 0);
                self.follow(|follower| follower.perform(&model, me, &event, 0));
                self.note_step(me, &event);
                return;
            }
        }
        self.leave(Stop::Point);
        self.show_to_debugger();
    }

    /// In a fiber: asks for what it has said that it wants.
    #[inline(never)]
    fn ask(&self, me: ThreadId) -> i32 {
        let polls = |fiber: &Fiber| {
            fiber.is_polling.get() && self.model.borrow().threads[me.index()].request.ask == Ask::Yield && fiber.is_polling.take()
        };
        let circle =
            self.with_current(|fiber| if polls(fiber) { Some((Hope::Unseen, Way::Idle)) } else { fiber.circle.borrow_mut().take() });
        lifetime::note_object(self, me);
        {
            // The model asks the kernel what calls would wait for.
            let ran = self.suspend();
            let mut model = self.model.borrow_mut();
            model.publish(me);
            if let Ask::Call { ready, .. } = model.threads[me.index()].request.ask {
                // Not before, as others may have come between: who may be interrupted has looked for that first.
                self.syscalls.supplies.is_awaited(&model, ready);
            }
            if let Some((hope, way)) = circle {
                self.goes_in_circle(&mut model, me, hope, way);
            }
            // A server's clients and timers act between its steps.
            let is_inner = |ask: &Ask| !matches!(ask, Ask::Call { .. } | Ask::Fail | Ask::Access { .. }) && !ask.has_time_limit();
            let has_no_choice = if self.serves() {
                self.served.is_serial.get() && is_inner(&model.threads[me.index()].request.ask)
            } else {
                model.is_last()
            };
            let alone = has_no_choice && circle.is_none() && !self.points.tells_all.get();
            if (alone || sampled::skips_request(self, &mut model, me))
                && may_be_silent(&model.threads[me.index()].request.ask)
                && model.enabled().contains(me)
                && !waits_for_child(self, &model, me)
            {
                // Nobody else lives or could have come later, or this is no sample: no choice, nothing for a schedule to say.
                let event = model.event(me);
                let result = model.perform(me, &event, &mut |_| 0);
                self.follow(|follower| follower.perform(&model, me, &event, result));
                self.note_step(me, &event);
                if event.is_call() {
                    self.liveness.rounds.disturb();
                }
                self.go_on(ran);
                return result;
            }
            self.go_on(ran);
        }
        let reply = self.leave(Stop::Point);
        self.show_to_debugger();
        reply
    }

    #[inline]
    fn show_to_debugger(&self) {
        if self.search.stop_at.get().is_some() {
            crate::engine::runtime::debugger::stop_if_there(self);
        }
    }

    #[cold]
    fn goes_in_circle(&self, model: &mut Model, me: ThreadId, hope: Hope, way: Way) {
        if model.goes_in_circle(me, hope, way) {
            self.with_current(|fiber| fiber.circle.borrow_mut().put_back(way));
        }
        let has_left = || self.with_current(|fiber| core::mem::take(&mut fiber.circle.borrow_mut().has_left));
        if hope == Hope::Time && self.points.habits.is_current() && has_left() {
            model.polls_anew(me);
        }
        match hope {
            Hope::Luck => control::note(Note::Luck),
            // Nothing is lost where nobody else could go on.
            Hope::Time if model.found_enabled().iter().any(|other| other != me) => control::note(Note::LateTime),
            Hope::Time | Hope::None | Hope::Unseen => {}
        }
    }
}

/// Whether the thread's timeout may have to give a child process or a server real time, which only a step does.
fn waits_for_child(engine: &Engine, model: &Model, me: ThreadId) -> bool {
    if model.due(me).is_some() && engine.syscalls.services.has_asked.get() {
        return true;
    }
    if model.due(me).is_none() || !control::has_noted(Note::Forks) {
        return false;
    }
    control::note_bit(TIMEOUT_BESIDE_CHILD);
    matches!(model.pace, Pace::Real { .. }) || engine.points.habits.is_current()
}

/// Whether the request of the only thread needs no step of its own. Creation, ends and joins always have one, as strategies
/// order threads by them; time passing has one so that it counts against the step limit.
fn may_be_silent(ask: &Ask) -> bool {
    !matches!(
        ask,
        Ask::Start
            | Ask::Exit
            | Ask::ExitProcess
            | Ask::Create { .. }
            | Ask::Join { .. }
            | Ask::Yield
            | Ask::Choose { .. }
            | Ask::Sleep { .. }
            | Ask::Waiting { .. }
    )
}

/// In a fiber: ends what the thread has left by an exception or a jump. What is above `here` on its stack is still there.
pub(crate) fn leave_abandoned(engine: &Engine, here: usize) {
    let left = |fiber: &Fiber| fiber.once.borrow_mut().pop_if(|running| running.is_abandoned(here));
    while let Some(Running { once, .. }) = engine.with_current(left) {
        engine.request(engine.current(), Request { ask: Ask::OnceAbandon { once }, site: None });
    }
}
