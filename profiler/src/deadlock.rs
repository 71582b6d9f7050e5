//! Tells from `/proc` that a process group is deadlocked, so that a run need not last until its time limit.
//!
//! Not detected: deadlocks beside a thread that still polls, sleeps or reads, and those of a process that expects a timer's signal.

use std::fs;
use std::path::{Path, PathBuf};

const SYS_WAIT4: &str = "61";
const SYS_FUTEX: &str = "202";
const FUTEX_PRIVATE: u64 = 128;
const SIGALRM: u32 = 14;

/// Watches one process group.
#[derive(Debug, Default)]
pub(crate) struct Watchdog {
    /// The context switches of all threads when they were last found blocked.
    blocked: Option<String>,
}

impl Watchdog {
    /// Whether every thread has been in a wait without a time limit since the last call.
    pub(crate) fn is_deadlocked(&mut self, group: u32) -> bool {
        let earlier = std::mem::replace(&mut self.blocked, blocked(group));
        earlier.is_some() && earlier == self.blocked
    }
}

fn blocked(group: u32) -> Option<String> {
    let (mut switches, mut any_private) = (String::new(), false);
    for process in folders(Path::new("/proc")).filter(|process| group_of(process) == Some(group)) {
        for thread in folders(&process.join("task")) {
            let (call, status) = (fs::read_to_string(thread.join("syscall")).ok()?, fs::read_to_string(thread.join("status")).ok()?);
            match call.split(' ').collect::<Vec<_>>()[..] {
                [SYS_FUTEX, _, operation, _, "0x0", ..] if !expects_timer(&process, &status)? => {
                    any_private |= hex(operation)? & FUTEX_PRIVATE != 0
                }
                [SYS_WAIT4, ..] => {}
                _ => return None,
            }
            switches.extend(status.lines().filter(|line| line.contains("ctxt_switches")));
        }
    }
    any_private.then_some(switches)
}

fn folders(path: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    fs::read_dir(path).into_iter().flatten().flatten().map(|entry| entry.path())
}

fn group_of(process: &Path) -> Option<u32> {
    fs::read_to_string(process.join("stat")).ok()?.rsplit_once(") ")?.1.split(' ').nth(2)?.parse().ok()
}

fn expects_timer(process: &Path, status: &str) -> Option<bool> {
    let caught = hex(status.lines().find_map(|line| line.strip_prefix("SigCgt:"))?)?;
    Some(caught >> (SIGALRM - 1) & 1 != 0 || fs::read(process.join("timers")).is_ok_and(|timers| !timers.is_empty()))
}

fn hex(text: &str) -> Option<u64> {
    u64::from_str_radix(text.trim().trim_start_matches("0x"), 16).ok()
}
