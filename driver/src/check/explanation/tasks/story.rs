//! Which task runs at each step of a schedule, from a replay.

use std::collections::BTreeMap;

use explorer::protocol::detail::{TaskAct, TaskStep};
use explorer::protocol::found::TakenStep;
use explorer::protocol::habits::Feature;
use explorer::protocol::message::Message;
use model::event::EventKind;
use model::ids::ThreadId;
use model::trace::Record;
use predictor::execution::Execution;

use super::pairs::{self, Entry};
use crate::base::wording::counted;
use crate::build::sources::Sources;
use crate::check::traced::Traced;

/// In a diagnosis a task stands in the place of a thread, with this number and the following ones.
const FIRST_TASK: u32 = 1 << 16;
/// How far the frames of a poll may reach below its `Context`. All tasks of a thread use that memory in turn.
const POLL_STACK: u64 = 1 << 20;

/// The name of a thread, or of the task that it stands for.
pub(crate) fn actor(thread: ThreadId) -> String {
    thread.0.checked_sub(FIRST_TASK).map_or_else(|| thread.to_string(), |task| format!("task {task}"))
}

/// One execution with tasks.
pub(crate) struct Story<'t> {
    /// By the number of the step.
    acts: BTreeMap<u64, TaskStep>,
    /// The beginnings of polls, by their thread and step.
    polls: BTreeMap<(ThreadId, u64), TaskStep>,
    records: &'t [Record],
}

impl<'t> Story<'t> {
    /// `None` if the replay has no tasks, or cannot be traced.
    pub(crate) fn of(traced: &'t Traced<'_>) -> Option<Self> {
        let steps = traced.runner.setup.replay.as_ref().filter(|_| traced.runner.setup.has(Feature::Tasks) && traced.explored().is_ok())?;
        let act = |remark: &Message| if let Message::Task(act) = *remark { Some((act.step, act)) } else { None };
        let acts: BTreeMap<u64, TaskStep> = traced.remarks().filter_map(act).collect();
        let polls = (1..).zip(steps).filter_map(|(number, step)| Some(((step.thread, number), *acts.get(&number)?)));
        let polls = polls.filter(|(_, own)| matches!(own.act, TaskAct::Runs { .. })).collect();
        Some(Self { acts, polls, records: traced.records() })
    }

    /// What the task does at each of its choices, by the number of the step.
    pub(crate) fn notes(&self) -> impl Iterator<Item = (u64, String)> {
        self.acts.iter().map(|(&number, own)| {
            let does = match own.act {
                TaskAct::Runs { .. } => "runs".to_owned(),
                TaskAct::Yields => "yields".to_owned(),
                TaskAct::Stalls => "yields and stalls".to_owned(),
                TaskAct::Selects { branch } => format!("tries branch {} first", branch + 1),
                _ => "goes on".to_owned(),
            };
            (number, format!("task {} {does}", own.task))
        })
    }

    /// A line that says where these steps leave the order that tokio would take, if they do. A test may rely on that order by mistake.
    pub(crate) fn departures(&self, steps: &[TakenStep], sources: &Sources<'_>) -> Option<String> {
        let told = |(number, step): (u64, &TakenStep)| {
            if step.kind != EventKind::Yield.code() || step.picks.iter().all(|pick| *pick == 0) {
                return None;
            }
            // The choice of a task is no act of one, but the next act is that task's.
            let (&at, own) = self.acts.range(number..).next()?;
            let place = step.site.and_then(|site| sources.position(site)).map(|place| format!(" at {place}")).unwrap_or_default();
            match own.act {
                TaskAct::Yields | TaskAct::Stalls if at == number => Some(format!("task {} yields{place}", own.task)),
                TaskAct::Runs { .. } if at > number => Some(format!("task {} runs before its turn", own.task)),
                _ => None,
            }
        };
        let all: Vec<String> = (1..).zip(steps).filter_map(told).collect();
        let more = if all.len() > 1 { format!(" (and {})", counted(all.len() - 1, "more such choice")) } else { String::new() };
        Some(format!("not tokio's usual order, but one that it allows: {}{more}", all.first()?))
    }

    /// Where a task stalls, so that timers fire.
    pub(crate) fn stall(&self, steps: &[TakenStep], sources: &Sources<'_>) -> Option<String> {
        let place = |own: &TaskStep| sources.position(steps.get(usize::try_from(own.step).ok()?.checked_sub(1)?)?.site?);
        let stalled = self.acts.values().find(|own| own.act == TaskAct::Stalls)?;
        let at = place(stalled).map(|place| format!(" at {place}")).unwrap_or_default();
        Some(format!("task {} stalls for less than 10 ms{at}, and timers fire", stalled.task))
    }

    /// The verb of a step that is a task's choice.
    pub(crate) fn verb(&self, number: usize) -> Option<&'static str> {
        Some(match self.acts.get(&(number as u64))?.act {
            TaskAct::Runs { .. } => "run",
            TaskAct::Yields | TaskAct::Stalls => "yield",
            TaskAct::Selects { .. } => "select",
            _ => "proceed",
        })
    }

    /// The first step from this number on that lies in the workspace, with its number and as that of its task.
    pub(crate) fn next_in_workspace(&self, steps: &[TakenStep], from: usize, sources: &Sources<'_>) -> Option<(usize, TakenStep)> {
        let (number, step) =
            (1..).zip(steps).skip(from.checked_sub(1)?).find(|(_, step)| step.site.is_some_and(|site| sources.is_in_workspace(site)))?;
        Some((number, TakenStep { thread: self.running(step.thread, number as u64).0, ..step.clone() }))
    }

    /// The pairs in the workspace that another task or thread has interleaved, the likeliest cause first.
    pub(crate) fn pairs(&self, critical: Option<u64>, sources: &Sources<'_>) -> Vec<[TakenStep; 3]> {
        let execution = Execution::of(self.records, &|site| sources.users_function(site));
        let (mut events, mut entries, mut last) = (execution.events().iter(), Vec::new(), None);
        for record in self.records {
            entries.extend(last.filter(|_| *record == Record::Freed).map(Entry::Free));
            let Some(((thread, own), event)) = record.origin().and_then(|origin| Some((origin, events.next()?))) else { continue };
            let (operation, step) = (event.operation, u64::from(event.step));
            last = operation.range;
            let Some(range) = operation.range.filter(|_| matches!(record, Record::Done(_)) && operation.kind.access().is_some()) else {
                continue;
            };
            let (actor, context) = self.running(thread, step);
            let is_bookkeeping = own.and_then(|site| sources.position(site)).is_some_and(|place| {
                model::rust::is_library_file(place) && (operation.kind.word().starts_with("atomic-") || place.contains("/std/src/"))
            });
            let is_local = (context.saturating_sub(POLL_STACK)..context).contains(&range.address);
            if operation.site.is_some_and(|site| sources.is_in_workspace(site)) && !is_bookkeeping && !is_local {
                let (kind, site) = (operation.kind, operation.site);
                let access = TakenStep { thread: actor, kind, site, ordinal: None, range: Some(range), picks: Vec::new() };
                entries.push(Entry::Access(step, access));
            }
        }
        pairs::interleaved(&entries, critical)
    }

    /// The task that a thread has last begun to poll at this step, and the address of its `Context`. Otherwise the thread itself, and 0.
    fn running(&self, thread: ThreadId, step: u64) -> (ThreadId, u64) {
        match self.polls.range((thread, 0)..=(thread, step)).next_back() {
            Some((_, &TaskStep { task, act: TaskAct::Runs { context }, .. })) => (ThreadId(FIRST_TASK + task), context),
            _ => (thread, 0),
        }
    }
}
