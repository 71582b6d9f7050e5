//! Handles blocking system calls: determines what each waits for, and then makes it in a non-blocking way.
//!
//! Not handled: a System V semaphore call that mixes blocking and non-blocking operations (all block, and the result notes it); the release
//! of a file lock by a process that is not a child.

use explorer::protocol::page::{MIXED_SEMAPHORES, Note};

use super::caller::Caller;
use super::outside::has_children;
use super::own_path;
use super::transfers::{Transfer, is_refused, socket_limit};
use crate::engine::host::control;
use crate::engine::kernel::call::{Call, Outcome};
use crate::engine::kernel::row::{Among, Limit, Mask, Pieces, Waits};
use crate::engine::points::interrupts;
use crate::gate::ask::Until;
use crate::gate::readiness::{Fed, Readiness};
use crate::sys::call::{Errno, close, descriptor, word};
use crate::sys::ipc::{self, Kind};
use crate::sys::poll::{self, Waiting};
use crate::sys::time::{Fraction, Nanoseconds};
use crate::sys::{file, given, guarded};

/// A time limit of zero.
static NO_TIME: [u64; 2] = [0, 0];

/// In a fiber: makes a call once it need not wait.
pub(super) fn make(caller: &Caller<'_>, call: &Call) -> Outcome {
    let (engine, [first, second, third, fourth, ..]) = (caller.engine, call.arguments);
    let argument = |at: Option<usize>| at.map_or(0, |at| call.arguments[at]);
    let transfer = |events, pieces, flags| {
        Transfer { events, pieces, flags, until: socket_limit(engine, call.int(0), events), late: libc::EAGAIN }.make(caller, *call)
    };
    // A call that has the flag does not wait, and fails with the error where it would.
    let with_flag = |at: usize, flag: i32, error| match call.with(at, call.arguments[at] | word(flag)) {
        same if same == *call => plain(caller, call),
        other => retry(caller, &other, call.row().waits, error, Until::Forever),
    };
    match call.row().waits {
        Waits::Input(_, flags) if call.number == libc::SYS_recvmmsg => {
            let waits_for_all = argument(flags) & word(libc::MSG_WAITFORONE) == 0 && call.arguments[4] == 0;
            transfer(libc::POLLIN, if waits_for_all { Pieces::All } else { Pieces::Any }, argument(flags))
        }
        Waits::Input(whole, flags) => {
            let waits_for_all = argument(flags) & word(libc::MSG_WAITALL | libc::MSG_PEEK) == word(libc::MSG_WAITALL)
                && engine.aside(|| poll::socket_option(call.int(0), libc::SO_TYPE)) == Some(libc::SOCK_STREAM);
            transfer(libc::POLLIN, if waits_for_all { whole } else { Pieces::Any }, argument(flags))
        }
        Waits::Room(pieces, flags) => transfer(libc::POLLOUT, pieces, argument(flags)),
        Waits::Message(events) => {
            let until = time_at(call.arguments[4], Fraction::Nano).map_or(Until::Forever, Until::Deadline);
            Transfer { events, pieces: Pieces::Any, flags: 0, until, late: libc::ETIMEDOUT }.make(caller, *call)
        }
        Waits::Any(among, limit, mask) => several(caller, call, among, limit, mask),
        Waits::Child if call.int(0) > 0 => child(caller, call, Fed::Child { kind: libc::P_PID, id: word(call.int(0)) }, third),
        Waits::Child => child(caller, call, Fed::Child { kind: libc::P_ALL, id: 0 }, third),
        Waits::ChildById => child(caller, call, Fed::Child { kind: u32::try_from(first).unwrap_or(0), id: second }, fourth),
        Waits::FileLock => with_flag(1, libc::LOCK_NB, libc::EWOULDBLOCK),
        Waits::RecordLock => retry(caller, &call.with(1, word(libc::F_OFD_SETLK)), Waits::RecordLock, libc::EAGAIN, Until::Forever),
        Waits::OtherEnd(path) if engine.aside(|| opens_pipe(call, path)) => {
            let descriptor = descriptor(with_flag(path + 1, libc::O_NONBLOCK, libc::ENXIO)?);
            let writer = Readiness::Writer { descriptor };
            let must_wait = call.int(path + 1) & libc::O_ACCMODE == libc::O_RDONLY && !engine.aside(|| writer.holds());
            if must_wait && caller.wait(writer, Until::Forever) == libc::EINTR {
                engine.aside(|| close(descriptor));
                return Err(Errno(libc::EINTR));
            }
            engine.aside(|| poll::set_waiting(descriptor, Waiting::Allowed));
            Ok(word(descriptor))
        }
        Waits::Splice(flags) => with_flag(flags, libc::SPLICE_F_NONBLOCK.cast_signed(), libc::EAGAIN),
        Waits::Queue(flags, error) => with_flag(flags, libc::IPC_NOWAIT, error),
        waits @ Waits::Semaphores(limit) if may_wait_for_semaphores(second, third) => {
            let span = time_at(argument(limit), Fraction::Nano);
            let until = span.map_or(Until::Forever, |span| Until::Deadline(engine.model.borrow().after(span)));
            let arguments = [first, second, third, core::ptr::from_ref(&NO_TIME).expose_provenance(), 0, 0];
            retry(caller, &Call { number: libc::SYS_semtimedop, arguments }, waits, libc::EAGAIN, until)
        }
        Waits::Connection if !engine.aside(|| poll::is_nonblocking(call.int(0))) => connect(caller, call),
        Waits::Never | Waits::OtherEnd(_) | Waits::Semaphores(_) | Waits::Connection => plain(caller, call),
    }
}

fn plain(caller: &Caller<'_>, call: &Call) -> Outcome {
    caller.step();
    own_path::answer(caller.engine, call).map_or_else(|| caller.kernel(call), Ok)
}

fn time_at(address: usize, fraction: Fraction) -> Option<Nanoseconds> {
    given::load(address).map(|time| Nanoseconds::of(time, fraction))
}

fn child(caller: &Caller<'_>, call: &Call, child: Fed, options: usize) -> Outcome {
    caller.wait(if options & word(libc::WNOHANG) == 0 { Readiness::Outside(child) } else { Readiness::Always }, Until::Forever);
    caller.kernel(call)
}

/// Whether the path in this argument names a pipe, whose opening waits for its other end.
fn opens_pipe(call: &Call, path: usize) -> bool {
    let (folder, flags) = (if path == 0 { word(libc::AT_FDCWD) } else { call.arguments[0] }, call.int(path + 1));
    flags & (libc::O_NONBLOCK | libc::O_PATH) == 0 && flags & libc::O_ACCMODE != libc::O_RDWR && file::is_pipe(folder, call.arguments[path])
}

/// Whether any of these operations may wait.
fn may_wait_for_semaphores(list: usize, count: usize) -> bool {
    if list == 0 || count > 500 {
        return false;
    }
    let operations = (0..count).filter_map(|at| given::load::<libc::sembuf>(list + at * size_of::<libc::sembuf>()));
    let waiting = operations.filter(|operation| i32::from(operation.sem_flg) & libc::IPC_NOWAIT == 0).count();
    if 0 < waiting && waiting < count {
        control::note_bit(MIXED_SEMAPHORES);
    }
    waiting > 0
}

/// Makes a call until it no longer fails with the error by which it says that it would wait. It fails with that once its time is over.
fn retry(caller: &Caller<'_>, call: &Call, waits: Waits, error: i32, until: Until) -> Outcome {
    caller.step();
    loop {
        match caller.kernel(call) {
            Err(Errno(found)) if found == error => {}
            outcome => return outcome,
        }
        let (known, id) = (caller.engine.model.borrow().calls(), call.arguments[0]);
        let queue = |kind| Readiness::Queue { kind, id, known, mark: caller.engine.aside(|| ipc::mark(kind, id)) };
        let ready = match waits {
            Waits::Queue(..) => queue(Kind::Messages),
            Waits::Semaphores(_) => queue(Kind::Semaphores),
            Waits::FileLock | Waits::RecordLock if has_children() => Readiness::Refused { descriptor: call.int(0), known },
            _ => Readiness::Calls { known },
        };
        match caller.wait(ready, until) {
            libc::ETIMEDOUT => return Err(caller.time_out(error)),
            libc::EINTR => return Err(Errno(libc::EINTR)),
            _ => {}
        }
    }
}

fn several(caller: &Caller<'_>, given: &Call, among: Among, limit: Limit, mask: Mask) -> Outcome {
    let (engine, [first, second, third, fourth, ..]) = (caller.engine, given.arguments);
    let ready = match among {
        Among::List => Readiness::List { list: first, count: second },
        Among::Sets => Readiness::Sets { below: first, sets: [second, third, fourth] },
        Among::Epoll => Readiness::Descriptor { descriptor: given.int(0), events: libc::POLLIN },
    };
    let mut zero = NO_TIME;
    let (at, span, no_time) = match limit {
        Limit::Milliseconds(at) => (at, u64::try_from(given.int(at)).ok().map(|span| Nanoseconds(span * 1_000_000)), 0),
        Limit::Pointer(at, fraction) => (at, time_at(given.arguments[at], fraction), zero.as_mut_ptr().expose_provenance()),
    };
    let until = match span {
        None => Until::Forever,
        Some(Nanoseconds(0)) => Until::Deadline(Nanoseconds(0)),
        Some(span) => Until::Deadline(engine.model.borrow().after(span)),
    };
    let word_at = |address: usize| (address != 0).then(|| guarded::word(address)).flatten();
    let mask = match mask {
        Mask::Same => None,
        Mask::At(at) => word_at(given.arguments[at]),
        Mask::Behind(at) => word_at(given.arguments[at]).and_then(|address| word_at(usize::try_from(address).ok()?)),
    };
    let call = given.with(at, no_time);
    let returns_at_once = span == Some(Nanoseconds(0)) || engine.aside(|| is_refused(engine, &call, ready));
    let ready = if returns_at_once { Readiness::Always } else { ready };
    loop {
        match interrupts::with_mask(engine, mask, || caller.wait(ready, until)) {
            libc::ETIMEDOUT => control::note(Note::BoundedTimeouts),
            libc::EINTR => return Err(Errno(libc::EINTR)),
            _ => {}
        }
        match caller.kernel(&call) {
            // Linux stores the time that is left.
            Ok(0) if among == Among::Sets && span.is_some_and(|span| span.0 > 0) => {
                given::store(given.arguments[at], NO_TIME);
                return Ok(0);
            }
            Ok(0) if until == Until::Forever => {}
            outcome => return outcome,
        }
    }
}

fn connect(caller: &Caller<'_>, call: &Call) -> Outcome {
    let (engine, descriptor, events) = (caller.engine, call.int(0), libc::POLLOUT);
    loop {
        caller.step();
        match caller.at_once(call) {
            Err(Errno(libc::EAGAIN)) => {
                let known = engine.model.borrow().calls();
                caller.wait(Readiness::Calls { known }, Until::Forever);
            }
            Err(Errno(libc::EINPROGRESS)) => {
                if caller.wait(Readiness::Descriptor { descriptor, events }, socket_limit(engine, descriptor, events)) == libc::ETIMEDOUT {
                    return Err(caller.time_out(libc::EINPROGRESS));
                }
                return match engine.aside(|| poll::socket_option(descriptor, libc::SO_ERROR)) {
                    None | Some(0) => Ok(0),
                    Some(error) => Err(Errno(error)),
                };
            }
            outcome => return outcome,
        }
    }
}
