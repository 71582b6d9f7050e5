//! Finds the write that the waiter of a lost wake-up has missed.

use explorer::protocol::found::TakenStep;
use explorer::violation::Violation;
use model::event::EventKind;
use model::pair::Rw;

/// A waiter's last read of some memory, a write to that by a thread which then signals, and the wait that no signal ends.
/// A simplified schedule may have another waiter than its failure names.
pub(super) fn missed_write(steps: &[TakenStep]) -> Option<Violation> {
    let is_woken =
        |at: usize| steps[at..].iter().any(|step| step.thread == steps[at].thread && step.kind.kind() == EventKind::WaitReacquire);
    (0..steps.len()).rev().filter(|&at| waits(&steps[at]) && !is_woken(at)).find_map(|wait| before(steps, wait))
}

fn waits(step: &TakenStep) -> bool {
    matches!(step.kind.kind(), EventKind::WaitRelease { .. })
}

/// Of several, the one with the latest read.
fn before(steps: &[TakenStep], second: usize) -> Option<Violation> {
    let waiter = steps[second].thread;
    let since = steps[..second].iter().rposition(|step| step.thread == waiter && waits(step)).unwrap_or(0);
    let signals = |step: &TakenStep| matches!(step.kind.kind(), EventKind::Signal | EventKind::Broadcast);
    let is_read = |&at: &usize| steps[at].thread == waiter && steps[at].kind.access() == Some(Rw::Read);
    (since..second).rev().filter(is_read).find_map(|first| {
        let range = steps[first].range?;
        let touches = |&at: &usize| steps[at].kind.access().is_some() && steps[at].range.is_some_and(|own| own.overlaps(range));
        let later =
            Some(Vec::from_iter((first + 1..second).filter(touches))).filter(|all| all.iter().all(|&at| steps[at].thread != waiter))?;
        let is_announced = |at: usize| steps[at..second].iter().any(|step| step.thread == steps[at].thread && signals(step));
        let remote = later.into_iter().find(|&at| steps[at].kind.access().is_some_and(Rw::writes) && is_announced(at))?;
        Some(Violation { first, remote, second })
    })
}
