//! The processes and IPC objects of the sandbox. Those of an execution end with it, and those of the program's constructors stay.

use std::io;
use std::os::fd::OwnedFd;

use rustix::fs::{AtFlags, CWD, Mode, mkdirat, unlinkat};
use rustix::io::{pread, pwrite};
use rustix::mount::{MountFlags, mount};
use rustix::process::{Pid, Signal, kill_process};

use crate::folders;
use crate::sys::{Ipc, Text};

/// The process ID of every forked execution. The program's own threads have lower ones.
const EXECUTION: i32 = 1000;

pub(super) struct Objects {
    /// `None` if the kernel cannot be told the next process ID.
    last_id: Option<OwnedFd>,
    processes: OwnedFd,
    /// The POSIX message queues, unless the constructors have made one.
    queues: Option<OwnedFd>,
    /// The kinds of which the constructors have made none.
    kinds: [Option<Ipc>; 3],
}

impl Objects {
    /// Before the first execution. The working directory is the store.
    pub(super) fn open(last_id: Option<OwnedFd>) -> io::Result<Self> {
        let mounted = mkdirat(CWD, c"queues", Mode::RWXU).and_then(|()| mount(c"mqueue", c"queues", c"mqueue", MountFlags::empty(), None));
        Ok(Self {
            last_id,
            processes: folders::open(CWD, c"/proc")?,
            queues: mounted.ok().and_then(|()| folders::open(CWD, c"queues").ok()).filter(|queues| !folders::any(queues, |_| true)),
            kinds: Ipc::ALL.map(|kind| kind.ids().next().is_none().then_some(kind)),
        })
    }

    /// Kills what an execution has started. Returns whether any such process is left, even as a zombie.
    pub(super) fn kill_processes(&self) -> bool {
        let mut last = [0; 16];
        let length = self.last_id.as_ref().and_then(|file| pread(file, &mut last, 0).ok());
        let mut is_any_left = false;
        if length.and_then(|length| number(&last[..length])) != Some(EXECUTION) {
            folders::each(&self.processes, |name| {
                if let Some(process) = number(name.to_bytes()).filter(|&id| id >= EXECUTION).and_then(Pid::from_raw) {
                    is_any_left |= kill_process(process, Signal::KILL).is_ok();
                }
            });
        }
        is_any_left
    }

    pub(super) fn remove_ipc(&self) {
        for kind in self.kinds.into_iter().flatten() {
            kind.ids().for_each(|id| kind.remove(id));
        }
        if let Some(queues) = &self.queues {
            folders::each(queues, |name| _ = unlinkat(queues, name, AtFlags::empty()));
        }
    }

    /// The next process is an execution.
    pub(super) fn expect_execution(&self) {
        self.set_last_id(EXECUTION - 1);
    }

    /// The next threads take the lowest IDs that are free.
    pub(super) fn expect_threads(&self) {
        self.set_last_id(1);
    }

    fn set_last_id(&self, id: i32) {
        self.last_id.iter().for_each(|file| _ = pwrite(file, Text::new(format_args!("{id}")).to_bytes(), 0));
    }
}

fn number(text: &[u8]) -> Option<i32> {
    str::from_utf8(text).ok()?.trim().parse().ok()
}
