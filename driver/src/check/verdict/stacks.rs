//! The threads' stacks along a full trace, in the user's frames. Recursive activations count as one.

use std::collections::BTreeMap;

use model::call_stack::{self, CallStack};
use model::event::EventKind;
use model::ids::{FunctionId, SiteKey, ThreadId};
use model::trace::Record;

use super::owner;
use crate::build::sources::Sources;

/// An activation, and where it stands.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Frame {
    pub(crate) function: FunctionId,
    pub(crate) site: SiteKey,
    pub(crate) is_calling: bool,
}

impl call_stack::Frame for Frame {
    fn function(&self) -> FunctionId {
        self.function
    }

    fn is_calling(&self) -> bool {
        self.is_calling
    }
}

#[derive(Default)]
pub(crate) struct Stacks {
    current: BTreeMap<ThreadId, CallStack<Frame>>,
    /// Where each thread was created, by its number.
    creations: BTreeMap<u64, Vec<Frame>>,
}

impl Stacks {
    /// Takes the next record into account. Returns the stack of its thread, outermost first; none if the record has no thread.
    pub(crate) fn follow(&mut self, record: &Record, sources: &Sources<'_>) -> &[Frame] {
        let Some((thread, site)) = record.origin() else { return &[] };
        let stack = visit(self.current.entry(thread).or_default(), record, site, sources);
        if let Record::Done(operation) = record
            && matches!(operation.kind.kind(), EventKind::Create { .. })
        {
            self.creations.insert(operation.operand, stack.to_vec());
        }
        stack
    }

    /// The stack at which a thread was created; empty for the initial one.
    pub(super) fn creation(&self, thread: ThreadId) -> &[Frame] {
        self.creations.get(&thread.0.into()).map_or(&[], Vec::as_slice)
    }
}

/// What `owner` needs to know of these frames.
pub(super) fn described(stack: &[Frame], sources: &Sources<'_>) -> Vec<owner::Frame> {
    let frame = |&Frame { function, site, .. }: &Frame| owner::Frame {
        function,
        callee: sources.callee(site),
        is_from_library: sources.is_from_library(function),
    };
    stack.iter().map(frame).collect()
}

fn visit<'s>(stack: &'s mut CallStack<Frame>, record: &Record, site: Option<SiteKey>, sources: &Sources<'_>) -> &'s [Frame] {
    if matches!(record, Record::Done(operation) if operation.kind == EventKind::Start.code()) {
        stack.clear();
    }
    if let Some((site, function)) = site.and_then(|site| Some((site, sources.users_function(site)?))) {
        stack.visit(function, |earlier, _| {
            let is_calling = matches!(record, Record::Call(..)) || earlier.is_some_and(|frame| frame.is_calling && frame.site == site);
            Frame { function, site, is_calling }
        });
        return stack.frames();
    }
    // The standard library runs within the innermost call.
    let frames = stack.frames();
    &frames[..frames.iter().rposition(|frame| frame.is_calling).map_or(0, |at| at + 1)]
}
