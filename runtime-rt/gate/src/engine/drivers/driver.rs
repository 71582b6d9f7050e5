//! Which driver starts executions: chosen by what the machine can do and the program does.

use ::sandbox::protocol::Request;
use explorer::interface::strategy::Strategy;
use explorer::protocol::message::Message;
use explorer::protocol::page::{Note, SKIPS, Word};
use explorer::protocol::setup::Driver;
use explorer::threads::MAX_THREADS;
use model::report::FailureKind;

use super::{answers, exec, fork, host, restore, sandbox};
use crate::engine::execution::lenders;
use crate::engine::execution::run::{self, Ended};
use crate::engine::host::failure::Failed;
use crate::engine::host::{arena, control, descriptors};
use crate::engine::runtime::habits::Habit;
use crate::engine::runtime::instance::Engine;
use crate::engine::runtime::prefix;
use crate::engine::traps::dispatch;
use crate::sys::maps::{Mapping, mappings};
use crate::sys::switch::is_fast;
use crate::sys::text;

/// A driver in use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum InUse {
    /// A forked child for each execution.
    Fork,
    /// One process, whose memory is put back.
    Restore,
    /// A fresh process for each execution.
    Exec,
    /// This process runs one execution, under a debugger.
    Debugged,
}

/// Begins to use the driver that is wished for, or the best one.
pub(crate) fn begin(engine: &Engine, wish: Driver) -> InUse {
    let driver = match start_once(engine, needs_fresh_process) {
        _ if !starts_once(engine) => choose(engine, wish),
        None if engine.serves() => begin_fork("from the server's first wait for a client"),
        None => begin_fork("from the host's first thread"),
        Some(why) if exec::is_possible(engine) => begin_exec(why),
        Some(why) => control::unable(why, "it has to be started for each execution, which needs `ulimit -f unlimited`"),
    };
    if driver != InUse::Exec {
        descriptors::close_descriptors();
    }
    driver
}

/// Whether executions are forked from the first thread's creation. A test whose calls are overlapped may ask for that, like a host.
fn starts_once(engine: &Engine) -> bool {
    text::is_hosted() || engine.serves() || matches!(engine.overlap.get(), Some(model::overlap::Request::Pair(pair)) if pair.forks)
}

/// Returns why a host has to be started for each execution, if so.
fn start_once(engine: &Engine, obstacle: fn(&Engine) -> Option<&'static str>) -> Option<&'static str> {
    host::start_libraries(engine);
    starts_once(engine).then(descriptors::move_aside);
    starts_once(engine).then(|| obstacle(engine).or_else(|| host::start(engine, obstacle)))?
}

/// Begins the one execution of a debugger's.
pub(crate) fn begin_debugged(engine: &Engine) -> InUse {
    control::set(Word::Driver, 4);
    // Nothing is forked, so a server may have shared mappings.
    let obstacle = |engine: &Engine| needs_fresh_process(engine).filter(|_| !engine.serves() || control::has_noted(Note::EarlyThread));
    if let Some(why) = start_once(engine, obstacle).filter(|_| !control::has_noted(Note::EarlyThread)) {
        control::unable(why, "replay it without a debugger");
    }
    descriptors::close_descriptors();
    let _ = dispatch::begin(engine);
    InUse::Debugged
}

/// Why neither putting memory back nor forking gives the program what it has at its start, if so.
fn needs_fresh_process(engine: &Engine) -> Option<&'static str> {
    if control::has_noted(Note::EarlyThread) {
        return Some("a thread was created before main");
    }
    let ours = |mapping: &Mapping| control::is_page(mapping.start) || arena::is_shared(mapping.start);
    let shared = mappings().ok()?.iter().any(|mapping| mapping.shared && !ours(mapping));
    engine.unseen.mapped.before_main.set(shared);
    shared.then_some("the program shares memory with other processes before main")
}

fn begin_exec(why: &str) -> InUse {
    control::set(Word::Driver, 3);
    control::remark(Message::Driver { driver: Driver::Exec, why: Some(why.into()) });
    InUse::Exec
}

fn choose(engine: &Engine, wish: Driver) -> InUse {
    let fresh = if wish == Driver::Exec { Some("asked for") } else { needs_fresh_process(engine) };
    match wish {
        Driver::Exec | Driver::Auto if fresh.is_some() && exec::is_possible(engine) => begin_exec(fresh.unwrap_or_default()),
        Driver::Exec => begin_fork("the engine's memory cannot be shared with fresh processes"),
        Driver::Fork => begin_fork("asked for"),
        Driver::Auto if !is_fast() => begin_fork("the processor or kernel lacks FSGSBASE"),
        Driver::Auto | Driver::Restore => match begin_restore(engine) {
            Ok(()) => {
                control::set(Word::Driver, 2);
                control::remark(Message::Driver { driver: Driver::Restore, why: (wish == Driver::Restore).then(|| "asked for".into()) });
                InUse::Restore
            }
            Err(why) => begin_fork(why),
        },
    }
}

fn begin_fork(why: &str) -> InUse {
    control::set(Word::Driver, 1);
    control::remark(Message::Driver { driver: Driver::Fork, why: Some(why.into()) });
    InUse::Fork
}

fn begin_restore(engine: &Engine) -> Result<(), &'static str> {
    if !lenders::all_asleep(&engine.execution.lenders.borrow()) {
        return Err("parked threads did not go to sleep");
    }
    if !dispatch::begin(engine) {
        return Err("the kernel lacks Syscall User Dispatch");
    }
    engine.restorer.snapshot(engine.own_stack.get()).inspect_err(|_| dispatch::end())?;
    engine.libraries.printed.begin();
    Ok(())
}

fn end_restore(engine: &Engine) {
    prefix::forget(engine);
    engine.libraries.printed.end();
    engine.restorer.release();
    dispatch::end();
}

/// Runs one execution.
pub(crate) fn execute(engine: &Engine, driver: InUse, strategy: &mut dyn Strategy, limit: u64) -> Ended {
    let mut run = |execute: fn(&Engine, &mut dyn Strategy, u64) -> Ended| judge_output(engine, execute(engine, strategy, limit));
    let ended = match driver {
        InUse::Fork => sandbox::around(engine, Request::BeginForks, || run(fork::execute)),
        InUse::Restore => sandbox::judge_files(engine, run(restore::execute), || 0),
        InUse::Exec => sandbox::around(engine, Request::BeginStarts, || run(exec::execute)),
        InUse::Debugged => run(run::execute),
    };
    if ended == Ended::Passed {
        engine.warn_of_leaks();
    }
    engine.syscalls.leftovers.remove();
    refuse_shared_locks(&ended);
    if engine.serves() { answers::judged(engine, ended) } else { ended }
}

/// Locks are modeled within one process, so another finds them all free. What fails then shows nothing, unless it is this process's heap.
fn refuse_shared_locks(ended: &Ended) {
    use FailureKind::{BadFree, DoubleFree, StepLimit, UseAfterFree};
    if matches!(ended, Ended::Failed(failed) if !matches!(failed.kind, BadFree | DoubleFree | StepLimit | UseAfterFree))
        && control::has_noted(Note::SharedObjects)
        && control::has_noted(Note::Forks)
    {
        control::unable(
            "it fails while it shares a lock with a child process, which atomfix cannot model",
            "test it with threads in place of that process",
        );
    }
}

/// How an execution has ended for a suite that judges the test's output.
fn judge_output(engine: &Engine, ended: Ended) -> Ended {
    let expected = engine.libraries.expected.borrow();
    let has_exited = matches!(ended, Ended::Passed | Ended::Failed(Failed { kind: FailureKind::ExitStatus, .. }));
    if has_exited && expected.skips(|| engine.libraries.printed.judged()) {
        control::note_bit(SKIPS);
        return Ended::Passed;
    }
    let is_crash = match &ended {
        Ended::Passed => false,
        Ended::Failed(failed) if expected.ignores_status() && failed.details.iter().any(|own| matches!(own, Message::Exited(_))) => {
            failed.kind == FailureKind::Signal
        }
        _ => return ended,
    };
    match expected.fault(|| engine.libraries.printed.judged()) {
        None => Ended::Passed,
        Some(_) if is_crash => ended,
        Some(why) => Ended::Failed(Failed::new(FailureKind::OutputMismatch, None, None, why)),
    }
}

/// The program does what the restore driver cannot undo: goes on with the other one.
pub(crate) fn fall_back(engine: &Engine, why: &str) -> InUse {
    end_restore(engine);
    begin_fork(why)
}

/// Why the executions so far might have taken other steps under the fork driver, if so. It has one for each question about a file, and
/// another process ID.
pub(crate) fn why_fork_differs(engine: &Engine) -> Option<&'static str> {
    let asks = engine.syscalls.leftovers.has_skipped_step.get().then_some("the program's threads ask about files or limits");
    asks.or(engine.syscalls.has_read_process_id.get().then_some("the program reads its process ID"))
}

/// Makes more parked threads; whether the system allowed it.
pub(crate) fn lend_more(engine: &Engine, driver: InUse) -> bool {
    if driver == InUse::Restore {
        end_restore(engine);
    }
    let before = engine.execution.lenders.borrow().len();
    // To start a long execution over costs more than any number of parked threads.
    let wanted = if engine.points.habits.has(Habit::Coarse) { MAX_THREADS } else { 0 };
    let more = sandbox::aside(engine, || lenders::ensure(&mut engine.execution.lenders.borrow_mut(), wanted.max(before * 2))) > before;
    if driver == InUse::Restore && begin_restore(engine).is_err() {
        control::broken("memory can no longer be protected");
    }
    more
}
