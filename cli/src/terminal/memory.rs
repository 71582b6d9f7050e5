//! Ends a stage that would take all memory, while the machine still responds and the user can be told why.

use indicatif::HumanBytes;
use rustix::process::{Resource, getrlimit};
use sysinfo::{Pid, ProcessRefreshKind, ProcessesToUpdate, System};

/// atomfix may have so many times the memory that is left.
const MOST_TO_LEFT: u64 = 3;

/// What to tell the user if this process has too much: more than `ulimit -m`, or most of what the machine or the container has free.
pub(super) fn excess(system: &mut System) -> Option<String> {
    let own = Pid::from_u32(std::process::id());
    system.refresh_processes_specifics(ProcessesToUpdate::Some(&[own]), false, ProcessRefreshKind::nothing().with_memory());
    system.refresh_memory();
    let used = system.process(own)?.memory();
    // A container counts the page cache as used, although the kernel gives that back.
    let in_container = system.cgroup_limits().map(|limits| limits.total_memory.saturating_sub(limits.rss));
    let left = system.available_memory().min(in_container.unwrap_or(u64::MAX));
    let limit = (MOST_TO_LEFT * left).min(getrlimit(Resource::Rss).current.unwrap_or(u64::MAX));
    (used > limit).then(|| {
        format!(
            "it has {} of memory, and may take {}\n  help: use a machine with more memory, raise `ulimit -m`, or build fewer files with \
             `atomfix cc`",
            HumanBytes(used),
            HumanBytes(limit)
        )
    })
}
