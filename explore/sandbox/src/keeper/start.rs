//! Turns the child of a `Command` into the three processes of a sandbox.

use std::ffi::{CStr, CString};
use std::io::{self, PipeWriter, Read, Write};
use std::os::fd::{AsFd, AsRawFd, OwnedFd};
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;
use std::sync::Arc;

use rustix::fs::{Mode, OFlags, open};
use rustix::process::{Pid, Resource, Rlimit, Signal, WaitOptions, chdir, getegid, geteuid, getrlimit, setpgid, setrlimit, waitpid};
use rustix::process::{getppid, set_parent_process_death_signal};
use rustix::thread::UnshareFlags;

use super::files::Files;
use super::serve::Keeper;
use crate::report::Report;
use crate::sys::{self, Text};

/// All that a sandbox is made from.
pub(crate) struct Plan {
    /// The process that starts it.
    pub(crate) parent: Pid,
    /// The namespaces besides those for mounts, processes and IPC.
    pub(crate) namespaces: UnshareFlags,
    pub(crate) files: Files,
    /// The program's working directory.
    pub(crate) folder: CString,
    /// Whether it is an error if the program cannot write there.
    pub(crate) needs_folder: bool,
    pub(crate) wants_digest: bool,
    pub(crate) report: Arc<Report>,
    /// The keeper's end of the gate's socket.
    pub(crate) line: Option<OwnedFd>,
}

/// Returns only in the process that is to start the program, or with an error.
pub(crate) fn enter(plan: &mut Plan) -> io::Result<()> {
    // A signal to the process group is for the program.
    let blocked = sys::block(u64::MAX);
    enter_namespaces(plan.namespaces)?;
    set_parent_process_death_signal(Some(Signal::KILL))?;
    if getppid() != Some(plan.parent) {
        sys::exit(libc::EXIT_FAILURE);
    }
    let (mut ready, tell) = io::pipe()?;
    let (outer_ends, outer_lives) = io::pipe()?;
    if let Some(keeper) = sys::fork()? {
        sys::close_all_but([plan.report.descriptor(), outer_lives.as_raw_fd()]);
        let own = waitpid(Some(keeper), WaitOptions::empty()).ok().flatten().map(|(_, status)| ExitStatus::from_raw(status.as_raw()));
        sys::end_as(plan.report.status().or(own).unwrap_or(ExitStatus::from_raw(libc::SIGKILL)));
    }
    set_parent_process_death_signal(Some(Signal::KILL))?;
    drop(outer_lives);
    if has_ended(&outer_ends) {
        sys::exit(libc::EXIT_FAILURE);
    }
    if let Some(program) = sys::fork()? {
        keep(plan, program, tell);
    }
    drop(tell);
    let mut error = [0; 4];
    ready.read_exact(&mut error).map_err(|_| io::Error::from_raw_os_error(libc::ECHILD))?;
    if error != [0; 4] {
        return Err(io::Error::from_raw_os_error(i32::from_ne_bytes(error)));
    }
    // The outer process's group has no ID in this namespace. A plain run stays in it, since it is stopped and watched through that group.
    if plan.line.is_some() {
        setpgid(None, None)?;
    }
    chdir(&*plan.folder)?;
    sys::block(blocked);
    Ok(())
}

fn enter_namespaces(more: UnshareFlags) -> io::Result<()> {
    let (user, group) = (geteuid().as_raw(), getegid().as_raw());
    sys::unshare(UnshareFlags::NEWNS | UnshareFlags::NEWPID | UnshareFlags::NEWIPC | more)?;
    if more.contains(UnshareFlags::NEWUSER) {
        let set = |path: &CStr, text: &CStr| rustix::io::write(open(path, OFlags::WRONLY, Mode::empty())?, text.to_bytes());
        set(c"/proc/self/setgroups", c"deny")?;
        set(c"/proc/self/uid_map", &Text::new(format_args!("{user} {user} 1")))?;
        set(c"/proc/self/gid_map", &Text::new(format_args!("{group} {group} 1")))?;
    }
    if more.contains(UnshareFlags::NEWNET) { sys::start_loopback() } else { Ok(()) }
}

/// Whether nobody has the other end of a pipe any more.
fn has_ended(pipe: &impl AsFd) -> bool {
    use rustix::event::{PollFd, PollFlags, Timespec, poll};
    poll(&mut [PollFd::new(pipe, PollFlags::IN)], Some(&Timespec::default())) == Ok(1)
}

/// The keeper's life. It tells the program the `errno` of mounting, or 0.
fn keep(plan: &mut Plan, program: Pid, mut tell: PipeWriter) -> ! {
    let (report, line) = (plan.report.descriptor(), plan.line.as_ref().map(AsFd::as_fd));
    sys::close_all_but([report, tell.as_raw_fd(), line.as_ref().map_or(report, AsRawFd::as_raw_fd)]);
    // Each mount takes two descriptors.
    let most = getrlimit(Resource::Nofile).maximum;
    let _ = setrlimit(Resource::Nofile, Rlimit { current: most, maximum: most });
    let mounted = plan.files.mount_all().and_then(|store| match plan.needs_folder && !plan.files.covers(&plan.folder) {
        true => Err(io::Error::from_raw_os_error(libc::EROFS)),
        false => Ok(store),
    });
    let error = mounted.as_ref().err().map_or(0, |error| error.raw_os_error().unwrap_or(libc::EINVAL));
    let _ = tell.write_all(&error.to_ne_bytes());
    match mounted {
        Ok(store) => Keeper::new(&mut plan.files, store, &plan.report, program)
            .serve(line)
            .into_iter()
            .for_each(|status| plan.report.note_status(status)),
        // The program reports the error.
        Err(_) => _ = waitpid(Some(program), WaitOptions::empty()),
    }
    if plan.wants_digest {
        plan.report.note_digest(plan.files.digest());
    }
    if plan.namespaces.contains(UnshareFlags::NEWNET) {
        plan.report.note_counters();
    }
    sys::exit(libc::EXIT_FAILURE)
}
