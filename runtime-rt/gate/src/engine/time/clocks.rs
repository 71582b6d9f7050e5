//! Clock reads and sleeps in virtual time. All real-time and monotonic clocks show the same value.
//!
//! The CPU-time clocks of threads and of the process advance only when virtual time passes without a sleep or a wait: while a thread spins
//! on a clock, or reads the time-stamp counter. Computation itself takes no time.
//! Not handled: the CPU clocks of other processes, which show this one's; and sleeping on a CPU clock, which uses wall time.

use explorer::protocol::page::{CLOCK_READS, Note, STILL_CLOCK};
use model::ids::ThreadId;

use crate::engine::host::control;
use crate::engine::kernel::call;
use crate::engine::runtime::circle;
use crate::engine::runtime::fiber::Fiber;
use crate::engine::runtime::habits::Habit;
use crate::engine::runtime::instance::Engine;
use crate::gate::ask::{Ask, Nanoseconds};
use crate::gate::thread::Hope;
use crate::sys::call::Errno;
use crate::sys::given;
use crate::sys::time::Fraction;

/// Whose work a clock counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Work {
    /// That of all threads.
    All,
    /// That of one.
    Of(ThreadId),
}

/// What a clock says; `None` where there is none of this number.
pub(crate) fn read(engine: &Engine, clock: libc::clockid_t) -> Option<Nanoseconds> {
    const THREADS: i32 = 4;
    const SCHEDULED: i32 = 2;
    let work = match clock {
        libc::CLOCK_REALTIME
        | libc::CLOCK_MONOTONIC
        | libc::CLOCK_MONOTONIC_RAW
        | libc::CLOCK_REALTIME_COARSE
        | libc::CLOCK_MONOTONIC_COARSE
        | libc::CLOCK_BOOTTIME
        | libc::CLOCK_REALTIME_ALARM
        | libc::CLOCK_BOOTTIME_ALARM
        | libc::CLOCK_TAI => return Some(now(engine)),
        libc::CLOCK_PROCESS_CPUTIME_ID => Work::All,
        libc::CLOCK_THREAD_CPUTIME_ID => Work::Of(engine.current()),
        // Those of a thread or process by its number.
        ..0 if clock & 3 > SCHEDULED => return None,
        ..0 if clock & THREADS == 0 => Work::All,
        ..0 => Work::Of(call::thread(&engine.model.borrow(), usize::try_from(!(clock >> 3)).ok()?)?),
        _ => return None,
    };
    Some(worked(engine, work))
}

/// The clock that counts the work of a thread.
pub(crate) fn of_thread(number: usize) -> libc::clockid_t {
    const THREAD_SCHEDULED: i32 = 6;
    (!i32::try_from(number).unwrap_or(i32::MAX) << 3) | THREAD_SCHEDULED
}

/// What the clocks say that run with the world.
pub(crate) fn now(engine: &Engine) -> Nanoseconds {
    engine.hope(Hope::Time);
    engine.model.borrow().now()
}

/// The program reads the time. Two threads get equal time stamps here, where real ones could come in either order.
pub(crate) fn note_read(engine: &Engine) {
    let me = engine.current();
    if !engine.model.borrow().is_last() && engine.unseen.clock_reader.replace(Some(me)).is_some_and(|last| last != me) {
        control::note_bit(CLOCK_READS);
    }
    if engine.points.habits.has(Habit::Tasks) && engine.points.habits.is_current() {
        let tasks = &mut *engine.tasks.borrow_mut();
        tasks.has_timers |= tasks.polled(me).is_some();
    }
    if engine.model.borrow().may_stall() {
        let here = 0_u8;
        let place =
            |fiber: &Fiber| circle::callers(fiber, (&raw const here).expose_provenance()) ^ fiber.last_site.get().map_or(0, |site| site.0);
        engine.model.borrow_mut().stall_poll(me, engine.with_current(place));
    }
    pass_while_polled(engine);
}

/// A loop that writes while it waits for the clock is no circle, and would never see time pass. So reads take time once there have been many
/// of one instant: a millisecond has passed after 100 more, a second after 35,000.
fn pass_while_polled(engine: &Engine) {
    const MANY: u64 = 100;
    // The circles of a thread that is alone are found late.
    const MANY_ALONE: u64 = 2000;
    const LEAST: u64 = 10_000;
    let mut model = engine.model.borrow_mut();
    let (instant, reads) = engine.unseen.clock_reads.get();
    let reads = if instant == model.now().0 { reads + 1 } else { 1 };
    if reads > 1 && !model.is_timely() {
        control::note_bit(STILL_CLOCK);
    }
    if reads > if model.is_alone() { MANY_ALONE } else { MANY } {
        if !model.is_last() {
            control::note(Note::LateTime);
        }
        model.advance(Nanoseconds(LEAST + reads));
        model.threads[engine.current().index()].worked.0 += LEAST + reads;
    }
    engine.unseen.clock_reads.set((model.now().0, reads));
}

/// How long all threads have worked.
pub(crate) fn worked_by_all(engine: &Engine) -> Nanoseconds {
    worked(engine, Work::All)
}

/// How long the running thread has.
pub(crate) fn worked_by_caller(engine: &Engine) -> Nanoseconds {
    worked(engine, Work::Of(engine.current()))
}

fn worked(engine: &Engine, work: Work) -> Nanoseconds {
    engine.hope(Hope::Time);
    let model = engine.model.borrow();
    match work {
        Work::All => Nanoseconds(model.threads.iter().fold(0, |sum: u64, thread| sum.saturating_add(thread.worked.0))),
        Work::Of(thread) => model.threads[thread.index()].worked,
    }
}

/// What is left of a sleep that a handler ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Rest(pub(crate) Nanoseconds);

/// In a fiber: sleeps for so long.
pub(crate) fn sleep(engine: &Engine, span: Nanoseconds) -> Result<(), Rest> {
    let me = engine.current().index();
    let (begin, word) = {
        let model = engine.model.borrow();
        (model.now(), model.threads[me].word)
    };
    let word = engine.may_interrupt().then_some(word);
    if engine.point(Ask::Sleep { span, word }) != libc::EINTR {
        return Ok(());
    }
    let passed = engine.model.borrow().now().0 - begin.0;
    match span.0.saturating_sub(passed) {
        // Its time was over when the handler ran.
        0 => Ok(()),
        rest => Err(Rest(Nanoseconds(rest))),
    }
}

/// In a fiber: `clock_nanosleep`, with the addresses of its time and of the place for what is left.
pub(crate) fn sleep_by(engine: &Engine, clock: libc::clockid_t, flags: i32, [time, rest]: [usize; 2]) -> Result<(), Errno> {
    let time = given::load(time).and_then(|[seconds, nanoseconds]: [i64; 2]| Nanoseconds::checked(seconds, nanoseconds));
    let time = time.filter(|_| clock != libc::CLOCK_THREAD_CPUTIME_ID && read(engine, clock).is_some()).ok_or(Errno(libc::EINVAL))?;
    let is_absolute = flags & libc::TIMER_ABSTIME != 0;
    let said = read(engine, clock).filter(|_| is_absolute).unwrap_or_default();
    let Err(Rest(left)) = sleep(engine, Nanoseconds(time.0.saturating_sub(said.0))) else { return Ok(()) };
    if !is_absolute {
        given::store(rest, left.parts(Fraction::Nano));
    }
    Err(Errno(libc::EINTR))
}
