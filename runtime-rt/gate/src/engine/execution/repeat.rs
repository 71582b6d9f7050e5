//! Fast replay of the schedule prefix that an execution shares with the previous one.
//!
//! A search usually backtracks to a point far from the start, and the steps up to there are already chosen and recorded. So this skips the
//! strategy's choice, the enabled set and the recording. It only checks that each step's thread is enabled and has the same pending event
//! as before.
//!
//! If that check fails, or a step needs more (livelock detection, revoked locks, choices within steps, timers), the normal loop takes over
//! and the strategy sees any divergence. Only the restore driver uses this, since a separate process may die midway.

use alloc::boxed::Box;

use explorer::interface::strategy::{Step, Strategy};
use model::ids::ThreadId;

use super::run::{Ended, Taking, go_on};
use crate::engine::record::recorder::ends_timer;
use crate::engine::runtime::instance::Engine;

/// Takes as many steps as can be taken again; who took the last one, or how the execution ended.
pub(crate) fn steps(engine: &Engine, strategy: &mut dyn Strategy, limit: u64) -> Result<Option<ThreadId>, Box<Ended>> {
    let limit = usize::try_from(limit).unwrap_or(usize::MAX);
    let wanted = if engine.restorer.is_protecting() { strategy.repeats() } else { 0 };
    let most = wanted.min(limit).min(engine.recorder.borrow().repeatable());
    let mut taken = 0;
    let mut last = Ok(None);
    while taken < most {
        let before = engine.recorder.borrow().steps.at(taken).step;
        let Some(result) = step(engine, strategy, &before) else { break };
        taken += 1;
        last = result.map(Some);
        if last.is_err() {
            break;
        }
    }
    engine.recorder.borrow_mut().keep(taken);
    strategy.repeated(taken);
    last
}

/// Takes a step as before; `None` if that is not possible.
#[inline]
fn step(engine: &Engine, strategy: &mut dyn Strategy, before: &Step) -> Option<Taking> {
    let thread = before.thread;
    let (step, result) = {
        let mut model = engine.model.borrow_mut();
        if engine.liveness.rounds.is_watching()
            || model.holds.has_news()
            || engine.timers.borrow().is_alarm_counting()
            || ends_timer(before.event.kind)
        {
            return None;
        }
        let event = model.ready(thread).filter(|event| event.kind == before.event.kind && event.site == before.event.site)?;
        // Steps with a choice are not taken again.
        (Step { thread, event }, model.perform(thread, &event, &mut |_| 0))
    };
    Some(go_on(engine, strategy, &step, result))
}
