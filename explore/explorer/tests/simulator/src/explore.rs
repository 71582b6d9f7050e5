//! Runs a simulated program under a strategy, calling the strategy as the engine would.

use std::collections::BTreeMap;

use explorer::interface::replay::Expected;
use explorer::interface::replay::What;
use explorer::interface::strategy::{Choice, Ending, Outcome as Verdict, Pick, Point, Step, Strategy, Supply};
use explorer::minimize::Traced;
use model::ids::{ObjectId, ThreadId};

use super::machine::{Machine, Outcome};
use super::pipes::End;
use super::program::Program;

/// What an exploration saw.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Seen {
    /// How often each outcome came.
    pub outcomes: BTreeMap<Outcome, u64>,
    /// The most steps of an execution.
    pub longest: usize,
}

/// Explores a program until the strategy has enough.
pub fn explore(program: &Program, strategy: &mut dyn Strategy) -> Seen {
    let (mut seen, mut steps) = (Seen::default(), Vec::new());
    while strategy.begin() {
        if let Some(outcome) = execute(program, strategy, &mut steps) {
            *seen.outcomes.entry(outcome).or_default() += 1;
        }
        seen.longest = seen.longest.max(steps.len());
    }
    seen
}

/// The next execution, step by step. It has no outcome if the strategy ends it, or wants none.
pub fn trace(program: &Program, strategy: &mut dyn Strategy) -> (Option<Outcome>, Vec<Traced>) {
    let mut steps = Vec::new();
    let outcome = if strategy.begin() { execute(program, strategy, &mut steps) } else { None };
    (outcome, steps)
}

/// One execution. `steps` are those of the one before, which it may repeat in part, and become its own.
fn execute(program: &Program, strategy: &mut dyn Strategy, steps: &mut Vec<Traced>) -> Option<Outcome> {
    let mut machine = Machine::new(program);
    steps.truncate(strategy.repeats());
    for Traced { step: Expected { thread, picks, .. }, .. } in &*steps {
        assert!(machine.enabled(program).contains(*thread), "{thread} goes on as before");
        let option = picks.first().map_or(0, |&option| option as usize);
        assert_eq!(machine.perform(program, *thread, option), None, "what is repeated does not end");
        machine.take_dropped();
    }
    strategy.repeated(steps.len());
    let pending = &mut Vec::new();
    loop {
        pending.clear();
        pending.extend((0..machine.thread_count()).map(|thread| machine.pending(program, ThreadId::new(thread))));
        let enabled = machine.enabled(program);
        if enabled.is_empty() {
            let outcome = machine.outcome();
            let failed = matches!(outcome, Outcome::Deadlock(_));
            strategy.end(&Ending { outcome: if failed { Verdict::Failed } else { Verdict::Passed }, pending });
            return Some(outcome);
        }
        let point = Point { current: steps.last().map(|last| last.step.thread), enabled: &enabled, pending };
        let thread = match strategy.choose(&point) {
            Choice::Run(thread) => thread,
            Choice::Abandon => {
                strategy.end(&Ending { outcome: Verdict::Abandoned, pending });
                return None;
            }
            Choice::Diverged => {
                strategy.end(&Ending { outcome: Verdict::Diverged, pending });
                return None;
            }
        };
        assert!(enabled.contains(thread), "{thread} was chosen, which is not enabled");
        let event = pending[thread.index()].expect("an enabled thread has a pending event");
        let option = pick(&machine, program, thread, event.object, strategy);
        let overwritten = machine.overwritten(program, thread);
        let ready = machine.ready_ends();
        let outcome = machine.perform(program, thread, option.unwrap_or(0) as usize);
        strategy.executed(&Step { thread, event });
        if let Some(before) = overwritten {
            strategy.overwrote(before);
        }
        tell_supplies(&machine, program, thread, &ready, strategy);
        for (lock, left) in machine.take_dropped() {
            strategy.released(thread, lock, left);
        }
        let step = Expected { thread, what: Some(What::of(&event)), picks: Vec::from_iter(option) };
        steps.push(Traced { step, preempts: point.preempts(thread) });
        if let Some(outcome) = outcome {
            pending[thread.index()] = None;
            strategy.end(&Ending { outcome: Verdict::Failed, pending });
            return Some(outcome);
        }
    }
}

/// Tells of what was ready before the thread's step and is not now, and of what the thread has to wait for.
fn tell_supplies(machine: &Machine, program: &Program, thread: ThreadId, before: &[End], strategy: &mut dyn Strategy) {
    let now = machine.ready_ends();
    for end in before.iter().filter(|end| !now.contains(end)) {
        strategy.supplied(thread, Supply::Emptied(end.number()));
    }
    for end in machine.lacked_ends(program, thread) {
        strategy.supplied(thread, Supply::Lacked(end.number()));
    }
}

fn pick(machine: &Machine, program: &Program, thread: ThreadId, condition: Option<ObjectId>, strategy: &mut dyn Strategy) -> Option<u32> {
    let (options, waiters) = (machine.options(program, thread), machine.waiters(program, thread));
    if options < 2 {
        return None;
    }
    let pick = if waiters.is_empty() {
        Pick::Value { options: u32::try_from(options).expect("few options") }
    } else {
        Pick::Waiter { condition, waiters }
    };
    let picked = strategy.pick(&pick);
    assert!(picked < pick.options(), "{picked} was picked: {pick:?}");
    Some(picked)
}
