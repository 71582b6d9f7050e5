//! Accesses whose hooks the passes removed, because they are to locals that no other thread can reach.
//!
//! The program only counts them, so that the numbers in schedules and the positions in traces do not depend on what was inlined. A schedule
//! of a build with more hooks may have a step at one. A replay takes that step at the thread's next hook or request.

use model::ids::ThreadId;

use crate::engine::runtime::fiber::Fiber;
use crate::engine::runtime::instance::Engine;
use crate::gate::ask::{Ask, Request};

impl Engine {
    /// In a fiber: it comes to an access. Returns the number of that.
    #[inline]
    pub(crate) fn count_access(&self) -> u64 {
        self.catch_up();
        self.with_current(|fiber| {
            fiber.accesses.set(fiber.accesses.get() + 1);
            fiber.ordinal()
        })
    }

    /// In a fiber, before anything that is traced or may be a step: makes up for the accesses that it has skipped.
    #[inline(always)]
    pub(crate) fn catch_up(&self) {
        if self.points.wants_each.get() {
            self.with_current(|fiber| self.make_up(self.current(), fiber));
        }
    }

    #[inline(never)]
    fn make_up(&self, me: ThreadId, fiber: &Fiber) {
        let skipped = fiber.adopt_skipped();
        if skipped == 0 {
            return;
        }
        self.follow(|follower| follower.skip(me, skipped));
        let steps = self.recorder.borrow().plain_steps(me, fiber.ordinal() - skipped + 1..=fiber.ordinal());
        for step in steps {
            let request = Request { ask: Ask::Access { range: step.range, rw: step.rw, atomic: false }, site: step.site };
            fiber.ask_for(step.ordinal, || {
                self.request(me, request);
            });
        }
    }
}
