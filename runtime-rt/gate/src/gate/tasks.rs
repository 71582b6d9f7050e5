//! The async tasks of an execution, and which of them each thread polls.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::fmt;

use model::ids::{SiteKey, ThreadId};

use super::branches::Branches;
use super::thread::entry;

/// A task, by the order in which tasks appear.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct TaskId(pub(crate) u32);

impl fmt::Display for TaskId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "task {}", self.0)
    }
}

/// A task that has not ended. The future of a `block_on` counts as one.
#[derive(Clone, Debug)]
pub(crate) struct Task {
    pub(crate) id: TaskId,
    /// The thread whose `block_on` it is.
    pub(crate) root_of: Option<ThreadId>,
    /// The workspace's call that made it.
    pub(crate) origin: Option<SiteKey>,
    /// Where its last poll has left it.
    pub(crate) wait: Wait,
    /// Followed only in a replay that lists tasks.
    pub(crate) branches: Branches,
}

/// Why a poll has returned.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Wait {
    /// In the workspace.
    pub(crate) site: Option<SiteKey>,
    /// The address of the task whose `JoinHandle` it has polled.
    pub(crate) task: Option<u64>,
    /// The semaphore from which it has not got its permits.
    pub(crate) lock: Option<u64>,
    /// Whether the schedule has spent its budget.
    pub(crate) is_forced: bool,
}

/// The polls in which a resource may be made to yield.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Wakers {
    /// Those with the `Context` at this address, which is the runtime's. Code that brings its own may be looking at readiness.
    Own(u64),
    Any,
    None,
}

/// A poll that is under way.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Poll {
    /// The address of its task.
    pub(crate) task: u64,
    pub(crate) wakers: Wakers,
}

/// What is known of a thread.
#[derive(Clone, Debug, Default)]
pub(crate) struct Runner {
    /// The innermost last.
    pub(crate) polls: Vec<Poll>,
    /// The last call that the workspace's code has made.
    pub(crate) call: Option<SiteKey>,
    /// The address of its cooperative budget.
    pub(crate) budget: Option<u64>,
    /// The least budget with which the task that it polls was let go on.
    pub(crate) granted: Option<u8>,
    /// Whether the future of its `block_on` has yielded, and so counts on the ready tasks to run first.
    pub(crate) is_settling: bool,
    /// Whether something is ready that is not in its queue.
    pub(crate) has_woken: bool,
    /// Whether it has passed over its queue since it last took a task.
    pub(crate) has_passed: bool,
    /// The length of that queue, while it seems to be empty.
    pub(crate) hidden: Option<u64>,
}

/// All of it.
#[derive(Default)]
pub(crate) struct Tasks {
    /// Whether a known runtime has polled a future, in any execution.
    pub(crate) has_runtime: bool,
    /// By address.
    pub(crate) live: BTreeMap<u64, Task>,
    /// The semaphores of async locks, each with the addresses of the tasks that hold it.
    pub(crate) locks: BTreeMap<u64, Vec<u64>>,
    /// Whether a task has read the clock, as it does to set a timer.
    pub(crate) has_timers: bool,
    count: u32,
    runners: Vec<Runner>,
}

impl Tasks {
    /// An execution begins.
    pub(crate) fn begin(&mut self) {
        self.live.clear();
        self.locks.clear();
        (self.count, self.has_timers) = (0, false);
        self.runners.clear();
    }

    pub(crate) fn runner(&mut self, thread: ThreadId) -> &mut Runner {
        entry(&mut self.runners, thread)
    }

    /// A thread makes a task at this address.
    pub(crate) fn add(&mut self, thread: ThreadId, address: u64, root_of: Option<ThreadId>) {
        let task = Task {
            id: TaskId(self.count),
            root_of,
            origin: self.runner(thread).call,
            wait: Wait::default(),
            branches: Branches::default(),
        };
        self.count += 1;
        self.live.insert(address, task);
    }

    /// The address of the spawned task that contains this one.
    pub(crate) fn around(&self, address: u64) -> Option<u64> {
        self.live.range(..=address).rfind(|(_, task)| task.root_of.is_none()).map(|(&start, _)| start)
    }

    /// The task that a thread polls.
    pub(crate) fn polled(&mut self, thread: ThreadId) -> Option<&mut Task> {
        let address = self.runner(thread).polls.last()?.task;
        self.live.get_mut(&address)
    }

    /// A spawned task ends. After a panic its polls have not returned.
    pub(crate) fn end(&mut self, thread: ThreadId, address: u64) {
        let Some(start) = self.around(address) else { return };
        self.live.remove(&start);
        let polls = &mut self.runner(thread).polls;
        polls.truncate(polls.iter().position(|poll| poll.task == start).unwrap_or(polls.len()));
    }

    /// The task that a thread polls has its permits of a semaphore.
    pub(crate) fn acquire(&mut self, thread: ThreadId, semaphore: u64) {
        let task = self.runner(thread).polls.last().map(|poll| poll.task);
        if let Some(holders) = self.locks.get_mut(&semaphore) {
            holders.extend(task.filter(|task| !holders.contains(task)));
        }
    }

    /// A thread gives permits back. If its task holds none, a guard was handed over, and the holders are no longer known.
    pub(crate) fn release(&mut self, thread: ThreadId, semaphore: u64) {
        let task = self.runner(thread).polls.last().map(|poll| poll.task);
        if let Some(holders) = self.locks.get_mut(&semaphore) {
            let is_holder = task.is_some_and(|task| holders.contains(&task));
            holders.retain(|&holder| is_holder && Some(holder) != task);
        }
    }

    /// A `block_on` of this thread returns.
    pub(crate) fn end_root(&mut self, thread: ThreadId) {
        let polled: Vec<u64> = self.runner(thread).polls.iter().map(|poll| poll.task).collect();
        self.live.retain(|address, task| task.root_of != Some(thread) || polled.contains(address));
    }
}
