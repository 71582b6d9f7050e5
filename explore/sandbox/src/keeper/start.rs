//! Turns the child of a `Command` into the three processes of a sandbox.

use std::ffi::{CStr, CString};
use std::io::{self, PipeWriter, Read, Write};
use std::os::fd::{AsFd, AsRawFd, OwnedFd};
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;
use std::sync::Arc;

use rustix::fs::{Mode, OFlags, open};
use rustix::process::{Pid, Resource, Rlimit, Signal, WaitOptions, chdir, getegid, geteuid, getrlimit, setpgid, setrlimit, waitpid};
use rustix::process::{getpid, getppid, set_child_subreaper, set_parent_process_death_signal};
use rustix::stdio::{stderr, stdin, stdout};
use rustix::termios::tcsetpgrp;
use rustix::thread::UnshareFlags;

use super::files::Files;
use super::orphans;
use super::serve::Keeper;
use crate::report::Report;
use crate::sys::landlock::Rules;
use crate::sys::seccomp::Filter;
use crate::sys::{self, Text};

/// All that a sandbox is made from.
pub(crate) struct Plan {
    /// The process that starts it.
    pub(crate) parent: Pid,
    pub(crate) walls: Walls,
    pub(crate) report: Arc<Report>,
    /// The filter for the supervisor, and the socket to it.
    pub(crate) supervision: Option<(Filter, OwnedFd)>,
    /// Whether the program gets a process group of its own. A plain run stays in the outer process's, since it is stopped and watched
    /// through that group.
    pub(crate) leads_group: bool,
    /// The group that lends the program its terminal.
    pub(crate) foreground: Option<Pid>,
}

/// What keeps the program from the machine.
pub(crate) enum Walls {
    Namespaces(Mounted),
    /// With the folder of the supervisor's copies.
    Landlock(Rules, CString),
}

/// The parts of a sandbox with namespaces.
pub(crate) struct Mounted {
    /// The namespaces besides those for mounts, processes and IPC.
    pub(crate) namespaces: UnshareFlags,
    pub(crate) files: Files,
    /// The program's working directory.
    pub(crate) folder: CString,
    /// Whether it is an error if the program cannot write there.
    pub(crate) needs_folder: bool,
    pub(crate) wants_digest: bool,
    /// The keeper's end of the gate's socket.
    pub(crate) line: Option<OwnedFd>,
}

/// Returns only in the process that is to start the program, or with an error.
pub(crate) fn enter(plan: &mut Plan) -> io::Result<()> {
    // A signal to the process group is for the program.
    let blocked = sys::block(u64::MAX);
    if let Walls::Namespaces(mounted) = &plan.walls {
        enter_namespaces(mounted.namespaces)?;
    }
    set_parent_process_death_signal(Some(Signal::KILL))?;
    if getppid() != Some(plan.parent) {
        sys::exit(libc::EXIT_FAILURE);
    }
    let (mut ready, mut tell) = io::pipe()?;
    let (outer_ends, outer_lives) = io::pipe()?;
    if let Some(keeper) = sys::fork()? {
        sys::close_all_but([plan.report.descriptor(), outer_lives.as_raw_fd(), plan.foreground.map_or(outer_lives.as_raw_fd(), |_| 0)]);
        let own = waitpid(Some(keeper), WaitOptions::empty()).ok().flatten().map(|(_, status)| ExitStatus::from_raw(status.as_raw()));
        plan.foreground.into_iter().for_each(|group| _ = tcsetpgrp(stdin(), group));
        sys::end_as(plan.report.status().or(own).unwrap_or(ExitStatus::from_raw(libc::SIGKILL)));
    }
    match plan.walls {
        Walls::Namespaces(_) => set_parent_process_death_signal(Some(Signal::KILL))?,
        Walls::Landlock(..) => set_child_subreaper(Some(getpid()))?,
    }
    drop(outer_lives);
    if has_ended(&outer_ends) {
        sys::exit(libc::EXIT_FAILURE);
    }
    match (sys::fork()?, &mut plan.walls) {
        (Some(program), Walls::Namespaces(mounted)) => keep(mounted, &plan.report, program, tell),
        (Some(program), Walls::Landlock(_, store)) => {
            // It has to outlive a kill of the outer process's group.
            let _ = setpgid(None, None);
            let _ = tell.write_all(&[0; 4]);
            sys::close_all_but([plan.report.descriptor(), outer_ends.as_raw_fd()]);
            orphans::keep(program, &plan.report, &outer_ends, store);
        }
        (None, _) => drop(tell),
    }
    let mut error = [0; 4];
    ready.read_exact(&mut error).map_err(|_| io::Error::from_raw_os_error(libc::ECHILD))?;
    if error != [0; 4] {
        return Err(io::Error::from_raw_os_error(i32::from_ne_bytes(error)));
    }
    // The outer process's group has no ID in a PID namespace.
    if plan.leads_group || plan.foreground.is_some() {
        setpgid(None, None)?;
    }
    plan.foreground.into_iter().try_for_each(|_| tcsetpgrp(stdin(), getpid()))?;
    let supervise = || plan.supervision.iter().try_for_each(|(filter, socket)| filter.install(socket));
    match &plan.walls {
        Walls::Namespaces(mounted) => {
            chdir(&*mounted.folder)?;
            // Some containers have a supervisor already. Only the name of a service is lost then.
            let _ = supervise();
        }
        Walls::Landlock(rules, _) => {
            set_parent_process_death_signal(Some(Signal::KILL))?;
            // For `/dev/stdout`. Pipes take no rule, and need none.
            [stdout(), stderr()].into_iter().for_each(|stream| _ = rules.allow(stream));
            rules.enforce()?;
            supervise()?;
        }
    }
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
fn keep(plan: &mut Mounted, report: &Report, program: Pid, mut tell: PipeWriter) -> ! {
    let line = plan.line.as_ref().map(AsFd::as_fd);
    sys::close_all_but([report.descriptor(), tell.as_raw_fd(), line.as_ref().map_or(report.descriptor(), AsRawFd::as_raw_fd)]);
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
        Ok(store) => {
            Keeper::new(&mut plan.files, store, report, program).serve(line).into_iter().for_each(|status| report.note_status(status))
        }
        // The program reports the error.
        Err(_) => _ = waitpid(Some(program), WaitOptions::empty()),
    }
    if plan.wants_digest {
        report.note_digest(plan.files.digest());
    }
    sys::exit(libc::EXIT_FAILURE)
}
