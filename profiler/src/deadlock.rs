//! Tells from `/proc` that a process group is deadlocked, so that a run need not last until its time limit.
//!
//! Not detected: deadlocks beside a thread that sleeps or waits for input, and those of a process that expects a timer's signal.

use std::fs;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use crate::procfs::{folders, group_of, processes};

const SYS_WAIT4: &str = "61";
const SYS_FUTEX: &str = "202";
const SYS_EPOLL_WAIT: &str = "232";
const SYS_EPOLL_PWAIT: &str = "281";
const FUTEX_PRIVATE: u64 = 128;
const FUTEX_REALTIME: u64 = 256;
const FUTEX_WAIT_BITSET: u64 = 9;
const SIGALRM: u32 = 14;

/// Watches one process group.
#[derive(Debug, Default)]
pub(crate) struct Watchdog {
    /// The context switches of all threads when they were last found blocked.
    blocked: Option<String>,
}

impl Watchdog {
    /// Whether every thread has been in a wait since the last call, and none of these ends by itself while the run has time `left`.
    pub(crate) fn is_deadlocked(&mut self, group: u32, left: Option<Duration>) -> bool {
        let earlier = std::mem::replace(&mut self.blocked, blocked(group, left));
        earlier.is_some() && earlier == self.blocked
    }
}

fn blocked(group: u32, left: Option<Duration>) -> Option<String> {
    let (mut switches, mut any_private) = (String::new(), false);
    for process in processes().filter(|process| group_of(process) == Some(group)) {
        for thread in folders(&process.join("task")) {
            let (call, status) = (fs::read_to_string(thread.join("syscall")).ok()?, fs::read_to_string(thread.join("status")).ok()?);
            match call.split(' ').collect::<Vec<_>>()[..] {
                [SYS_FUTEX, _, operation, _, timeout, ..] if !expects_timer(&process, &status)? => {
                    let (operation, timeout) = (hex(operation)?, hex(timeout)?);
                    if timeout != 0 && time_to_wait(&process, operation, timeout)? <= left? {
                        return None;
                    }
                    any_private |= operation & FUTEX_PRIVATE != 0;
                }
                // The timeout is an `int`, and -1 means none.
                [SYS_EPOLL_WAIT | SYS_EPOLL_PWAIT, set, _, _, timeout, ..]
                    if timeout.ends_with("ffffffff")
                        && !expects_timer(&process, &status)?
                        && is_woken_by_threads(&process, hex(set)?, group)? => {}
                [SYS_WAIT4, ..] => {}
                _ => return None,
            }
            switches.extend(status.lines().filter(|line| line.contains("ctxt_switches")));
        }
    }
    any_private.then_some(switches)
}

/// Whether an `epoll` set has only event counters and the group's own pipes, as that of an idle event loop does. An `io_uring` could signal
/// a counter too.
fn is_woken_by_threads(process: &Path, set: u64, group: u32) -> Option<bool> {
    let (descriptors, info) = (process.join("fd"), fs::read_to_string(process.join(format!("fdinfo/{set}"))).ok()?);
    let mut members = info.lines().filter_map(|line| line.strip_prefix("tfd:")?.split_whitespace().next());
    let is_own = |descriptor: PathBuf| leads_to(&descriptor, Path::new("anon_inode:[eventfd]")) || is_own_pipe(&descriptor, group);
    Some(
        members.all(|member| is_own(descriptors.join(member)))
            && !folders(&descriptors).any(|own| leads_to(&own, Path::new("anon_inode:[io_uring]"))),
    )
}

/// Whether a descriptor is of a pipe without a name, to which only processes of the group can write.
fn is_own_pipe(descriptor: &Path, group: u32) -> bool {
    let Some(pipe) = fs::read_link(descriptor).ok().filter(|target| target.to_string_lossy().starts_with("pipe:")) else { return false };
    // The permissions of the link are those of the descriptor.
    let writes = |own: PathBuf| leads_to(&own, &pipe) && fs::symlink_metadata(own).is_ok_and(|link| !link.permissions().readonly());
    let mut writers = processes().filter(|process| folders(&process.join("fd")).any(writes)).peekable();
    writers.peek().is_some() && writers.all(|process| group_of(&process) == Some(group))
}

fn leads_to(descriptor: &Path, target: &Path) -> bool {
    fs::read_link(descriptor).is_ok_and(|own| own == target)
}

/// For how long a futex wait goes on at least, by the `timespec` at this address of its process.
fn time_to_wait(process: &Path, operation: u64, address: u64) -> Option<Duration> {
    let mut seconds = [0; 8];
    fs::File::open(process.join("mem")).ok()?.read_exact_at(&mut seconds, address).ok()?;
    let now = match (operation & !(FUTEX_PRIVATE | FUTEX_REALTIME), operation & FUTEX_REALTIME) {
        (FUTEX_WAIT_BITSET, FUTEX_REALTIME) => SystemTime::UNIX_EPOCH.elapsed().ok()?,
        // The monotonic clock is not ahead of the time since boot.
        (FUTEX_WAIT_BITSET, _) => {
            Duration::try_from_secs_f64(fs::read_to_string("/proc/uptime").ok()?.split(' ').next()?.parse().ok()?).ok()?
        }
        // Its time is relative to a start that is not known.
        _ => return None,
    };
    Some(Duration::from_secs(u64::from_ne_bytes(seconds)).saturating_sub(now))
}

fn expects_timer(process: &Path, status: &str) -> Option<bool> {
    let caught = hex(status.lines().find_map(|line| line.strip_prefix("SigCgt:"))?)?;
    Some(caught >> (SIGALRM - 1) & 1 != 0 || fs::read(process.join("timers")).is_ok_and(|timers| !timers.is_empty()))
}

fn hex(text: &str) -> Option<u64> {
    u64::from_str_radix(text.trim().trim_start_matches("0x"), 16).ok()
}
