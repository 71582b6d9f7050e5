//! The threads' stacks along a full trace, in the user's frames. Recursive activations count as one.

use std::collections::BTreeMap;

use model::call_stack::{self, CallStack};
use model::event::EventKind;
use model::ids::{FunctionId, SiteKey, ThreadId};
use model::trace::Record;

use crate::build::sources::Sources;

/// An activation, and where it stands.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Frame {
    pub(crate) function: FunctionId,
    pub(crate) site: SiteKey,
    is_calling: bool,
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
pub(crate) struct Stacks(BTreeMap<ThreadId, CallStack<Frame>>);

impl Stacks {
    /// Takes the next record into account. Returns the stack of its thread, outermost first; none if the record has no thread.
    pub(crate) fn follow(&mut self, record: &Record, sources: &Sources<'_>) -> &[Frame] {
        let Some((thread, site)) = record.origin() else { return &[] };
        let stack = self.0.entry(thread).or_default();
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
}
