//! Tracks each thread's call stack, to tell whether it is in code that a change impacts, in trusted code, or at a targeted site.
//!
//! Only sites in the user's code are known. A thread inside the C++ library counts as still being at the call that led there.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::cell::Cell;
use core::fmt;

use model::call_stack::{self, CallStack};
use model::event::{Event, EventKind};
use model::ids::{FunctionId, SiteKey, ThreadId};

use crate::base::marks::{Locate, Marks};

/// An access or a call in the user's code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Site {
    /// The function that contains it.
    pub function: FunctionId,
    /// What it calls.
    pub calls: Calls,
    /// How a change impacts it.
    pub impact: Impact,
    /// Whether the user trusts it.
    pub trusted: bool,
}

/// One side of a data race. It stands in no function of the program, which tells it from a site that a change impacts.
pub(super) const AIMED: Site = Site { function: FunctionId(u32::MAX), calls: Calls::Nothing, impact: Impact::Here, trusted: false };

/// Which of the user's functions a site may call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Calls {
    /// None.
    Nothing,
    /// One that it names, which inherits its trust.
    Directly,
    /// Any, through a pointer or a library.
    Indirectly,
}

/// When a site makes a thread count as impacted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Impact {
    /// Never.
    None,
    /// While it is in the innermost frame.
    Here,
    /// While it is in any frame.
    OnStack,
}

/// The stacks of all threads of an execution.
pub struct Stacks {
    sites: BTreeMap<SiteKey, Site>,
    /// Not a `RefCell`, which would stay borrowed if a signal ended the execution during an update.
    threads: Cell<Vec<CallStack<Frame>>>,
    passed: Cell<u64>,
}

#[derive(Clone, Copy)]
struct Frame {
    site: Site,
    impacted_on_stack: bool,
    trusted: Option<u64>,
}

impl call_stack::Frame for Frame {
    fn function(&self) -> FunctionId {
        self.site.function
    }

    fn is_calling(&self) -> bool {
        self.site.calls != Calls::Nothing
    }
}

impl Stacks {
    /// Empty stacks for a program with these sites.
    #[must_use]
    pub fn new(sites: BTreeMap<SiteKey, Site>) -> Self {
        Self { sites, threads: Cell::default(), passed: Cell::new(0) }
    }

    /// An execution begins.
    pub fn begin(&self) {
        let mut threads = self.threads.take();
        threads.iter_mut().for_each(CallStack::clear);
        self.threads.set(threads);
    }

    /// A thread comes to a site.
    #[inline(never)]
    pub fn pass(&self, thread: ThreadId, site: SiteKey) {
        let Some(&site) = self.sites.get(&site) else { return };
        self.passed.update(|passed| passed + 1);
        let frame = |earlier: Option<Frame>, caller: Option<&Frame>| {
            let earlier = earlier.and_then(|frame| frame.trusted);
            let inherited = caller.filter(|caller| site.trusted || caller.site.calls == Calls::Directly).and_then(|caller| caller.trusted);
            let trusted = inherited.or_else(|| site.trusted.then(|| earlier.unwrap_or(self.passed.get())));
            let impacted_on_stack = site.impact == Impact::OnStack || caller.is_some_and(|caller| caller.impacted_on_stack);
            Frame { site, impacted_on_stack, trusted }
        };
        self.with_stack(thread, |stack| stack.visit(site.function, frame));
    }

    fn with_stack<T>(&self, thread: ThreadId, action: impl FnOnce(&mut CallStack<Frame>) -> T) -> T {
        let mut threads = self.threads.take();
        threads.resize_with(threads.len().max(thread.index() + 1), CallStack::default);
        let result = action(&mut threads[thread.index()]);
        self.threads.set(threads);
        result
    }
}

impl Locate for Stacks {
    fn marks(&self, thread: ThreadId, event: &Event) -> Marks {
        let has_returned = matches!(event.kind, EventKind::Exit | EventKind::ExitProcess);
        let top = self.with_stack(thread, |stack| stack.frames().last().copied()).filter(|_| !has_returned);
        top.map(|top| Marks { impacted: top.impacted_on_stack || top.site.impact == Impact::Here, trusted: top.trusted })
            .unwrap_or_default()
    }

    fn is_aimed_at(&self, site: SiteKey) -> bool {
        self.sites.get(&site) == Some(&AIMED)
    }
}

impl fmt::Debug for Stacks {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Stacks").field("sites", &self.sites).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The marks after each site of a walk.
    fn walk<const N: usize>(sites: [Site; N]) -> [Marks; N] {
        let stacks = Stacks::new((0..).map(SiteKey).zip(sites).collect());
        core::array::from_fn(|at| {
            stacks.pass(ThreadId(1), SiteKey(at as u64));
            stacks.marks(ThreadId(1), &Event { kind: EventKind::Lock, range: None, object: None, site: None })
        })
    }

    fn site(function: u32, calls: Calls) -> Site {
        Site { function: FunctionId(function), calls, impact: Impact::None, trusted: false }
    }

    #[test]
    fn an_impacted_call_marks_its_callees_only_in_the_stack_modes() {
        let call = |impact| Site { impact, ..site(0, Calls::Directly) };
        let impacted = |impact| {
            walk([call(impact), site(1, Calls::Directly), site(2, Calls::Nothing), site(0, Calls::Nothing)]).map(|marks| marks.impacted)
        };
        assert_eq!(impacted(Impact::Here), [true, false, false, false]);
        assert_eq!(impacted(Impact::OnStack), [true, true, true, false]);
    }

    #[test]
    fn trust_extends_to_helpers_but_not_to_callbacks_or_the_next_call() {
        let (main, other) = (site(0, Calls::Directly), site(2, Calls::Nothing));
        let library = |calls| Site { trusted: true, ..site(1, calls) };
        let marks = walk([main, library(Calls::Directly), other, library(Calls::Indirectly), other, main, library(Calls::Nothing)]);
        assert_eq!(marks.map(|marks| marks.trusted), [None, Some(2), Some(2), Some(2), None, None, Some(7)]);
    }
}
