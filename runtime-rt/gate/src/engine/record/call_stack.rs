//! Tracks a thread's call stack and its hash, and emits the function entries and returns that are not yet in the trace.

use alloc::vec::Vec;

use model::call_stack::{self, CallStack};
use model::ids::{FunctionId, SiteKey, ThreadId};
use model::trace::{Record, mix};

#[derive(Clone, Copy)]
struct Frame {
    function: FunctionId,
    site: SiteKey,
    is_calling: bool,
    /// A hash of the calls that led here.
    callers: u64,
}

impl Frame {
    fn hash(&self) -> u64 {
        mix(self.callers, self.site.0)
    }
}

impl call_stack::Frame for Frame {
    fn function(&self) -> FunctionId {
        self.function
    }

    fn is_calling(&self) -> bool {
        self.is_calling
    }
}

#[derive(Clone, Default)]
pub(crate) struct TracedStack {
    stack: CallStack<Frame>,
    /// How many frames the trace has open.
    traced: usize,
    /// How many of those are still on the stack.
    kept: usize,
}

impl TracedStack {
    /// The thread is at a site of this function.
    pub(crate) fn visit(&mut self, function: FunctionId, site: SiteKey) {
        let mut is_new = false;
        self.stack.visit(function, |earlier, caller| {
            is_new = earlier.is_none();
            let is_calling = earlier.is_some_and(|frame| frame.is_calling && frame.site == site);
            Frame { function, site, is_calling, callers: caller.map_or(0, Frame::hash) }
        });
        self.kept = self.kept.min(self.stack.frames().len() - usize::from(is_new));
    }

    /// The site that was just visited is a call.
    pub(crate) fn call(&mut self) {
        if let Some(top) = self.stack.top_mut() {
            top.is_calling = true;
        }
    }

    /// The site that was visited last.
    pub(crate) fn site(&self) -> Option<SiteKey> {
        self.stack.frames().last().map(|top| top.site)
    }

    /// Where the frames stand, innermost first. Within code without frames, the innermost one is that whose call led there.
    pub(crate) fn sites(&self, is_in_frame: bool) -> Vec<SiteKey> {
        self.stack.frames().iter().rev().filter(|frame| is_in_frame || frame.is_calling).map(|frame| frame.site).collect()
    }

    pub(crate) fn hash(&self) -> u64 {
        self.stack.frames().last().map_or(0, Frame::hash)
    }

    /// Adds the returns and entries since the thread's last record.
    pub(crate) fn trace(&mut self, thread: ThreadId, records: &mut Vec<Record>) {
        let frames = self.stack.frames();
        if self.kept < self.traced {
            records.push(Record::Return(thread, u32::try_from(self.kept).unwrap_or(u32::MAX)));
        }
        records.extend((self.kept..frames.len()).map(|depth| Record::Enter(thread, frames[depth.saturating_sub(1)].site)));
        (self.kept, self.traced) = (frames.len(), frames.len());
    }
}
