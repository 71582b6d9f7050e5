//! Performs system calls that move data through a descriptor, such as `read` and `send`. They wait until it is ready, and may move the data
//! in several pieces.

use core::mem::offset_of;

use super::caller::Caller;
use super::outside::{Origin, origin};
use crate::engine::kernel::call::{Call, Outcome};
use crate::engine::kernel::row::Pieces;
use crate::engine::runtime::instance::Engine;
use crate::gate::ask::Until;
use crate::gate::readiness::Readiness;
use crate::sys::call::{Errno, system_call, word};
use crate::sys::poll::{self, Waiting};
use crate::sys::{file, guarded};

/// How such a call waits.
#[derive(Clone, Copy)]
pub(super) struct Transfer {
    pub(super) events: i16,
    pub(super) pieces: Pieces,
    /// `MSG_…`.
    pub(super) flags: usize,
    pub(super) until: Until,
    /// Its error once that time has come.
    pub(super) late: i32,
}

impl Transfer {
    /// In a fiber: makes the call.
    pub(super) fn make(self, caller: &Caller<'_>, mut call: Call) -> Outcome {
        let (engine, descriptor, Self { events, pieces, until, .. }) = (caller.engine, call.int(0), self);
        let awaited = Readiness::Descriptor { descriptor, events };
        let returns_at_once = || poll::is_nonblocking(descriptor) || is_refused(engine, &call, awaited);
        if self.flags & word(libc::MSG_DONTWAIT | libc::MSG_ERRQUEUE) != 0 || engine.aside(returns_at_once) {
            caller.step();
            return caller.kernel(&call);
        }
        let awaited =
            |call: &Call| engine.aside(|| self.least(engine, call)).map_or(awaited, |count| Readiness::Bytes { descriptor, count });
        // A write may fit although `poll` reports no room.
        let (mut done, mut ready) = (0, if call.row().is_sending() { Readiness::Always } else { awaited(&call) });
        let length = if call.number == libc::SYS_sendfile { 3 } else { 2 };
        let so_far = |done, error| if done == 0 { Err(error) } else { Ok(done) };
        // A wait may have ended by a timer that is due before.
        let is_late = || matches!(until, Until::Deadline(at) if engine.model.borrow().now() >= at);
        loop {
            let waited = caller.wait(ready, until);
            if waited == libc::EINTR {
                return so_far(done, Errno(libc::EINTR));
            }
            ready = match caller.at_once(&call) {
                Err(Errno(libc::EAGAIN)) if waited == libc::ETIMEDOUT && is_late() => return so_far(done, caller.time_out(self.late)),
                Err(Errno(libc::EAGAIN)) if events == libc::POLLIN && engine.aside(|| is_shut_down(descriptor)) => return Ok(done),
                Err(Errno(libc::EAGAIN)) if engine.aside(|| poll::is_ready(descriptor, events)) => {
                    Readiness::Refused { descriptor, known: engine.model.borrow().calls() }
                }
                Err(Errno(libc::EAGAIN)) => awaited(&call),
                Err(error) => return so_far(done, error),
                Ok(mut done @ 1..) if pieces == Pieces::AllBuffers => {
                    for rest in rest(call, done) {
                        let more = Self { pieces: Pieces::All, ..self }.make(caller, rest).unwrap_or(0);
                        done += more;
                        if more < rest.arguments[2] {
                            break;
                        }
                    }
                    return Ok(done);
                }
                Ok(more) if more == 0 || pieces == Pieces::Any || more >= call.arguments[length] => return Ok(done + more),
                Ok(more) => {
                    done += more;
                    call.arguments[1] += match call.number {
                        libc::SYS_sendfile => 0,
                        libc::SYS_recvmmsg | libc::SYS_sendmmsg => more * size_of::<libc::mmsghdr>(),
                        _ => more,
                    };
                    call.arguments[length] -= more;
                    awaited(&call)
                }
            };
        }
    }

    /// How many bytes a blocking read of a stream socket waits for, where `poll` does not tell.
    fn least(self, engine: &Engine, call: &Call) -> Option<usize> {
        let (option, peek_all) = (|name| poll::socket_option(call.int(0), name), word(libc::MSG_PEEK | libc::MSG_WAITALL));
        let (peeks, peeks_all) = (self.flags & word(libc::MSG_PEEK) != 0, self.flags & peek_all == peek_all);
        if !(peeks_all || engine.timers.borrow().limits_sockets) || option(libc::SO_TYPE) != Some(libc::SOCK_STREAM) {
            return None;
        }
        let room: usize = match call.number {
            // A Unix socket shows what it has.
            _ if peeks && option(libc::SO_DOMAIN) == Some(libc::AF_UNIX) => return None,
            libc::SYS_read | libc::SYS_recvfrom => call.arguments[2],
            libc::SYS_readv | libc::SYS_recvmsg => rest(*call, 0).map(|part| part.arguments[2]).sum(),
            _ => return None,
        };
        let mark = if peeks_all { room } else { usize::try_from(option(libc::SO_RCVLOWAT)?).ok()? };
        (mark > 1).then(|| mark.min(room))
    }
}

/// Until when calls on a descriptor wait: as long as the program said, if it is a socket.
pub(super) fn socket_limit(engine: &Engine, descriptor: i32, events: i16) -> Until {
    let limit = if engine.timers.borrow().limits_sockets { engine.aside(|| poll::time_limit(descriptor, events)) } else { None };
    limit.map_or(Until::Forever, |span| Until::Deadline(engine.model.borrow().after(span)))
}

/// Whether this is a datagram socket that was shut down for reading. It tells only a call that would wait.
fn is_shut_down(socket: i32) -> bool {
    poll::socket_option(socket, libc::SO_TYPE) == Some(libc::SOCK_DGRAM) && poll::is_ready(socket, libc::POLLRDHUP)
}

/// Whether a call returns at once although its blocking descriptor is not ready, such as a read from the writing end of a pipe. A wait for
/// events must have a time limit of zero.
///
/// Only the kernel knows all reasons. So it gets the call without its buffer, which can move no data.
pub(super) fn is_refused(engine: &Engine, call: &Call, awaited: Readiness) -> bool {
    let Readiness::Descriptor { descriptor, events } = awaited else { return false };
    if call.number == libc::SYS_readv {
        // Without its list the kernel would not see the length.
        let length = rest(*call, 0).map(|part| part.arguments[2]).sum();
        return is_refused(engine, &Call { number: libc::SYS_read, ..call.with(2, length) }, awaited);
    }
    let (number, is_empty) = (call.number, call.arguments[2] == 0);
    if descriptor < 0 || (number == libc::SYS_read && is_empty) {
        return true;
    }
    if engine.model.borrow().polled.holds(awaited) {
        return false;
    }
    let has_limit = call.row().is_epoll_wait();
    // What comes from outside may arrive just now, and the kernel would drop it. It keeps an event, or a pipe's data, that it cannot deliver.
    let reads_pipe = || events == libc::POLLIN && file::status_of(descriptor).is_ok_and(|own| own.st_mode & libc::S_IFMT == libc::S_IFIFO);
    if !has_limit && origin(descriptor) != Origin::Inside && !reads_pipe() {
        let listens = poll::socket_option(descriptor, libc::SO_ACCEPTCONN) == Some(1);
        return listens != matches!(number, libc::SYS_accept | libc::SYS_accept4);
    }
    // These need no buffer to send something.
    if number == libc::SYS_sendfile || (events == libc::POLLOUT && is_empty) {
        return false;
    }
    let let_wait = |waiting| (!has_limit).then(|| poll::set_waiting(descriptor, waiting));
    let_wait(Waiting::Never);
    // SAFETY: the program's own call, but for a null pointer, which the kernel checks.
    let result = unsafe { system_call(number, call.with(1, 0).arguments) };
    let_wait(Waiting::Allowed);
    result.is_err_and(|Errno(error)| !matches!(error, libc::EAGAIN | libc::EFAULT))
}

/// Calls with one buffer each that move all but the first `done` bytes. Their third argument is the length.
fn rest(Call { number, arguments }: Call, mut done: usize) -> impl Iterator<Item = Call> {
    let word = |address: usize| guarded::word(address).and_then(|word| usize::try_from(word).ok()).unwrap_or(0);
    let [descriptor, second, third, ..] = arguments;
    let of_message = |single| {
        let [list, count] = [offset_of!(libc::msghdr, msg_iov), offset_of!(libc::msghdr, msg_iovlen)].map(|offset| word(second + offset));
        (single, list, count, third)
    };
    let (single, list, count, flags) = match number {
        libc::SYS_sendmsg => of_message(libc::SYS_sendto),
        libc::SYS_recvmsg => of_message(libc::SYS_recvfrom),
        _ => (libc::SYS_write, second, third, 0),
    };
    (list..).step_by(size_of::<libc::iovec>()).take(count).filter_map(move |entry| {
        let (base, length) = (word(entry), word(entry + offset_of!(libc::iovec, iov_len)));
        let skipped = done.min(length);
        done -= skipped;
        (skipped < length).then_some(Call { number: single, arguments: [descriptor, base + skipped, length - skipped, flags, 0, 0] })
    })
}
