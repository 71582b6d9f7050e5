//! Adds the waiting async tasks to a deadlock report. The threads alone would show only that the async runtime is idle.

use alloc::format;
use alloc::string::{String, ToString};
use alloc::vec::Vec;

use model::ids::{SiteKey, ThreadId};
use model::report::FailureKind;

use super::deadlock::describe;
use crate::engine::host::failure::Failed;
use crate::gate::graph::leads;
use crate::gate::model::Model;
use crate::gate::tasks::{Task, Tasks};

/// Adds the tasks to the deadlock of all threads. If only idle threads of a runtime explain it, it becomes the tasks' own.
pub(crate) fn with_tasks(failed: Failed, model: &Model, tasks: &mut Tasks) -> Failed {
    let threads = model.alive();
    let polled: Vec<u64> = threads.clone().flat_map(|thread| tasks.runner(thread).polls.clone()).map(|poll| poll.task).collect();
    let in_workspace: Vec<ThreadId> = threads.filter(|&thread| tasks.runner(thread).call.is_some()).collect();
    let mut waiting: Vec<(u64, &Task)> = tasks.live.iter().map(|(&at, task)| (at, task)).filter(|(at, _)| !polled.contains(at)).collect();
    waiting.sort_by_key(|(_, task)| task.id);
    let lines = waiting.iter().map(|(_, task)| line(tasks, task).into());
    let is_idle = polled.is_empty() && matches!(failed.kind, FailureKind::DeadlockCondition | FailureKind::LostWakeUp);
    let Some(&(_, root)) = waiting.iter().find(|(_, task)| is_idle && task.root_of.is_some()) else {
        return Failed { details: failed.details.iter().cloned().chain(lines).collect(), ..failed };
    };
    // The least site, so that it is one failure whichever task came first.
    let cyclic = waiting.iter().filter(|(address, _)| is_in_cycle(tasks, *address)).min_by_key(|(_, task)| task.wait.site);
    let (kind, site, message) = match cyclic {
        Some((address, task)) if holders(tasks, task).contains(address) => {
            (FailureKind::DeadlockSelf, task.wait.site, "a task waits for an async lock that it holds itself")
        }
        Some((_, task)) => (FailureKind::DeadlockLock, task.wait.site, "tasks wait for async locks in a cycle"),
        None => (FailureKind::DeadlockCondition, awaited_site(tasks, root), "all tasks wait, and nothing is left to wake them"),
    };
    let details = lines.chain(in_workspace.iter().map(|&thread| describe(model, thread).into())).collect();
    Failed { details, ..Failed::new(kind, None, site.or(failed.site), message) }
}

/// The tasks that hold the lock for which this one waits.
fn holders<'t>(tasks: &'t Tasks, task: &Task) -> &'t [u64] {
    task.wait.lock.and_then(|lock| tasks.locks.get(&lock)).map_or(&[], Vec::as_slice)
}

/// Whether a task waits for a lock, and so, through holders and `JoinHandle`s, for itself.
fn is_in_cycle(tasks: &Tasks, start: u64) -> bool {
    // From the task itself, only its lock leads on.
    let awaited = |address: u64| {
        let task = tasks.live.get(&address).into_iter();
        task.flat_map(move |task| holders(tasks, task).iter().copied().chain(task.wait.task.filter(|_| address != start)))
    };
    leads(start, start, awaited)
}

/// The `.await` at the end of the chain of `JoinHandle`s that begins with this task.
fn awaited_site(tasks: &Tasks, root: &Task) -> Option<SiteKey> {
    let chain = core::iter::successors(Some(root), |task| tasks.live.get(&task.wait.task?));
    chain.take(tasks.live.len()).filter_map(|task| task.wait.site).last()
}

/// A site stands for its source position, which `atomfix` knows.
fn line(tasks: &Tasks, task: &Task) -> String {
    let name = |address: &u64| tasks.live.get(address).map(|task| task.id.to_string());
    let made = if task.root_of.is_some() { "started" } else { "spawned" };
    let origin = task.origin.map(|site| format!(" {made} at {site}")).unwrap_or_default();
    let holders: Vec<String> = holders(tasks, task).iter().filter_map(name).collect();
    let what = match task.wait.task.as_ref().and_then(name) {
        _ if !holders.is_empty() => format!(" for a lock (held by {})", holders.join(" and ")),
        Some(other) => format!(" for the end of {other}"),
        None => String::new(),
    };
    let place = task.wait.site.map_or_else(|| "outside the workspace".to_string(), |site| format!("at {site}"));
    format!("{}{origin} waits{what} {place}", task.id)
}
