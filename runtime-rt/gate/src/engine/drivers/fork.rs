//! The fork driver: each execution in a child of its own, which inherits the prepared process and leaves its result in the
//! shared arena. The strategy lives there too, so that nothing is sent.

use alloc::boxed::Box;
use core::cell::RefCell;

use explorer::interface::strategy::Strategy;
use explorer::protocol::detail::Exited;
use explorer::protocol::page::{Phase, Word};

use super::{sandbox, successor};
use crate::engine::execution::run::{self, Ended};
use crate::engine::host::control;
use crate::engine::host::failure::Failed;
use crate::engine::runtime::instance::Engine;
use crate::engine::time::clock;
use crate::engine::traps::dispatch;
use crate::sys::{call, process};

/// What to do where the system refuses a process.
const TOO_LITTLE: &str = "there are too many processes (`ulimit -u`), or too little memory is left; use fewer workers (`-j`)";

/// Status of a child that left its result.
const LEFT_RESULT: i32 = 0;

/// Runs one execution in a child.
pub(crate) fn execute(engine: &Engine, strategy: &mut dyn Strategy, limit: u64) -> Ended {
    let result: Box<RefCell<Option<Ended>>> = Box::default();
    // The child shares this offset, and the next one is to read the same input.
    let input = call::seek_input(0, libc::SEEK_CUR);
    let Some(status) = fork_and_wait(engine) else {
        clock::take();
        run_and_exit(engine, strategy, limit, &result)
    };
    call::seek_input(input, libc::SEEK_SET);
    conclude(engine, result.take(), status)
}

/// In an execution's own process: runs it, and leaves its result in the engine's memory.
pub(super) fn run_and_exit(engine: &Engine, strategy: &mut dyn Strategy, limit: u64, result: &RefCell<Option<Ended>>) -> ! {
    // Not inherited; where it is missing, calls pass unseen, as has been said.
    let _ = dispatch::begin(engine);
    successor::begin(engine);
    let ended = run::execute(engine, strategy, limit);
    sandbox::look_at_end(engine, &ended);
    let status = successor::status_to_show(engine, &ended);
    let exec = engine.execution.exec.take().filter(|_| ended == Ended::Passed);
    *result.borrow_mut() = Some(ended);
    successor::hand_over(engine, status, exec);
    call::exit_process(0)
}

/// How an execution ended whose process ended with this status, and had left this result.
pub(super) fn conclude(engine: &Engine, result: Option<Ended>, status: i32) -> Ended {
    engine.come_home();
    if control::get(Word::Phase) == Phase::Broken as u64 {
        call::exit_process(70);
    }
    if let Some(successor) = engine.execution.successor.take() {
        return successor::verdict(successor, result, status);
    }
    result.filter(|_| status == LEFT_RESULT).unwrap_or_else(|| Ended::Failed(died(engine, status)))
}

/// Returns `None` in a new child, and here its wait status.
pub(super) fn fork_and_wait(engine: &Engine) -> Option<i32> {
    let child = process::fork();
    if child == 0 {
        sandbox::enter(engine);
        return None;
    }
    if child < 0 {
        control::unable("no process can be started for an execution", TOO_LITTLE);
    }
    control::set(Word::Child, u64::from(child.unsigned_abs()));
    let status = call::wait_for(child);
    sandbox::leave(engine, child);
    control::set(Word::Child, 0);
    Some(status.unwrap_or_else(|error| control::broken(&alloc::format!("waiting for a child failed: errno {}", error.0))))
}

/// What went wrong when the child died on its own.
fn died(engine: &Engine, status: i32) -> Failed {
    if !engine.is_at_rest() {
        control::unable(
            "an execution was killed while it updated the scheduler's state",
            "check its memory use, and whether another process killed it",
        );
    }
    let (thread, site) = (Some(engine.current()), engine.with_current(|fiber| fiber.last_site.get()));
    if libc::WIFSIGNALED(status) {
        let signal = libc::WTERMSIG(status);
        if signal == libc::SIGKILL && control::get(Word::Killed) == control::get(Word::Executions) {
            return crate::engine::traps::signals::hung(thread, site);
        }
        if let Some(caught) = engine.traps.caught.get().filter(|caught| caught.signal == signal) {
            return crate::engine::points::endings::crash(caught);
        }
        return Failed::signaled(thread, site, signal, None);
    }
    Failed::exited(thread, site, Exited(libc::WEXITSTATUS(status)))
}
