//! After a search: minimizes the schedules of its failures, and finds the step from which each is certain.

use alloc::boxed::Box;
use alloc::vec::Vec;

use explorer::interface::prefix::{Prefix, critical};
use explorer::interface::replay::{Discipline, Expected, Replay};
use explorer::interface::strategy::Strategy;
use explorer::minimize::{fewest_choices, minimize};
use explorer::protocol::found::{ENDS, FoundFailure, minimized_text};
use explorer::protocol::page::Word;
use model::report::FailureKind;

use super::refine::with_last_accesses;
use crate::engine::drivers::driver::{self, InUse};
use crate::engine::execution::run::Ended;
use crate::engine::host::control;
use crate::engine::host::failure::{Classes, Failed};
use crate::engine::libraries::output;
use crate::engine::liveness::rounds::Ignored;
use crate::engine::record::recorder::expected;
use crate::engine::runtime::habits::Habit;
use crate::engine::runtime::instance::Engine;
use crate::engine::time::stall_limit;

/// A failure that does not end the execution, or ends it only because it is long, is not looked for in shorter ones.
fn can_be_simplified(class: &FoundFailure) -> bool {
    !matches!(class.kind, FailureKind::StepLimit | FailureKind::DataRace) && !class.steps.is_empty()
}

/// Makes the schedules of failures simple, those of the first classes.
pub(super) fn simplify(engine: &Engine, limit: u64, driver: InUse, classes: &Classes) {
    const CLASSES: usize = 10;
    const REPLAYS: u32 = 200;
    // All replays together. Where a schedule is long, fewer must do.
    const STEPS: usize = 2_000_000;
    // Of longer ones it is not asked from where on failure is certain: that takes hundreds of executions.
    const LONG: usize = 40_000;
    // A replay that no longer fails would run a stress test to its end. No systematic search has a higher limit than this.
    const FAR: u64 = 400_000;
    for (index, class) in classes.list.iter().enumerate().filter(|(_, class)| can_be_simplified(class)).take(CLASSES) {
        let (limit, mut taken, mut wasted) = (limit.min(FAR.max(2 * class.steps.len() as u64)), Vec::new(), 0);
        let mut replay = |candidate: &[Expected]| {
            // In a box: fresh processes find it in the engine's memory.
            let mut strategy = Box::new(Replay::new(candidate.to_vec(), Discipline::Tolerant));
            if control::get(Word::Stop) != 0 || wasted > STEPS as u64 || !strategy.begin() {
                return None;
            }
            engine.libraries.printed.clear();
            control::add(Word::Executions, 1);
            match driver::execute(engine, driver, &mut *strategy, limit) {
                Ended::Failed(failed) if output::shows(engine, &failed, class) && stall_limit::lacking(engine, failed.kind).is_none() => {
                    let recorder = engine.recorder.borrow();
                    taken.push((recorder.traced(), recorder.taken()));
                    Some(recorder.traced())
                }
                _ => {
                    wasted += engine.recorder.borrow().length().saturating_sub(class.steps.len() as u64);
                    None
                }
            }
        };
        // The first replay is of the whole schedule: what it does not reach again is not to be made simpler.
        let whole: Vec<Expected> = class.steps.iter().map(expected).collect();
        let Some(steps) = replay(&whole) else { continue };
        let has_prebuilt = engine.may_be_ordered_unseen();
        let replays = u32::try_from(STEPS / steps.len().max(1)).map_or(REPLAYS, |replays| replays.min(REPLAYS));
        let choices =
            if engine.memory.is_c11.get() || [Habit::Tasks, Habit::Random].into_iter().any(|habit| engine.points.habits.has(habit)) {
                replays
            } else {
                0
            };
        let steps = fewest_choices(steps, choices, &mut replay);
        let minimized = fewest_choices(minimize(steps, replays, &mut replay).steps, choices, &mut replay);
        let once_more = has_prebuilt && replay(&Vec::from_iter(minimized.iter().map(|own| own.step.clone()))).is_some();
        let completed =
            once_more.then(|| with_last_accesses(engine, driver)).flatten().filter(|(failed, _)| output::shows(engine, failed, class));
        if let Some((_, steps)) = taken.iter().find(|(traced, _)| *traced == minimized) {
            let shown = completed.as_ref().map_or(steps, |(_, completed)| completed);
            control::report(&minimized_text(index, shown));
            if steps.len() > LONG {
                continue;
            }
            let as_shown = |length: usize| {
                let mut rest = shown.iter();
                steps[..length].iter().for_each(|step| _ = rest.find(|own| *own == step));
                shown.len() - rest.len()
            };
            let steps: Vec<Expected> = steps.iter().map(expected).collect();
            match critical(steps.len(), |length| always_fails(engine, limit, driver, class, &steps[..length])).map(as_shown) {
                Some(critical) => control::report(&alloc::format!("critical {index} {critical}\n")),
                // Not even its whole schedule leads there for good, unless there was no time to find out.
                None if control::get(Word::Stop) == 0 => control::report(&alloc::format!("out {index}\n")),
                None => {}
            }
        }
    }
}

/// How many steps a random end may take that goes round, to find a way out.
const WAY_OUT: u64 = 2_000;

/// Whether random ends of a beginning all fail in this way. Going round is a failure as soon as a state comes again, so ends have time to leave
/// the round then; and rounds that are the library's are always left.
fn always_fails(engine: &Engine, limit: u64, driver: InUse, class: &FoundFailure, beginning: &[Expected]) -> bool {
    let goes_round = class.kind == FailureKind::Livelock;
    let limit = if goes_round { limit.min(beginning.len() as u64 + WAY_OUT) } else { limit };
    engine.liveness.rounds.ignore(if goes_round { Ignored::All } else { Ignored::Library });
    let always = ends_all(engine, driver, limit, beginning, |failed| {
        output::shows(engine, failed, class) || (goes_round && matches!(failed.kind, FailureKind::StepLimit | FailureKind::Livelock))
    });
    engine.liveness.rounds.ignore(Ignored::None);
    always
}

/// Whether random ends of a beginning all come out as asked for.
fn ends_all(engine: &Engine, driver: InUse, limit: u64, beginning: &[Expected], fails: impl Fn(&Failed) -> bool) -> bool {
    let mut ends = Box::new(Prefix::new(beginning.to_vec(), ENDS, 1));
    while control::get(Word::Stop) == 0 && ends.begin() {
        engine.libraries.printed.clear();
        control::add(Word::Executions, 1);
        match driver::execute(engine, driver, &mut *ends, limit) {
            Ended::Failed(failed) if fails(&failed) => {}
            _ => return false,
        }
    }
    control::get(Word::Stop) == 0
}
