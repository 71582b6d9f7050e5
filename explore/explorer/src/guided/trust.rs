//! Keeps a strategy from preempting a thread within one call into trusted code. Other threads still run if it blocks or yields.
//!
//! Not for partial order reduction, which assumes that it may switch threads at every step.

use alloc::boxed::Box;
use alloc::rc::Rc;

use crate::base::marks::Locate;
use crate::base::threads::ThreadSet;
use crate::interface::around::{Around, Change};
use crate::interface::strategy::{Choice, Point, Step, Strategy};

struct Trusting {
    code: Rc<dyn Locate>,
    /// The trusted call of the previous step.
    call: Option<u64>,
}

pub(super) fn trusting(inner: Box<dyn Strategy>, code: Rc<dyn Locate>) -> Box<dyn Strategy> {
    Box::new(Around::changing(inner, Trusting { code, call: None }))
}

impl Change for Trusting {
    fn repeats(&self, _: &dyn Strategy) -> usize {
        0
    }

    fn choose(&mut self, inner: &mut dyn Strategy, point: &Point<'_>) -> Choice {
        let call = |thread| self.code.marks(thread, point.event(thread)?).trusted;
        match point.preemptible().filter(|&thread| self.call.is_some() && call(thread) == self.call) {
            Some(thread) => inner.choose(&Point { enabled: &ThreadSet::one(thread), ..*point }),
            None => inner.choose(point),
        }
    }

    fn executed(&mut self, inner: &mut dyn Strategy, step: &Step) {
        self.call = self.code.marks(step.thread, &step.event).trusted;
        inner.executed(step);
    }
}
