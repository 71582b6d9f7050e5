//! Attributes a sleep or a timeout to the test or to the code under test, by its call stack and its thread's creation stack.
//!
//! A timer on a test thread belongs to the test, even inside a library, since the test may have chosen its length (`timers` has one
//! exception). Unclear cases also go to the test, so that the failure is reported as a matter of timing and not as a bug.

use model::ids::FunctionId;

/// Ordered by how much a timer excuses.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Owner {
    CodeUnderTest,
    /// A thread of the code under test passes its end on to another thread, as a service does that runs its callers' timeouts.
    Caller,
    Test,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum TimerKind {
    Sleep,
    Timeout,
}

/// A frame of the user's code.
#[derive(Clone, Copy, Debug)]
pub(super) struct Frame {
    pub(super) function: FunctionId,
    /// The function that it calls by name.
    pub(super) callee: Option<FunctionId>,
    /// Whether it was linked from a static or shared library.
    pub(super) is_from_library: bool,
}

/// Whether a thread other than the initial one runs only code of libraries. Stacks are outermost first, and that of the initial thread's
/// creation is empty.
pub(super) fn is_library_thread(stack: &[Frame], creation: &[Frame]) -> bool {
    !creation.is_empty() && !stack.is_empty() && stack.iter().all(|frame| frame.is_from_library)
}

pub(super) fn owner(kind: TimerKind, stack: &[Frame], creation: &[Frame]) -> Owner {
    let Some(creator) = creation.last().filter(|_| !stack.is_empty()) else { return Owner::Test };
    if is_library_thread(stack, creation) {
        return Owner::CodeUnderTest;
    }
    // The code may be in a header or beside its test. A framework calls the test through a pointer, and the test calls that code by name.
    let test = creation.windows(2).rposition(|pair| pair[0].callee != Some(pair[1].function)).map_or(0, |before| before + 1);
    let is_started_inside = test + 1 < creation.len() && !creator.is_from_library;
    // A sleep there is as likely that of a helper of the test.
    if kind == TimerKind::Timeout && is_started_inside { Owner::CodeUnderTest } else { Owner::Test }
}

#[cfg(test)]
mod tests;
