//! Indexes a full trace, whose activations follow from its calls.

use model::call_stack::{self, CallStack};
use model::event::EventKind;
use model::ids::{FunctionId, SiteKey};
use model::trace::{Operation, Record};

use super::build::Builder;
use super::event::Action;
use super::indexed::Execution;

/// The functions that get activations. What happens elsewhere belongs to the call that led there.
pub trait Functions {
    /// The function that contains a site.
    fn of_site(&self, site: SiteKey) -> Option<FunctionId>;

    /// Whether a function is `main`, which does not run within the static constructor that made the last call.
    fn is_main(&self, _: FunctionId) -> bool {
        false
    }
}

impl<F: Fn(SiteKey) -> Option<FunctionId>> Functions for F {
    fn of_site(&self, site: SiteKey) -> Option<FunctionId> {
        self(site)
    }
}

#[derive(Clone, Copy)]
struct Frame {
    function: FunctionId,
    site: SiteKey,
    is_calling: bool,
    activation: usize,
}

impl call_stack::Frame for Frame {
    fn function(&self) -> FunctionId {
        self.function
    }

    fn is_calling(&self) -> bool {
        self.is_calling
    }
}

impl Execution {
    /// Indexes a full trace, or a part of one. It has one event for each operation and call, with the pending ones last.
    ///
    /// Its critical sections are the program's own: semaphores count as locks, and injected locks do not.
    #[must_use]
    pub fn of(records: &[Record], functions: &impl Functions) -> Self {
        let threads = records.iter().filter_map(Record::origin).map(|(thread, _)| thread.index() + 1).max().unwrap_or(1);
        let (mut builder, mut stacks) = (Builder::new(threads, Action::in_program), vec![CallStack::default(); threads]);
        let is_pending = |record: &&Record| matches!(record, Record::Pending(_));
        for mut record in records.iter().filter(|record| !is_pending(record)).chain(records.iter().filter(is_pending)).copied() {
            if let Some((thread, site)) = record.origin() {
                let frame = site.and_then(|site| locate(&mut builder, &mut stacks[thread.index()], functions, site, &record));
                builder.move_to(thread, frame.map_or(0, |frame| frame.activation));
                match (&mut record, frame) {
                    (Record::Done(operation) | Record::Pending(operation), Some(frame)) => operation.site = Some(frame.site),
                    (&mut Record::Call(_, site), Some(frame)) if site != frame.site => {
                        // To the user's code, a call within the library is only something that its own call does.
                        record = Record::Done(Operation::new(thread, EventKind::Yield.code(), Some(frame.site), None));
                    }
                    _ => {}
                }
            }
            // In a part of a trace, a record may refer to something that is not there. It then says nothing.
            builder.add(record);
        }
        builder.finish()
    }
}

/// Moves a stack to the site of a record. Returns the frame that the record belongs to.
fn locate(
    builder: &mut Builder,
    stack: &mut CallStack<Frame>,
    functions: &impl Functions,
    site: SiteKey,
    record: &Record,
) -> Option<Frame> {
    let Some(function) = functions.of_site(site) else { return stack.caller().copied() };
    if functions.is_main(function) && stack.frames().first().is_some_and(|root| root.function != function) {
        stack.clear();
    }
    stack.visit(function, |earlier, caller| {
        let is_calling = matches!(record, Record::Call(..)) || earlier.is_some_and(|frame| frame.is_calling && frame.site == site);
        let enter = || builder.activate(caller.map_or(0, |caller| caller.activation), caller.map_or(site, |caller| caller.site));
        Frame { function, site, is_calling, activation: earlier.map_or_else(enter, |frame| frame.activation) }
    });
    stack.frames().last().copied()
}
