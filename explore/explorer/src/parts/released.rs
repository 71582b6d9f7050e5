//! Recognizes hangs in the checkpoints of earlier releases, which record them only as messages. These texts are part of their format, and
//! never change.

use model::report::FailureKind;

use crate::protocol::found::FoundFailure;
use crate::protocol::page::HUNG;
use crate::runner::watch::Explored;

/// The messages with which 3439b30, 74368fe and 6b490c0e record an execution that took no step.
const HANGS: [&str; 3] = [
    "the program waits for something outside of it, which did not come within the time limit",
    "the program neither ended nor reached a scheduling point within the time limit",
    "the program blocks in a system call that is not explored, which other threads of it cannot end",
];

/// A stored result, with the notes that this release would have set.
pub(super) fn upgraded(explored: Explored) -> Explored {
    let is_hang = |found: &FoundFailure| found.kind == FailureKind::StepLimit && HANGS.contains(&found.message.as_str());
    let hung = if explored.found.failures.iter().any(is_hang) { HUNG } else { 0 };
    Explored { notes: explored.notes | hung, ..explored }
}
