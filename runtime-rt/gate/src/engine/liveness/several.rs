//! Recognizes livelocks within the try-and-back-off loop of `std::lock`, by tracking the step at which each thread entered the call.
//!
//! Two callers can make each other back off forever. The standard promises that the function does not deadlock, so such a cycle (`rounds`)
//! is no bug of the program. The execution is abandoned, which loses nothing: whatever can follow the cycle can also happen before it. A
//! cycle qualifies if every thread that changes state in it stays within one such call throughout. Other threads may poll meanwhile, since
//! their waits would end if the cycle did.
//!
//! Not handled: a livelock inside the program's own lock type, during such a call, is attributed to the library.

use core::cell::Cell;

use explorer::threads::ThreadSet;
use model::ids::ThreadId;

use super::rounds::Round;

/// Whether a thread takes several locks at once.
#[derive(Clone, Default)]
pub(crate) struct TakesSeveral(Cell<Option<Activation>>);

/// The outermost call.
#[derive(Clone, Copy)]
struct Activation {
    /// The address that hooks name it by.
    frame: u64,
    /// The number of the step that it began in.
    since: u64,
}

impl TakesSeveral {
    /// A call begins in the step with this number.
    pub(crate) fn begin(&self, frame: u64, since: u64) {
        if self.0.get().is_none() {
            self.0.set(Some(Activation { frame, since }));
        }
    }

    /// A call has ended.
    pub(crate) fn end(&self, frame: u64) {
        if self.0.get().is_some_and(|call| call.frame == frame) {
            self.0.set(None);
        }
    }

    /// Whether it has been in one call since this step.
    pub(crate) fn has_since(&self, step: u64) -> bool {
        self.0.get().is_some_and(|call| call.since <= step)
    }
}

/// Whether threads go round within the library: at least two get in each other's way there, and nobody else does.
/// `is_within`: whether a thread has been in one call since the round began.
pub(crate) fn go_round(round: &Round, is_within: impl Fn(&ThreadId) -> bool) -> bool {
    let within: ThreadSet = round.took.iter().filter(is_within).collect();
    within.len() > 1 && round.changed.difference(&within).is_empty()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_outermost_call_counts_until_it_ends() {
        let thread = TakesSeveral::default();
        assert!(!thread.has_since(9));
        thread.begin(100, 4);
        thread.begin(50, 6);
        thread.end(50);
        assert_eq!([3, 4, 9].map(|step| thread.has_since(step)), [false, true, true]);
        thread.end(100);
        thread.begin(100, 8);
        assert_eq!([4, 8].map(|step| thread.has_since(step)), [false, true], "another call of the same function");
    }
}
