//! The trace of the last execution (`model::trace`), if `atomfix` asks for one.

use alloc::vec::Vec;

use model::event::Range;
use model::ids::{SiteKey, ThreadId};
use model::trace::{self, Kind};

use super::instance::Engine;
use crate::sys::call;

/// The trace is written in pieces of about this size.
const BUFFER: usize = 1 << 18;

impl Engine {
    /// A thread makes a call, or has passed an operation.
    #[inline(always)]
    pub(crate) fn trace(&self, thread: ThreadId, kind: impl FnOnce() -> Kind, site: Option<SiteKey>, range: Option<Range>) {
        if self.search.trace_file.get().is_some() {
            self.add_to_trace(thread, kind(), site, range);
        }
    }

    #[cold]
    fn add_to_trace(&self, thread: ThreadId, kind: Kind, site: Option<SiteKey>, range: Option<Range>) {
        self.follow(|follower| match (kind, site) {
            (Kind::Call, Some(site)) => follower.call(thread, site),
            // Outside of its window, a server's accesses explain no failure.
            (Kind::Done(_), _) if self.served.is_serial.get() && !follower.has_record => follower.skip(thread, 1),
            (Kind::Done(kind), _) => follower.pass(thread, kind, site, range, self.recorder.borrow().steps.len()),
            (Kind::Call, None) | (Kind::Pending(_), _) => {}
        });
    }

    /// After the last execution: writes its trace.
    pub(crate) fn write_trace(&self) {
        let follower = self.search.follower.borrow();
        let Some((file, follower)) = self.search.trace_file.get().zip(follower.as_ref().filter(|follower| !follower.is_cut_short())) else {
            return;
        };
        let mut buffer = Vec::new();
        trace::write(follower.subject, follower.records.iter().copied(), follower.adherence, |block| {
            buffer.extend_from_slice(block);
            if buffer.len() >= BUFFER {
                call::write(file, &buffer);
                buffer.clear();
            }
        });
        call::write(file, &buffer);
    }
}
