//! The keeper's work while the program runs: it answers the gate, and collects the processes that have ended.

use std::io;
use std::os::fd::{BorrowedFd, OwnedFd};

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::read;
use rustix::process::{Pid, WaitOptions, wait};

use super::files::Files;
use super::objects::Objects;
use crate::protocol::Request;
use crate::report::Report;
use crate::requests::Requests;
use crate::sys;

pub(super) struct Keeper<'a> {
    files: &'a mut Files,
    store: OwnedFd,
    report: &'a Report,
    program: Pid,
    /// The program's wait status.
    status: Option<i32>,
    /// `None` until the gate begins its executions.
    objects: Option<Objects>,
    has_noted_files: bool,
}

impl<'a> Keeper<'a> {
    pub(super) fn new(files: &'a mut Files, store: OwnedFd, report: &'a Report, program: Pid) -> Self {
        Self { files, store, report, program, status: None, objects: None, has_noted_files: false }
    }

    /// Until the program ends. Returns its wait status.
    pub(super) fn serve(mut self, line: Option<BorrowedFd<'_>>) -> Option<i32> {
        if let Some((line, ends)) = line.zip(sys::child_ends().ok()) {
            self.answer_all(line, &ends);
        }
        while self.status.is_none() && self.collect(WaitOptions::empty()) {}
        if self.objects.is_none() {
            self.note_files();
        }
        self.status
    }

    fn answer_all(&mut self, line: BorrowedFd<'_>, ends: &OwnedFd) {
        while self.status.is_none() {
            let mut waits = [PollFd::new(&line, PollFlags::IN), PollFd::new(ends, PollFlags::IN)];
            let _ = poll(&mut waits, None);
            if !waits[1].revents().is_empty() {
                let _ = read(ends, &mut [0; size_of::<libc::signalfd_siginfo>()]);
                while self.collect(WaitOptions::NOHANG) {}
            }
            if !waits[0].revents().is_empty() && !self.answer_one(line) {
                return;
            }
        }
    }

    /// Collects one process. Returns whether there was one.
    fn collect(&mut self, options: WaitOptions) -> bool {
        let Ok(Some((process, status))) = wait(options) else { return false };
        if process == self.program {
            self.status = Some(status.as_raw());
        }
        true
    }

    fn end_processes(&mut self) {
        // A process that the constructors have started may never collect its children, so the wait is bounded.
        const PAUSES: u32 = 10_000;
        const PAUSE: Timespec = Timespec { tv_sec: 0, tv_nsec: 100_000 };
        for _ in 0..PAUSES {
            if !self.objects.as_ref().is_some_and(Objects::kill_processes) {
                return;
            }
            let _ = poll(&mut [], Some(&PAUSE));
            while self.collect(WaitOptions::NOHANG) {}
        }
    }

    fn renew(&mut self) -> io::Result<()> {
        if let Some(objects) = &self.objects {
            objects.remove_ipc();
            objects.expect_execution();
        }
        self.files.renew(&self.store)
    }

    fn note_files(&mut self) {
        if !self.has_noted_files && self.files.has_left_any() {
            self.has_noted_files = true;
            self.report.note_files();
        }
    }
}

impl Requests for Keeper<'_> {
    fn answer(&mut self, request: Request) -> io::Result<()> {
        match request {
            Request::Digest => {}
            Request::Aside => self.objects.iter().for_each(Objects::expect_threads),
            Request::BeginForks | Request::BeginStarts => {
                self.objects = Some(Objects::open(self.files.last_id.take())?);
                self.note_files();
                if request == Request::BeginForks {
                    self.files.keep_changes(&self.store)?;
                }
                self.renew()?;
            }
            Request::Ended | Request::Cut => {
                self.end_processes();
                if request == Request::Ended {
                    self.note_files();
                }
                self.renew()?;
            }
        }
        Ok(())
    }

    fn digest(&self) -> u64 {
        self.files.digest()
    }

    fn has_split_link(&self) -> bool {
        self.files.has_split_link(&self.store)
    }
}
