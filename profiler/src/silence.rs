//! Tells from `/proc` that a command has gone silent: none of its processes writes anything, and none starts or ends.
//!
//! That is how a test looks that spins for ever. A suite may take hours, so its time alone shows no hang.

use std::collections::BTreeMap;
use std::fs;
use std::time::{Duration, Instant};

use crate::procfs::{processes, with_parent};

/// So many times within the limit are the processes read.
const READINGS: u32 = 16;

/// The bytes that each process has written, where those can be read.
type Written = BTreeMap<u32, Option<u64>>;

/// Watches one process and its descendants.
#[derive(Debug)]
pub(crate) struct Silence {
    limit: Duration,
    written: Written,
    changed: Instant,
    read: Instant,
}

impl Silence {
    pub(crate) fn of(limit: Duration) -> Self {
        Self { limit, written: Written::new(), changed: Instant::now(), read: Instant::now() }
    }

    /// Whether it has lasted for the limit.
    pub(crate) fn has_lasted(&mut self, process: u32) -> bool {
        if self.read.elapsed() < self.limit / READINGS {
            return false;
        }
        self.read = Instant::now();
        let written = written(process);
        if written != self.written {
            (self.written, self.changed) = (written, self.read);
        }
        self.read - self.changed >= self.limit
    }
}

/// A test runner may give each test a process group of its own, so this goes by descent.
fn written(first: u32) -> Written {
    let all = Vec::from_iter(processes().filter_map(|process| with_parent(&process)));
    let (mut found, mut work) = (Written::new(), vec![first]);
    while let Some(process) = work.pop() {
        let counters = fs::read_to_string(format!("/proc/{process}/io")).unwrap_or_default();
        found.insert(process, counters.lines().find_map(|line| line.strip_prefix("wchar:")?.trim().parse().ok()));
        work.extend(all.iter().filter(|(child, parent)| *parent == process && !found.contains_key(child)).map(|(child, _)| child));
    }
    found
}
