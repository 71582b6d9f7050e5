//! The strategy that a setup asks for.

use alloc::boxed::Box;
use alloc::vec::Vec;

use explorer::interface::budget::Budget;
use explorer::interface::reads_from::ReadsFrom;
use explorer::interface::replay::{Discipline, Replay};
use explorer::interface::strategy::Strategy;
use explorer::protocol::found::TakenStep;
use explorer::protocol::page::NEARBY;
use explorer::protocol::setup::{Sequel, Setup};
use explorer::sampling::nearby::Nearby;
use explorer::sampling::pauses::pausing;
use explorer::select::config::Name;
use model::event::EventKind;
use model::pair::Mode;

use crate::engine::record::recorder::{PlainStep, Points, ends_timer, expected};
use crate::engine::runtime::habits::Habit;
use crate::engine::runtime::instance::Engine;
use crate::gate::thread::entry;

/// Whether it follows one schedule.
pub(super) fn replays(setup: &Setup) -> bool {
    setup.replay.is_some() && setup.habits & NEARBY == 0
}

pub(super) fn build(engine: &Engine, setup: &Setup) -> Box<dyn Strategy> {
    engine.served.replayed.set(setup.replay.as_ref().map_or(0, |steps| steps.len() as u64));
    let strategy = engine.directed().unwrap_or_else(|| plain(engine, setup));
    let samples_races = setup.races && setup.strategy.name == Name::Pos && setup.replay.is_none() && setup.part.is_none();
    let strategy = if samples_races { engine.races.unconfirmed.aim.clone().aiming(strategy) } else { strategy };
    if setup.reads_from { Box::new(ReadsFrom::new(strategy)) } else { strategy }
}

fn plain(engine: &Engine, setup: &Setup) -> Box<dyn Strategy> {
    match &setup.replay {
        Some(steps) if !replays(setup) => {
            let nearby = Nearby::new(&Vec::from_iter(steps.iter().map(expected)), setup.strategy.seed);
            Box::new(Budget::new(Box::new(nearby), setup.strategy.executions.unwrap_or(u64::MAX)))
        }
        Some(steps) => {
            engine.recorder.borrow_mut().points = (setup.sequel == Sequel::Nothing).then(|| points(steps));
            // The end of a large block is noted only in memory that is known, as the search knew that of the failing access.
            let of_last_thread = steps.iter().rev().filter(|step| steps.last().is_some_and(|last| last.thread == step.thread));
            if let Some(range) = of_last_thread.take(2).find_map(|step| step.range) {
                engine.shadow.borrow_mut().know(range.address);
            }
            Box::new(Replay::new(steps.iter().map(expected).collect(), Discipline::Strict))
        }
        None => match (&setup.part, setup.strategy.executions) {
            (Some(part), Some(executions)) => Box::new(Budget::new(part.build(), executions)),
            (Some(part), None) => part.build(),
            (None, _) if engine.points.habits.has(Habit::Coarse) && !engine.search.guide.is_on() => {
                pausing(setup.strategy.build(), setup.strategy.seed)
            }
            (None, _) => engine.search.guide.strategy(&setup.strategy),
        },
    }
}

/// What a schedule says of each thread.
fn points(steps: &[TakenStep]) -> Vec<Points> {
    let (mut points, mut at_rest) = (Vec::<Points>::new(), 0);
    for step in steps {
        let own = entry(&mut points, step.thread);
        own.steps += 1;
        own.unnumbered |=
            step.ordinal.is_none() && [Mode::R, Mode::U, Mode::X].map(|mode| EventKind::Acquire { mode }.code()).contains(&step.kind);
        at_rest &= !1_u64.checked_shl(step.thread.0).unwrap_or(0);
        if ends_timer(step.kind.kind()) {
            at_rest |= step.ordinal.unwrap_or(0);
        } else {
            own.accesses.extend(step.ordinal);
        }
        let is_unnumbered = step.ordinal.is_none() && step.kind.access().is_some();
        if let Some(site) = step.site.filter(|site| is_unnumbered && !own.unnumbered_sites.contains(site)) {
            own.unnumbered_sites.push(site);
        }
        own.plain.extend(PlainStep::of(step));
    }
    (0..u64::BITS).zip(&mut points).for_each(|(bit, own)| own.steps += usize::from((at_rest >> bit) & 1 != 0));
    // Those of a handler come before the one that the thread was about to make.
    for own in &mut points {
        own.accesses.sort_unstable();
        own.plain.sort_by_key(|step| step.ordinal);
    }
    points
}
