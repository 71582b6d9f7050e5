//! The supervisor's thread: it takes over the filter's descriptor from the program, and then answers held calls and the gate.

use std::io::{self, IoSliceMut};
use std::mem::MaybeUninit;
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::{self, JoinHandle};

use rustix::event::{PollFd, PollFlags, poll};
use rustix::net::{RecvAncillaryBuffer, RecvAncillaryMessage, RecvFlags, recvmsg};

use super::caller::{Caller, PROCEED, Replacement, Verdict, error};
use super::copies::Copies;
use super::family::Family;
use super::network::{self, Access, Observer};
use super::{addresses, files, names};
use crate::findings::{Findings, Withheld};
use crate::protocol::Request;
use crate::requests::Requests;
use crate::sys::ptrace;
use crate::sys::seccomp::{Call, Filter, Reply, answer_in_turn};

/// The calls that open an IPC object by a key or a name, under which another process may have it.
const OF_IPC: [i64; 5] = [libc::SYS_shmget, libc::SYS_semget, libc::SYS_msgget, libc::SYS_mq_open, libc::SYS_mq_unlink];
/// Those that signal the process in their first argument.
const OF_SIGNALS: [i64; 2] = [libc::SYS_kill, libc::SYS_rt_sigqueueinfo];
const UNTRACEABLE: Withheld = Withheld::Unconfined("files or sockets in a process that is traced or has changed its user");

/// What the supervisor is for.
pub(crate) enum Duty {
    /// To name the services that a program with namespaces does not reach. It does reach the sockets in these folders.
    Observe(Vec<PathBuf>),
    /// To stand in for namespaces, with the keeper's end of the gate's socket if there is one.
    Confine(Copies, Access, Option<OwnedFd>),
}

/// Works until it is dropped.
pub(crate) struct Supervisor {
    shared: Arc<Mutex<Shared>>,
    /// To close this tells the thread to end.
    alive: Option<UnixStream>,
    thread: Option<JoinHandle<()>>,
}

struct Shared {
    copies: Option<Copies>,
    findings: Findings,
    /// Whether the gate has begun its executions. Only those that it reports as ended can then leave files.
    is_explored: bool,
}

struct Server {
    shared: Arc<Mutex<Shared>>,
    listener: Arc<OwnedFd>,
    family: Family,
    access: Access,
    observer: Observer,
}

fn locked(shared: &Mutex<Shared>) -> MutexGuard<'_, Shared> {
    shared.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Supervisor {
    /// Also returns what the program is to [install](Filter::install).
    pub(crate) fn start(duty: Duty) -> io::Result<(Self, (Filter, OwnedFd))> {
        let mut observer = Observer::default();
        let (filter, copies, access, line) = match duty {
            Duty::Observe(kept) => {
                observer.kept = kept;
                (Filter::new(&[libc::SYS_bind, libc::SYS_connect, libc::SYS_sendto], &[]), None, Access::All, None)
            }
            Duty::Confine(copies, access, line) => {
                let held = names::numbers().chain(addresses::CALLS).chain(OF_IPC).chain(OF_SIGNALS).chain([libc::SYS_getcwd]);
                (Filter::new(&Vec::from_iter(held), &names::ABSENT), Some(copies), access, line)
            }
        };
        let shared = Arc::new(Mutex::new(Shared { copies, findings: Findings::default(), is_explored: false }));
        let ((from_program, to_supervisor), (alive, owner)) = (UnixStream::pair()?, UnixStream::pair()?);
        let own = Arc::clone(&shared);
        let thread = thread::Builder::new().spawn(move || {
            if let Some((keeper, listener)) = take_over(&from_program, &owner) {
                answer_in_turn(&listener);
                Server { shared: own, listener: listener.into(), family: Family::of(keeper), access, observer }.serve(line, &owner);
            }
        })?;
        Ok((Self { shared, alive: Some(alive), thread: Some(thread) }, (filter, to_supervisor.into())))
    }

    pub(crate) fn findings(&self) -> Findings {
        let shared = locked(&self.shared);
        let leaves_files = !shared.is_explored && shared.copies.as_ref().is_some_and(Copies::has_left_any);
        shared.findings.clone() | Findings { leaves_files, withheld: None }
    }

    /// Of the changed files, unless overlays have them.
    pub(crate) fn digest(&self) -> Option<u64> {
        locked(&self.shared).copies.as_ref().map(Copies::digest)
    }
}

impl Drop for Supervisor {
    fn drop(&mut self) {
        // A fork of this process may have the descriptor too, so to close it is not enough.
        self.alive.take().into_iter().for_each(|alive| drop(alive.shutdown(std::net::Shutdown::Both)));
        self.thread.take().into_iter().for_each(|thread| drop(thread.join()));
        locked(&self.shared).copies = None;
    }
}

/// The ID of the keeper and the filter's descriptor; `None` if the program never sends them.
fn take_over(program: &UnixStream, owner: &UnixStream) -> Option<(i32, OwnedFd)> {
    let mut waits = [PollFd::new(program, PollFlags::IN), PollFd::new(owner, PollFlags::IN)];
    rustix::io::retry_on_intr(|| poll(&mut waits, None)).ok()?;
    let (mut keeper, mut room) = ([0; 4], [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(1))]);
    let mut control = RecvAncillaryBuffer::new(&mut room);
    recvmsg(program, &mut [IoSliceMut::new(&mut keeper)], &mut control, RecvFlags::CMSG_CLOEXEC | RecvFlags::DONTWAIT).ok()?;
    let RecvAncillaryMessage::ScmRights(mut descriptors) = control.drain().next()? else { return None };
    Some((i32::from_ne_bytes(keeper), descriptors.next()?))
}

impl Server {
    /// Until no process of the sandbox is left, or the `owner` is gone.
    fn serve(mut self, mut line: Option<OwnedFd>, owner: &UnixStream) {
        let listener = Arc::clone(&self.listener);
        loop {
            let mut waits = vec![PollFd::new(&listener, PollFlags::IN), PollFd::new(owner, PollFlags::IN)];
            waits.extend(line.iter().map(|line| PollFd::new(line, PollFlags::IN)));
            let _ = poll(&mut waits, None);
            let [held, gone, asked] = [0, 1, 2].map(|at| waits.get(at).map_or(PollFlags::empty(), PollFd::revents));
            if held.contains(PollFlags::HUP) || !gone.is_empty() {
                return;
            }
            if let Some(Ok(call)) = held.contains(PollFlags::IN).then(|| Call::receive(&listener)) {
                self.answer_call(call);
            }
            if !asked.is_empty() {
                line = line.filter(|line| self.answer_one(line));
            }
        }
    }

    fn answer_call(&mut self, call: Call) {
        let reply = match self.judge(call) {
            Ok(Verdict::Reply(reply)) => reply,
            Ok(Verdict::Redirect(caller, replacements)) => return self.redirect(caller, replacements),
            Ok(Verdict::Untraceable) => return refuse_untraceable(&self.shared, &self.listener, call),
            Err(error) => Reply::Fail(error.raw_os_error().unwrap_or(libc::EIO)),
        };
        call.reply(&self.listener, reply);
    }

    fn judge(&mut self, call: Call) -> io::Result<Verdict> {
        let Shared { copies, findings, .. } = &mut *locked(&self.shared);
        let mut refuse = |what| _ = findings.withheld.get_or_insert(what);
        let Some(copies) = copies else {
            Caller::of(call).ok().and_then(|caller| self.observer.missed(&caller)).into_iter().for_each(refuse);
            return Ok(PROCEED);
        };
        let (names, is_of_socket) = (names::of(call.number, |at| call.int(at)), addresses::CALLS.contains(&call.number));
        let only_reads = !is_of_socket && !names.iter().any(|name| name.usage.changes());
        let opens = names.iter().any(|name| matches!(name.usage, names::Use::Open(_)));
        match call.number {
            number if OF_SIGNALS.contains(&number) => {
                return if self.family.contains(call.int(0)) { Ok(PROCEED) } else { Err(error(libc::ESRCH)) };
            }
            libc::SYS_shmget | libc::SYS_semget | libc::SYS_msgget if call.int(0) == libc::IPC_PRIVATE => return Ok(PROCEED),
            number if OF_IPC.contains(&number) => {
                refuse(Withheld::Unconfined("an IPC object with a key or a name"));
                return Err(error(libc::EPERM));
            }
            _ if only_reads && !opens && !copies.is_used => return Ok(PROCEED),
            _ => {}
        }
        let Ok(caller) = Caller::of(call) else { return Ok(if only_reads { PROCEED } else { Verdict::Untraceable }) };
        match call.number {
            libc::SYS_getcwd => files::name_folder(copies, &caller),
            _ if is_of_socket => network::judge((copies, &self.family, self.access), caller, refuse),
            _ => files::judge(copies, caller, &names),
        }
    }

    /// The call may block, as one that opens a named pipe does.
    fn redirect(&self, caller: Caller, replacements: Vec<Replacement>) {
        let (call, listener, shared) = (caller.call, Arc::clone(&self.listener), Arc::clone(&self.shared));
        let traced = thread::Builder::new().spawn(move || {
            if ptrace::restart(&call, |free| caller.replace(&replacements, free).ok()).is_err() {
                refuse_untraceable(&shared, &listener, call);
            }
        });
        if traced.is_err() {
            call.reply(&self.listener, Reply::Fail(libc::EAGAIN));
        }
    }
}

/// A thread that is dying cannot be traced either, and waits for no reply.
fn refuse_untraceable(shared: &Mutex<Shared>, listener: &OwnedFd, call: Call) {
    let mut shared = locked(shared);
    if call.reply(listener, Reply::Fail(libc::EPERM)) {
        shared.findings.withheld.get_or_insert(UNTRACEABLE);
    }
}

impl Requests for Server {
    fn answer(&mut self, request: Request) -> io::Result<()> {
        match request {
            Request::Digest | Request::Aside => return Ok(()),
            Request::BeginForks | Request::BeginStarts => self.family.begin_executions(),
            Request::Ended | Request::Cut => self.family.end_execution(),
        }
        let Shared { copies: Some(copies), findings, is_explored } = &mut *locked(&self.shared) else { return Ok(()) };
        *is_explored = true;
        findings.leaves_files |= request != Request::Cut && copies.is_dirty && copies.has_left_any();
        if request == Request::BeginForks {
            copies.keep_changes()?;
        }
        copies.renew()
    }

    fn digest(&self) -> u64 {
        locked(&self.shared).copies.as_ref().map_or(0, Copies::digest)
    }

    fn has_split_link(&self) -> bool {
        locked(&self.shared).copies.as_ref().is_some_and(|copies| copies.has_split_link)
    }
}
