//! How threads and the process end: by themselves, by `exit` and its like, and by failures. Each is a step, and none of these comes back.

use core::ffi::c_void;

use explorer::protocol::detail::Exited;
use explorer::protocol::message::Message;
use explorer::protocol::page::{LEAVES_THREADS, LINGERS, Note};
use model::ids::{SiteKey, ThreadId};
use model::pair::Rw;

use crate::engine::host::control;
use crate::engine::host::failure::Failed;
use crate::engine::kernel::call::{Call, Outcome};
use crate::engine::runtime::fault::Caught;
use crate::engine::runtime::habits::Habit;
use crate::engine::runtime::instance::{Engine, Stop};
use crate::gate::ask::{Ask, Nanoseconds};
use crate::sys::process;

/// In a fiber: the thread ends with this result.
pub(crate) fn end_thread(engine: &Engine, result: *mut c_void) -> ! {
    engine.with_current(|fiber| fiber.result.set(result));
    run_destructors(engine);
    crate::engine::points::keys::destroy_values(|| engine.note_empty_stack());
    let me = engine.current();
    let left = engine.model.borrow().objects.left_by(me);
    for lock in left {
        engine.point_at(None, Ask::Orphan { lock });
    }
    if engine.points.habits.has(Habit::LooksForEnds) || engine.points.habits.has(Habit::Interrupts) {
        let range = engine.model.borrow().threads[me.index()].end;
        engine.point_at(None, Ask::Access { range, rw: Rw::Write, atomic: true });
        engine.model.borrow_mut().threads[me.index()].ending = true;
    }
    engine.point(Ask::Exit);
    // All others have ended too.
    finish(engine, 0)
}

/// In a fiber: the process ends with this status, as by `exit`.
pub(crate) fn end_process(engine: &Engine, status: i32) -> ! {
    if engine.search.asked.get() & LINGERS != 0 && !engine.model.borrow().is_exiting() {
        engine.point_at(None, Ask::Sleep { span: Nanoseconds(1_000_000_000), word: None });
    }
    begin_to_end(engine);
    if engine.warns() && engine.model.borrow().could_run_beside(engine.current()) {
        control::note_bit(LEAVES_THREADS);
    }
    run_destructors(engine);
    finish(engine, status)
}

/// In a fiber: the process ends with this status, after what `exit` runs.
fn finish(engine: &Engine, status: i32) -> ! {
    engine.note_empty_stack();
    crate::engine::points::exit_handlers::run_exit_handlers(engine, status);
    engine.leave_for_good(Stop::Exited(status))
}

/// In a fiber: the process ends with this status, without what `exit` runs.
pub(crate) fn end_process_at_once(engine: &Engine, status: i32) -> ! {
    begin_to_end(engine);
    engine.leave_for_good(Stop::Exited(status))
}

/// In a fiber: the process is to run another program, once the execution has left its result. Returns only if the file cannot be run.
pub(crate) fn exec(engine: &Engine, call: &Call) -> Outcome {
    if call.number == libc::SYS_execve {
        engine.aside(|| process::may_execute(call.arguments[0]))?;
    }
    control::note(Note::Forks);
    begin_to_end(engine);
    engine.execution.exec.set(Some(*call));
    engine.leave_for_good(Stop::Exited(0))
}

/// In a fiber: nobody else goes on from here. Code that `exit` runs may end the process again.
fn begin_to_end(engine: &Engine) {
    let begun = engine.model.borrow().is_exiting();
    if !begun {
        engine.traps.caught.update(|caught| caught.filter(|caught| caught.thread != engine.current() || caught.frame.is_live()));
        engine.point(Ask::ExitProcess);
    }
}

/// In a fiber: the process ends by a failure. That is a step of its own: others may go on before, and end the process in another way.
/// What the failure says is made then, as the thread may never go on.
pub(crate) fn fail(engine: &Engine, failed: impl FnOnce(Option<SiteKey>) -> Failed) -> ! {
    let site = engine.with_current(|fiber| fiber.last_site.get());
    engine.point_at(site, Ask::Fail);
    engine.leave_for_good(Stop::Failed(failed(site)))
}

/// The failure of an execution that a thread has ended with a status other than 0. A crash handler does that for a crash.
pub(crate) fn by_status(engine: &Engine, thread: ThreadId, status: i32) -> Failed {
    let exited = Exited(status & 0xff);
    if let Some(caught) = engine.traps.caught.get().filter(|caught| caught.thread == thread) {
        return Failed { details: [alloc::format!("{exited}").into(), Message::Exited(exited)].into(), ..crash(caught) };
    }
    let site = engine.execution.fibers.borrow()[thread.index()].last_site.get();
    Failed::exited(Some(thread), site, exited)
}

/// In a fiber: the process ends by a signal that it has sent itself. A crash handler sends the one that it has caught.
pub(crate) fn by_signal(engine: &Engine, signal: i32) -> ! {
    let (thread, caught) = (Some(engine.current()), engine.traps.caught.get().filter(|caught| caught.signal == signal));
    fail(engine, |site| caught.map_or_else(|| Failed::signaled(thread, site, signal, None), crash))
}

/// The failure that a fault is, if its handler does not go on.
pub(crate) fn crash(Caught { thread, site, signal, address, .. }: Caught) -> Failed {
    Failed::signaled(Some(thread), site, signal, Some(address))
}

/// Runs the destructors of the thread's variables, the newest first.
fn run_destructors(engine: &Engine) {
    while let Some(destructor) = engine.with_current(|fiber| fiber.destructors.borrow_mut().pop()) {
        engine.note_empty_stack();
        (destructor.function)(destructor.object);
    }
}
