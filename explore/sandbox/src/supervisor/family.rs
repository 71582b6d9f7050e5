//! The processes of a sandbox without namespaces. All descend from its keeper, which adopts the orphans.

use std::collections::BTreeSet;
use std::fmt::Display;
use std::fs;
use std::str::FromStr;
use std::time::Duration;

use rustix::process::{Pid, Signal, getpgid, kill_process};

pub(super) struct Family {
    keeper: i32,
    /// The program, and what its constructors have started. They outlive an execution.
    lasting: BTreeSet<i32>,
}

impl Family {
    pub(super) fn of(keeper: i32) -> Self {
        Self { keeper, lasting: BTreeSet::new() }
    }

    /// Without the keeper. A parent comes before its children.
    pub(super) fn members(&self) -> Vec<i32> {
        let (mut members, mut next) = (children(self.keeper), 0);
        while let Some(&member) = members.get(next) {
            members.extend(children(member));
            next += 1;
        }
        members
    }

    /// Whether `kill` with this first argument reaches no other process than members.
    pub(super) fn contains(&self, target: i32) -> bool {
        let mut members = self.members().into_iter();
        match target {
            // The caller's own group.
            0 => true,
            -1 => false,
            1.. => target == self.keeper || members.any(|member| member == target),
            _ => members.any(|member| getpgid(Pid::from_raw(member)).is_ok_and(|group| -group.as_raw_pid() == target)),
        }
    }

    /// The present members are not part of an execution.
    pub(super) fn begin_executions(&mut self) {
        self.lasting = self.members().into_iter().collect();
    }

    /// Kills what an execution has started.
    pub(super) fn end_execution(&self) {
        // A process that the constructors have started may never collect its children, so the wait is bounded.
        const PAUSES: u32 = 10_000;
        for _ in 0..PAUSES {
            let left = self.members().into_iter().filter(|member| !self.lasting.contains(member)).filter_map(Pid::from_raw);
            if left.filter(|&member| kill_process(member, Signal::KILL).is_ok()).count() == 0 {
                return;
            }
            std::thread::sleep(Duration::from_micros(100));
        }
    }
}

/// Those of all its threads, the oldest of each first.
pub(crate) fn children<Id: Display + FromStr>(process: Id) -> Vec<Id> {
    let threads = fs::read_dir(format!("/proc/{process}/task")).into_iter().flatten().flatten();
    let lists: String = threads.flat_map(|thread| fs::read_to_string(thread.path().join("children"))).collect();
    lists.split_whitespace().flat_map(str::parse).collect()
}
