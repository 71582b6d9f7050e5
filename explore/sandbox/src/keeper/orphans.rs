//! The keeper's work without namespaces: it collects the program's processes, and lets none outlive it.

use std::ffi::CStr;
use std::io::PipeReader;

use rustix::event::{PollFd, PollFlags, poll};
use rustix::fs::{CWD, Mode, OFlags, open};
use rustix::io::read;
use rustix::process::{Pid, Signal, WaitOptions, kill_process, wait};

use crate::folders;
use crate::report::Report;
use crate::sys;

/// Until the program ends, or the `outer` process closes its pipe. Then atomfix may be dead, so the `store` is removed too.
pub(super) fn keep(program: Pid, report: &Report, outer: &PipeReader, store: &CStr) -> ! {
    let Ok(ends) = sys::child_ends() else { sys::exit(libc::EXIT_FAILURE) };
    let is_abandoned = 'waiting: loop {
        while let Ok(Some((process, status))) = wait(WaitOptions::NOHANG) {
            if process == program {
                report.note_status(status.as_raw());
                break 'waiting false;
            }
        }
        let mut waits = [PollFd::new(outer, PollFlags::IN), PollFd::new(&ends, PollFlags::IN)];
        let _ = poll(&mut waits, None);
        if !waits[0].revents().is_empty() {
            break true;
        }
        let _ = read(&ends, &mut [0; size_of::<libc::signalfd_siginfo>()]);
    };
    // The children of each that dies become ours.
    while kill_children() && wait(WaitOptions::empty()).is_ok() {}
    if is_abandoned {
        folders::remove(CWD, store);
    }
    sys::exit(libc::EXIT_FAILURE)
}

/// Returns whether there were any.
fn kill_children() -> bool {
    let mut list = [0; 4096];
    let length = open(c"/proc/thread-self/children", OFlags::RDONLY, Mode::empty()).and_then(|file| read(file, &mut list)).unwrap_or(0);
    // A number without its blank is cut off.
    let numbers =
        str::from_utf8(&list[..length]).unwrap_or_default().split_inclusive(' ').filter_map(|word| word.strip_suffix(' ')?.parse().ok());
    numbers.filter_map(Pid::from_raw).filter(|&child| kill_process(child, Signal::KILL).is_ok()).count() > 0
}
