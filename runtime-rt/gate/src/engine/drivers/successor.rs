//! Lets the code that goes on after an execution decide its verdict: the runner of a followed child, or the program that `exec` starts.
//!
//! A child may report through a pipe, a file or shared memory, and only its runner knows what that means. So the fork of a followed child
//! is real. The child takes the engine along while the runner waits, and ends as the program would. The runner then goes on without
//! control, and its exit status is the verdict.
//!
//! Invariant: one process at a time uses the engine's memory. Not handled: a child that needs its runner to run beside it.

use core::sync::atomic::AtomicBool;
use core::sync::atomic::Ordering::Relaxed;

use explorer::expectations::Death;
use explorer::protocol::detail::Exited;
use explorer::protocol::message::Message;
use model::report::FailureKind;

use crate::engine::execution::run::Ended;
use crate::engine::host::control;
use crate::engine::host::failure::Failed;
use crate::engine::kernel::call::Call;
use crate::engine::overlap::forks::LATER_ONES_EXIT;
use crate::engine::runtime::groups::Successor;
use crate::engine::runtime::instance::{Engine, Stop};
use crate::engine::time::clock;
use crate::engine::traps::signals::{self, AWAITED, HUNG};
use crate::engine::traps::{child, dispatch};
use crate::sys::{call, process};

/// Whether this process has only one execution, and another collects its result.
static IS_EXECUTION: AtomicBool = AtomicBool::new(false);
/// Whether it is a followed child whose runner waits.
static HAS_RUNNER: AtomicBool = AtomicBool::new(false);

/// What a shell exits with if `exec` fails.
const CANNOT_EXECUTE: u8 = 126;

/// In an execution's own process, at its start.
pub(super) fn begin(engine: &Engine) {
    IS_EXECUTION.store(true, Relaxed);
    engine.execution.exec.set(None);
}

/// In a fiber: the fork of the followed child. Under a debugger and for overlapped calls, only the child goes on.
pub(crate) fn follow(engine: &Engine) -> libc::pid_t {
    let Some(followed) = engine.execution.followed.get().filter(|_| engine.overlap.get().is_none()) else { return 0 };
    if engine.restorer.is_protecting() {
        engine.leave_for_good(Stop::NeedFork("the program starts processes"));
    }
    // A child inherits no POSIX timer.
    engine.timers.borrow_mut().has_others = false;
    if !IS_EXECUTION.load(Relaxed) {
        return 0;
    }
    engine.syscalls.sandboxed.needs_keeper.set(true);
    child::prepare(engine);
    let (ran, blocked) = (engine.suspend(), call::block_signals());
    let child = process::fork();
    if child == 0 {
        HAS_RUNNER.store(true, Relaxed);
        let _ = dispatch::begin(engine);
        call::restore_signals(blocked);
        engine.go_on(ran);
        return 0;
    }
    if child < 0 {
        control::unable("no process can be started for the runner's child", "see `ulimit -u`, or use fewer workers (`-j`)");
    }
    AWAITED.store(call::word(child), Relaxed);
    call::block(!(1_u64 << (HUNG - 1)));
    process::await_end(child);
    if engine.execution.successor.get().is_none() {
        process::end_as(call::wait_for(child).unwrap_or(0));
    }
    LATER_ONES_EXIT.store(!followed.others_run, Relaxed);
    release();
    child
}

/// Gives this process back to the program.
fn release() {
    dispatch::end();
    clock::give_back();
    child::settle();
}

/// The wait status that a runner is to see of its child; `None` if the verdict does not depend on a runner.
pub(super) fn status_to_show(engine: &Engine, ended: &Ended) -> Option<i32> {
    let followed = engine.execution.followed.get().filter(|_| HAS_RUNNER.load(Relaxed))?;
    let Ended::Failed(failed) = ended else { return (*ended == Ended::Passed).then_some(0) };
    let exited = failed.details.iter().find_map(|message| if let Message::Exited(Exited(code)) = message { Some(code << 8) } else { None });
    let status = exited.or(failed.signal).or((failed.kind == FailureKind::Assert).then_some(libc::SIGABRT))?;
    match followed.death {
        Death::Fails => None,
        Death::Shown => Some(status),
        Death::Hidden => Some(0),
    }
}

/// After the execution has left its result: ends this process if it has a successor.
pub(super) fn hand_over(engine: &Engine, shown: Option<i32>, exec: Option<Call>) {
    let successor = if shown.is_some() { Successor::Parent } else { Successor::Program };
    // The answers of a server are its verdict.
    if let Some(exec) = exec.filter(|_| !engine.serves()) {
        engine.execution.successor.set(Some(successor));
        child::prepare(engine);
        release();
        // SAFETY: the program's own call, whose arguments are still in its memory.
        let _ = unsafe { call::system_call(exec.number, exec.arguments) };
        call::exit_process(CANNOT_EXECUTE);
    }
    if let Some(status) = shown {
        engine.execution.successor.set(Some(successor));
        process::end_as(status);
    }
}

/// How an execution has ended whose `own` result is this, and whose successor has ended with this wait status.
pub(super) fn verdict(successor: Successor, own: Option<Ended>, status: i32) -> Ended {
    let who = match successor {
        Successor::Parent => "the parent process",
        Successor::Program => "the program started by exec",
    };
    let failed = match (own, libc::WIFSIGNALED(status).then(|| libc::WTERMSIG(status))) {
        _ if status == 0 => return Ended::Passed,
        (_, Some(HUNG | libc::SIGKILL)) => {
            Failed { message: alloc::format!("{who} was killed, or did not end within the time limit"), ..signals::hung(None, None) }
        }
        (Some(failed @ Ended::Failed(_)), _) => return failed,
        (_, Some(signal)) => Failed::signaled(None, None, signal, None),
        (_, None) => Failed::exited(None, None, Exited(libc::WEXITSTATUS(status))),
    };
    Ended::Failed(Failed { location: Some(who.into()), ..failed })
}
