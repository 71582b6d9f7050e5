//! System calls that other threads may see, or that wait for them, made by the fiber that wants them.
//!
//! Each is a scheduling point; one that would have to wait is not enabled until it need not. It is then made in a way that
//! cannot wait. All such calls count as in conflict with each other: the kernel tells nobody which of them commute.
//!
//! Not handled: operations on System V semaphores of which some may wait and others must not, which all wait (noted); that a process other
//! than a child lets go of a lock of a file.

use explorer::target::page::Note;
use model::cause::Cause;
use model::event::Range;
use model::ids::{SiteKey, ThreadId};

use super::outside::has_children;
use super::shapes::{Late, Limit, Pieces, Shape, late_socket, later, mask, shape, span_at};
use super::{
    broken_pipes, entropy, fault_actions, file_times, futexes, handovers, obstacles, origins, own_path, process_id, refusals, seen, tcp,
    thread_names, undone, vectors,
};
use crate::engine::host::control;
use crate::engine::points::{endings, handlers, interrupts, lifetime};
use crate::engine::runtime::instance::{Engine, running};
use crate::engine::state::library::printed;
use crate::engine::time::{clocks, timers};
use crate::engine::unmodeled::unseen;
use crate::gate::ask::{Ask, Nanoseconds, Request, Until};
use crate::gate::readiness::{Fed, Readiness};
use crate::sys::call::{Errno, descriptor, process, word};
use crate::sys::ipc::{self, Kind};
use crate::sys::poll::{self, Waiting, is_nonblocking, set_waiting};
use crate::sys::trap::Saved;

/// What the landing calls: makes the call that the fiber wanted.
pub(crate) extern "C" fn on_fiber(saved: &mut Saved) {
    let Some(engine) = running() else { control::broken("a system call of no fiber has landed") };
    let result = perform(engine, saved.number(), process_id::real(engine, saved.number(), saved.arguments()));
    saved.answer(match result {
        Ok(value) => value.cast_signed(),
        Err(Errno(error)) => -(error as isize),
    });
}

/// The way to a call's scheduling points.
struct Caller<'a> {
    engine: &'a Engine,
    site: Option<SiteKey>,
    /// The same, but only if the program has just made a call there.
    called: Option<SiteKey>,
    why: Cause,
}

impl Caller<'_> {
    /// Waits until it is so; or, where there is a time limit, until that passes.
    fn wait(&self, ready: Readiness, until: Until) -> i32 {
        let until = self.asking(|| timers::limit(self.engine, self.engine.current(), ready, until));
        let ready = if self.asking(|| origins::is_outside(self.engine, ready)) { ready.outside() } else { ready };
        let result = self.engine.request_call(Request { ask: Ask::Call { ready, until, why: self.why }, site: self.site });
        // The timeout of the last thread is no step.
        self.asking(|| timers::fire(self.engine));
        result
    }

    fn kernel(&self, number: libc::c_long, arguments: [usize; 6]) -> Result<usize, Errno> {
        let result = self.unordered(number, arguments);
        if result.is_ok() {
            self.asking(|| tcp::flush(number, &arguments));
        }
        if number == libc::SYS_connect && result == Err(Errno(libc::EINPROGRESS)) {
            self.asking(|| tcp::await_answer(descriptor(arguments[0])));
        }
        if number == libc::SYS_epoll_ctl {
            self.asking(|| timers::tell_waiters(self.engine, descriptor(arguments[2])));
        }
        handovers::note(self.engine, number, &arguments, result, self.called);
        result
    }

    /// As `kernel`, but what is written is not handed to another thread.
    fn unordered(&self, number: libc::c_long, arguments: [usize; 6]) -> Result<usize, Errno> {
        self.engine.suspend();
        unseen::before(self.engine, number, &arguments);
        undone::before(self.engine, number, &arguments);
        file_times::before(self.engine);
        self.engine.syscalls.sandboxed.see(number);
        // SAFETY: the program's own call; where arguments differ from its own, they keep the kernel from waiting.
        let (result, is_broken) = broken_pipes::catch(self.engine, number, || unsafe { fault_actions::pass(number, arguments) });
        let result = result.or_else(|error| obstacles::meet(self.engine, number, &arguments, error));
        if result.is_ok() {
            file_times::after(self.engine, number, &arguments);
        }
        unseen::after(self.engine, number, &arguments, result);
        if let Some(result) = result.ok().filter(|_| self.engine.restorer.is_protecting()) {
            undone::after(self.engine, number, &arguments, result);
        }
        self.engine.syscalls.leftovers.look(number, &arguments, result);
        self.engine.go_on(true);
        if is_broken {
            broken_pipes::keep(self.engine);
        }
        result
    }

    /// As `kernel`, without waiting, on a descriptor on which calls wait.
    fn at_once(&self, descriptor: i32, number: libc::c_long, arguments: [usize; 6]) -> Result<usize, Errno> {
        self.asking(|| set_waiting(descriptor, Waiting::Never));
        let result = self.kernel(number, arguments);
        self.asking(|| set_waiting(descriptor, Waiting::Allowed));
        result
    }

    fn asking<T>(&self, ask: impl FnOnce() -> T) -> T {
        self.engine.suspend();
        let answer = ask();
        self.engine.go_on(true);
        answer
    }
}

/// In a fiber: makes a call that others may see.
pub(crate) fn perform(engine: &Engine, number: libc::c_long, arguments: [usize; 6]) -> Result<usize, Errno> {
    engine.with_current(|fiber| fiber.circle.borrow_mut().progress());
    if matches!(number, libc::SYS_rt_sigqueueinfo | libc::SYS_rt_tgsigqueueinfo) && own_signal(number, &arguments).is_some() {
        control::note(Note::QueuedSignals);
    }
    match number {
        _ if sends_no_signal(number, &arguments) => return Err(Errno(libc::EINVAL)),
        libc::SYS_kill | libc::SYS_rt_sigqueueinfo => {
            if let Some(signal) = own_signal(number, &arguments) {
                interrupts::send_to_process(engine, signal);
                return Ok(0);
            }
        }
        libc::SYS_tkill | libc::SYS_tgkill | libc::SYS_rt_tgsigqueueinfo => {
            if let Some(signal) = own_signal(number, &arguments) {
                let named = if number == libc::SYS_tkill { arguments[0] } else { arguments[1] };
                let thread = named.checked_sub(process()).filter(|&at| at < engine.execution.fibers.borrow().len());
                interrupts::send(engine, thread.map_or(engine.current(), ThreadId::new), signal);
                return Ok(0);
            }
        }
        libc::SYS_prctl => {
            if let Some(result) = thread_names::answer(engine, arguments[0], arguments[1]) {
                return Ok(result.cast_unsigned());
            }
        }
        libc::SYS_rt_sigaction => {
            if let Some(result) = handlers::set_by_fiber(engine, [arguments[0], arguments[1], arguments[2]]) {
                return Ok(result.cast_unsigned());
            }
        }
        libc::SYS_io_uring_setup | libc::SYS_io_setup | libc::SYS_userfaultfd => control::note(Note::Helpers),
        libc::SYS_futex_waitv | 454..=456 => control::note(Note::OtherFutexes),
        libc::SYS_rt_sigpending => return Ok(interrupts::pending(engine, arguments[0])),
        libc::SYS_signalfd | libc::SYS_signalfd4 => control::note(Note::SignalDescriptors),
        libc::SYS_exit_group => endings::end_process_at_once(engine, descriptor(arguments[0]) & 0xff),
        libc::SYS_execve | libc::SYS_execveat => {
            control::note(Note::Forks);
            endings::end_process_at_once(engine, 0)
        }
        libc::SYS_exit => endings::end_thread(engine, core::ptr::null_mut()),
        libc::SYS_sched_yield => {
            engine.point(Ask::Yield);
            return Ok(0);
        }
        libc::SYS_nanosleep | libc::SYS_clock_nanosleep => return sleep(engine, number, &arguments),
        libc::SYS_futex => {
            if let Some(result) = futexes::perform(engine, arguments) {
                return result;
            }
        }
        libc::SYS_setsockopt if poll::is_time_limit(arguments[2]) => engine.timers.borrow_mut().limit_sockets(),
        libc::SYS_close => {
            engine.timers.borrow_mut().close(descriptor(arguments[0]));
            engine.libraries.streams.replaced(descriptor(arguments[0]));
        }
        libc::SYS_dup2 | libc::SYS_dup3 => {
            engine.libraries.streams.replaced(descriptor(arguments[1]));
            engine.syscalls.supplies.reach(descriptor(arguments[1]));
        }
        libc::SYS_fcntl if matches!(descriptor(arguments[1]), libc::F_DUPFD | libc::F_DUPFD_CLOEXEC) => {
            engine.syscalls.supplies.reach(descriptor(arguments[2]));
        }
        _ => {}
    }
    let called = engine.take_site();
    let site = called.or_else(|| engine.with_current(|fiber| fiber.last_site.get()));
    let caller = Caller { engine, site, called, why: cause(number) };
    if is_output(number, &arguments, &caller) {
        return caller.unordered(number, arguments);
    }
    if number == libc::SYS_read && caller.asking(|| poll::is_random(descriptor(arguments[0]))) {
        entropy::fill(engine, arguments[1], arguments[2]);
        return Ok(arguments[2]);
    }
    if seen::CANCELLABLE.contains(&number) {
        interrupts::look_for_cancellation(engine);
    }
    if matches!(number, libc::SYS_timerfd_create | libc::SYS_timerfd_settime | libc::SYS_timerfd_gettime) {
        caller.wait(Readiness::Always, Until::Forever);
        return caller.asking(|| timers::call(engine, number, &arguments));
    }
    if let Some(pages) = pages(number, &arguments) {
        lifetime::announce(engine, pages, site);
        return caller.kernel(number, arguments);
    }
    match caller.asking(|| shape(engine, number, &arguments)) {
        Shape::Transfer { descriptor, events, pieces, flags, late } => {
            transfer(&caller, number, arguments, (descriptor, events), (pieces, flags), late)
        }
        Shape::Several { ready, limit } => several(&caller, number, arguments, ready, limit),
        Shape::Child { kind, id, options } => {
            let waits = options & word(libc::WNOHANG) == 0;
            caller.wait(if waits { Readiness::Outside(Fed::Child { kind, id }) } else { Readiness::Always }, Until::Forever);
            caller.kernel(number, arguments)
        }
        Shape::Retry { number: other, arguments: at_once, error, queue, late } => {
            let opened = retry(&caller, (other, at_once), error, queue, late)?;
            settle(&caller, number, opened);
            Ok(opened)
        }
        Shape::Connect { descriptor } => connect(&caller, number, arguments, descriptor),
        Shape::Nothing => {
            caller.wait(Readiness::Always, Until::Forever);
            own_path::answer(engine, number, &arguments).map_or_else(|| caller.kernel(number, arguments), Ok)
        }
    }
}

/// Why injected locks are given up before this call waits.
fn cause(number: libc::c_long) -> Cause {
    match number {
        libc::SYS_poll | libc::SYS_ppoll | libc::SYS_select | libc::SYS_pselect6 => Cause::Poll,
        libc::SYS_epoll_wait | libc::SYS_epoll_pwait | libc::SYS_epoll_pwait2 | libc::SYS_wait4 | libc::SYS_waitid => Cause::Poll,
        libc::SYS_flock | libc::SYS_fcntl | libc::SYS_semop | libc::SYS_semtimedop => Cause::Meet,
        _ => Cause::Stream,
    }
}

fn sleep(engine: &Engine, number: libc::c_long, arguments: &[usize; 6]) -> Result<usize, Errno> {
    let [clock, flags, time, place] = match number {
        libc::SYS_nanosleep => [word(libc::CLOCK_MONOTONIC), 0, arguments[0], arguments[1]],
        _ => [arguments[0], arguments[1], arguments[2], arguments[3]],
    };
    if time == 0 {
        return Err(Errno(libc::EFAULT));
    }
    clocks::sleep_by(engine, descriptor(clock), descriptor(flags), [time, place]).map(|()| 0)
}

/// The memory of the program that a call takes away, replaces or protects: a write to all of it.
fn pages(number: libc::c_long, arguments: &[usize; 6]) -> Option<Range> {
    let replaces = |flags: usize| flags & word(libc::MAP_FIXED) != 0;
    match number {
        libc::SYS_munmap | libc::SYS_mprotect | libc::SYS_pkey_mprotect | libc::SYS_mremap | libc::SYS_madvise => {}
        libc::SYS_remap_file_pages => {}
        libc::SYS_mmap if replaces(arguments[3]) => {}
        _ => return None,
    }
    let length = u32::try_from(arguments[1]).unwrap_or(u32::MAX);
    (length > 0).then_some(Range { address: arguments[0] as u64, length })
}

/// Whether the call prints: into our own file, in the order in which it happens; no thread of the program reads it.
fn is_output(number: libc::c_long, arguments: &[usize; 6], caller: &Caller<'_>) -> bool {
    matches!(number, libc::SYS_write | libc::SYS_writev) && caller.asking(|| printed::is_kept(descriptor(arguments[0])))
}

/// Makes a call until it need not wait.
fn retry(
    caller: &Caller<'_>,
    (number, arguments): (libc::c_long, [usize; 6]),
    error: i32,
    queue: Option<(Kind, usize)>,
    late: Late,
) -> Result<usize, Errno> {
    caller.wait(Readiness::Always, Until::Forever);
    loop {
        match caller.kernel(number, arguments) {
            Err(Errno(found)) if found == error => {}
            result => return result,
        }
        let known = caller.engine.model.borrow().calls();
        let ready = match queue {
            Some((kind, id)) => Readiness::Queue { kind, id, known, mark: caller.asking(|| ipc::mark(kind, id)) },
            None if has_children() && matches!(number, libc::SYS_flock | libc::SYS_fcntl) => {
                Readiness::Refused { descriptor: descriptor(arguments[0]), known }
            }
            None => Readiness::Calls { known },
        };
        match caller.wait(ready, late.until) {
            libc::ETIMEDOUT => {
                control::note(Note::BoundedTimeouts);
                return Err(Errno(late.error));
            }
            libc::EINTR => return Err(Errno(libc::EINTR)),
            _ => {}
        }
    }
}

/// A pipe was opened without waiting: what was opened waits from now on. That its reading end is there before the writing one
/// shows in nothing else.
fn settle(caller: &Caller<'_>, number: libc::c_long, opened: usize) {
    if matches!(number, libc::SYS_open | libc::SYS_openat) {
        caller.asking(|| set_waiting(descriptor(opened), Waiting::Allowed));
    }
}

fn transfer(
    caller: &Caller<'_>,
    number: libc::c_long,
    mut arguments: [usize; 6],
    (descriptor, events): (i32, i16),
    (pieces, flags): (Pieces, usize),
    late: Late,
) -> Result<usize, Errno> {
    let awaited = Readiness::Descriptor { descriptor, events };
    let returns_at_once = || is_nonblocking(descriptor) || refusals::is_refused(caller.engine, number, arguments, awaited);
    if flags & word(libc::MSG_DONTWAIT | libc::MSG_ERRQUEUE) != 0 || caller.asking(returns_at_once) {
        caller.wait(Readiness::Always, Until::Forever);
        return caller.kernel(number, arguments);
    }
    // A write may fit although `poll` reports no room.
    let (mut done, mut ready) = (0, if tcp::SENDING.contains(&number) { Readiness::Always } else { awaited });
    let length = if number == libc::SYS_sendfile { 3 } else { 2 };
    let so_far = |done, error| if done == 0 { Err(error) } else { Ok(done) };
    loop {
        let waited = caller.wait(ready, late.until);
        if waited == libc::EINTR {
            return so_far(done, Errno(libc::EINTR));
        }
        ready = match caller.at_once(descriptor, number, arguments) {
            Err(Errno(libc::EAGAIN)) if waited == libc::ETIMEDOUT && late.has_come(caller.engine) => {
                control::note(Note::BoundedTimeouts);
                return so_far(done, Errno(late.error));
            }
            Err(Errno(libc::EAGAIN)) if events == libc::POLLIN && caller.asking(|| is_shut_down(descriptor)) => return Ok(done),
            Err(Errno(libc::EAGAIN)) if caller.asking(|| poll::is_ready(descriptor, events)) => {
                Readiness::Refused { descriptor, known: caller.engine.model.borrow().calls() }
            }
            Err(Errno(libc::EAGAIN)) => awaited,
            Err(error) => return so_far(done, error),
            Ok(mut done @ 1..) if pieces == Pieces::AllBuffers => {
                for (number, rest) in vectors::rest(number, arguments, done) {
                    let more = transfer(caller, number, rest, (descriptor, events), (Pieces::All, flags), late).unwrap_or(0);
                    done += more;
                    if more < rest[2] {
                        break;
                    }
                }
                return Ok(done);
            }
            Ok(more) if more == 0 || pieces == Pieces::Any || more >= arguments[length] => return Ok(done + more),
            Ok(more) => {
                done += more;
                arguments[1] += if number == libc::SYS_sendfile { 0 } else { more };
                arguments[length] -= more;
                awaited
            }
        };
    }
}

/// Whether this is a datagram socket that was shut down for reading. It tells only a call that would wait.
fn is_shut_down(socket: i32) -> bool {
    poll::socket_option(socket, libc::SO_TYPE) == Some(libc::SOCK_DGRAM) && poll::is_ready(socket, libc::POLLRDHUP)
}

fn several(caller: &Caller<'_>, number: libc::c_long, mut arguments: [usize; 6], ready: Readiness, limit: Limit) -> Result<usize, Errno> {
    const NEVER: [u64; 2] = [0, 0];
    let (at, span) = match limit {
        Limit::Milliseconds(at) => (at, u64::try_from(descriptor(arguments[at])).ok().map(|span| Nanoseconds(span * 1_000_000))),
        Limit::Pointer(at, fractions) => (at, span_at(arguments[at], fractions)),
    };
    let until = match span {
        None => Until::Forever,
        Some(Nanoseconds(0)) => Until::Deadline(Nanoseconds(0)),
        Some(span) => Until::Deadline(later(caller.engine, span)),
    };
    let (mut zero, given, mask) = (NEVER, arguments[at], mask(number, &arguments));
    arguments[at] = match limit {
        Limit::Milliseconds(_) => 0,
        Limit::Pointer(..) => zero.as_mut_ptr().expose_provenance(),
    };
    let returns_at_once = span == Some(Nanoseconds(0)) || caller.asking(|| refusals::is_refused(caller.engine, number, arguments, ready));
    let ready = if returns_at_once { Readiness::Always } else { ready };
    loop {
        match interrupts::with_mask(caller.engine, mask, || caller.wait(ready, until)) {
            libc::ETIMEDOUT => control::note(Note::BoundedTimeouts),
            libc::EINTR => return Err(Errno(libc::EINTR)),
            _ => {}
        }
        match caller.kernel(number, arguments) {
            // Linux stores the time that is left.
            Ok(0) if matches!(number, libc::SYS_select | libc::SYS_pselect6) && span.is_some_and(|span| span.0 > 0) => {
                crate::sys::given::store(given, NEVER);
                return Ok(0);
            }
            Ok(0) if until == Until::Forever => {}
            result => return result,
        }
    }
}

fn connect(caller: &Caller<'_>, number: libc::c_long, arguments: [usize; 6], descriptor: i32) -> Result<usize, Errno> {
    loop {
        caller.wait(Readiness::Always, Until::Forever);
        match caller.at_once(descriptor, number, arguments) {
            Err(Errno(libc::EAGAIN)) => {
                let known = caller.engine.model.borrow().calls();
                caller.wait(Readiness::Calls { known }, Until::Forever);
            }
            Err(Errno(libc::EINPROGRESS)) => {
                let late = caller.asking(|| late_socket(caller.engine, descriptor, libc::POLLOUT));
                if caller.wait(Readiness::Descriptor { descriptor, events: libc::POLLOUT }, late.until) == libc::ETIMEDOUT {
                    control::note(Note::BoundedTimeouts);
                    return Err(Errno(libc::EINPROGRESS));
                }
                return match caller.asking(|| poll::socket_option(descriptor, libc::SO_ERROR)) {
                    None | Some(0) => Ok(0),
                    Some(error) => Err(Errno(error)),
                };
            }
            result => return result,
        }
    }
}

fn sends_no_signal(number: libc::c_long, arguments: &[usize; 6]) -> bool {
    matches!(number, libc::SYS_kill | libc::SYS_tkill | libc::SYS_tgkill)
        && own_signal(number, arguments).is_some_and(|signal| !interrupts::is_signal(signal))
}

/// The signal that a call sends to the program itself.
pub(crate) fn own_signal(number: libc::c_long, arguments: &[usize; 6]) -> Option<i32> {
    let [first, second, third, ..] = *arguments;
    let own = process();
    match number {
        libc::SYS_tgkill | libc::SYS_rt_tgsigqueueinfo if first == own => i32::try_from(third).ok(),
        libc::SYS_rt_sigqueueinfo if first == own => i32::try_from(second).ok(),
        libc::SYS_kill if first == own || first == 0 => i32::try_from(second).ok(),
        libc::SYS_tkill => i32::try_from(second).ok(),
        _ => None,
    }
}
