//! The state of a traced run: where each thread is, and the records of its trace (`model::trace`).

use alloc::vec::Vec;

use model::event::{Event, EventKind, KindCode, Range};
use model::ids::{FunctionId, SiteKey, ThreadId};
use model::locking::Locking;
use model::overlap::Mark;
use model::pair::Rw;
use model::prediction::direction::{Adherence, Direction};
use model::trace::{MOST_ENTRIES, Operation, Record, mix};

use super::call_stack::TracedStack;
use super::sample::Sample;
use crate::gate::ask::Ask;
use crate::gate::compare::word;
use crate::gate::model::{Model, Spurious};
use crate::gate::objects::AddressMap;
use crate::gate::thread::entry;

/// The trace of a directed run ends after so many records; predictions are then made from that prefix.
const MOST_RECORDS: usize = 30_000_000;

#[derive(Default)]
pub(crate) struct Followed {
    pub(crate) position: u32,
    stack: TracedStack,
    /// Whether the trace says who woke it.
    is_woken: bool,
    pub(crate) sample: Sample,
}

#[derive(Default)]
pub(crate) struct Follower {
    /// `None` if the setup steers the run. Its trace is then a full one.
    pub(crate) direction: Option<Direction>,
    pub(crate) subject: u64,
    /// Whether a full trace has calls and accesses only of each thread's sample. Such a trace also has marks.
    pub(crate) is_sparse: bool,
    /// The processor time at a survey's first call.
    pub(crate) survey_began: Option<u64>,
    /// The calls and accesses that its samples have looked at.
    pub(crate) sampled: u32,
    /// The function of each site of the user's code.
    functions: AddressMap,
    threads: Vec<Followed>,
    pub(crate) records: Vec<Record>,
    /// The choice within the step that is about to be recorded.
    pub(crate) picked: Option<Record>,
    /// The thread that ended the execution within its step.
    pub(crate) ended_by: Option<ThreadId>,
    pub(crate) adherence: Adherence,
    /// The record of a write whose value has not been read back yet.
    unsettled: Option<usize>,
    /// The operations and calls so far.
    entries: usize,
    /// The last step that the trace names.
    step: usize,
    /// Whether the operation that is about to be passed has its record.
    pub(crate) has_record: bool,
}

impl Follower {
    pub(crate) fn new(direction: Direction, subject: u64, sites: &[(SiteKey, FunctionId)]) -> Self {
        let mut functions = AddressMap::default();
        sites.iter().for_each(|(site, function)| functions.insert(site.0, function.0));
        Self { direction: Some(direction), subject, functions, ..Self::default() }
    }

    /// An execution begins.
    pub(crate) fn begin(&mut self) {
        self.threads.clear();
        self.records.clear();
        (self.survey_began, self.sampled) = (None, 0);
        (self.picked, self.ended_by, self.unsettled) = (None, None, None);
        (self.entries, self.step, self.has_record) = (0, 0, false);
    }

    pub(crate) fn thread(&mut self, thread: ThreadId) -> &mut Followed {
        entry(&mut self.threads, thread)
    }

    /// Moves a thread's stack to a site, if that is in the user's code.
    fn visit(&mut self, thread: ThreadId, site: SiteKey) -> Option<&mut TracedStack> {
        let function = FunctionId(self.functions.get(site.0)?);
        let stack = &mut self.thread(thread).stack;
        stack.visit(function, site);
        Some(stack)
    }

    /// Whether the trace takes another call or access of a thread.
    fn takes(&mut self, thread: ThreadId, site: Option<SiteKey>) -> bool {
        if !self.is_sparse || self.has_enough(thread) {
            return !self.is_sparse;
        }
        self.sampled = self.sampled.saturating_add(1);
        let takes = site.is_some_and(|site| self.thread(thread).sample.takes(site));
        if takes {
            self.add_left_out_calls(thread);
        }
        takes
    }

    /// Whether the trace wants no further access of a thread for now.
    pub(crate) fn has_enough(&mut self, thread: ThreadId) -> bool {
        self.is_sparse && !self.thread(thread).sample.is_open()
    }

    fn add_left_out_calls(&mut self, thread: ThreadId) {
        self.thread(thread).sample.take_calls().for_each(|site| self.add(Record::Call(thread, site)));
    }

    /// Outside its samples, a sparse trace needs only what lasts. Removes the last record if this one undoes it; whether it did.
    pub(crate) fn cancels(&mut self, thread: ThreadId, record: Record) -> bool {
        let undoes = |last: &mut Record| match (*last, record) {
            (Record::Mark(by, Mark::Begins { call, .. }), Record::Mark(_, Mark::Returns { site, .. })) => (by, call.site) == (thread, site),
            (Record::Mark(_, Mark::Allocates(block)), Record::Mark(_, Mark::Frees(freed))) => block.address == freed.address,
            (Record::Done(last), Record::Done(own)) => {
                matches!((last.kind.locking(), own.kind.locking()), (Some(Locking::Acquire { .. }), Some(Locking::Release(_))))
                    && (last.thread, last.range, last.value) == (thread, own.range, 0)
            }
            _ => false,
        };
        self.has_enough(thread) && self.records.pop_if(undoes).is_some()
    }

    pub(crate) fn call(&mut self, thread: ThreadId, site: SiteKey) {
        if self.has_enough(thread) {
            return;
        }
        self.visit(thread, site).into_iter().for_each(TracedStack::call);
        if self.direction.is_none() && self.takes(thread, Some(site)) {
            self.add(Record::Call(thread, site));
            self.entries += 1;
        } else if self.is_sparse {
            self.thread(thread).sample.leave_out_call(site);
        }
    }

    /// A thread has passed an operation within this step. The model has performed it only if it is a scheduling point.
    pub(crate) fn pass(&mut self, thread: ThreadId, kind: KindCode, site: Option<SiteKey>, range: Option<Range>, step: usize) {
        let position = self.thread(thread).position;
        self.thread(thread).position += 1;
        if self.is_sparse && !self.has_record {
            self.settle();
        }
        if self.direction.is_some() || (kind.access().is_some() && !self.has_record && !self.takes(thread, site)) {
            return;
        }
        if !core::mem::take(&mut self.has_record) {
            if self.is_sparse && self.is_recording() && kind.access().is_some_and(Rw::writes) {
                self.unsettled = Some(self.records.len());
            }
            self.add(Record::Done(Operation { position, ..Operation::new(thread, kind, site, range.filter(is_memory)) }));
        }
        if core::mem::replace(&mut self.step, step) != step {
            self.add(Record::Step(u32::try_from(step).unwrap_or(u32::MAX)));
        }
        self.entries += 1;
    }

    /// A thread has made so many accesses without hooks.
    pub(crate) fn skip(&mut self, thread: ThreadId, accesses: u64) {
        let position = &mut self.thread(thread).position;
        *position = position.wrapping_add(u32::try_from(accesses & u64::from(u32::MAX)).unwrap_or(0));
    }

    /// Whether the execution was too long for a full trace, of which a prefix is of no use.
    pub(crate) fn is_cut_short(&self) -> bool {
        (if self.is_sparse { self.records.len() } else { self.entries }) >= MOST_ENTRIES
    }

    pub(crate) fn context(&mut self, thread: ThreadId, event: &Event) -> u32 {
        let Some(site) = event.site else { return event.kind.code().number().into() };
        self.visit(thread, site);
        (mix(self.thread(thread).stack.hash(), site.0) >> 32) as u32
    }

    fn is_recording(&self) -> bool {
        self.direction.as_ref().map_or(!self.is_cut_short(), |direction| direction.traced && self.records.len() < MOST_RECORDS)
    }

    pub(crate) fn add(&mut self, record: Record) {
        if self.is_recording() {
            self.records.push(record);
        }
    }

    /// Reads back what the last write has stored. Only a later operation can overwrite it.
    pub(crate) fn settle(&mut self) {
        if let Some(Record::Done(write)) = self.unsettled.take().map(|at| &mut self.records[at]) {
            write.operand = write.range.and_then(word).unwrap_or_default();
        }
    }

    fn operation(&mut self, model: &Model, thread: ThreadId, event: &Event, value: u64) -> Operation {
        let context = self.context(thread, event);
        self.thread(thread).is_woken = false;
        let Followed { position, stack, .. } = &mut self.threads[thread.index()];
        stack.trace(thread, &mut self.records);
        let operand = match event.kind {
            EventKind::Create { child } | EventKind::Join { child } => child.0.into(),
            EventKind::WaitRelease { mutex } => mutex.address,
            _ => 0,
        };
        let ask = model.threads[thread.index()].request.ask;
        let timed = ask.has_time_limit() || (matches!(ask, Ask::Waiting { .. }) && model.spurious == Spurious::Possible);
        let site = event.site.map(|site| stack.site().unwrap_or(site));
        Operation {
            thread,
            kind: event.kind.code(),
            timed,
            position: *position,
            site,
            context,
            range: event.range.filter(is_memory),
            value,
            operand,
        }
    }

    /// The model has performed an event with this result. An access has not touched memory yet.
    pub(crate) fn perform(&mut self, model: &Model, thread: ThreadId, event: &Event, result: i32) {
        self.settle();
        // A sample decides on a plain access when that is passed.
        if !self.is_recording() || (self.is_sparse && matches!(event.kind, EventKind::Access { atomic: false, .. })) {
            self.context(thread, event);
            return;
        }
        let access = event.kind.access();
        let value = if access.is_some() { event.range.and_then(word).unwrap_or_default() } else { result.unsigned_abs().into() };
        let operation = self.operation(model, thread, event, value);
        self.has_record = true;
        if self.is_sparse {
            self.add_left_out_calls(thread);
            if model.is_last() && self.cancels(thread, Record::Done(operation)) {
                return;
            }
        }
        self.unsettled = access.is_some_and(|(rw, _)| rw.writes()).then_some(self.records.len());
        self.records.push(Record::Done(operation));
        self.records.extend(self.picked.take());
        if matches!(event.kind, EventKind::Signal | EventKind::Broadcast | EventKind::BarrierArrive | EventKind::FutexWake) {
            for (other, entry) in (0..).map(ThreadId).zip(&model.threads) {
                let waits = matches!(entry.request.ask, Ask::Waiting { .. } | Ask::BarrierLeave { .. } | Ask::FutexReturn { .. });
                if waits && entry.woken && !core::mem::replace(&mut self.thread(other).is_woken, true) {
                    self.records.push(Record::Woke(other));
                }
            }
        }
    }

    /// A thread frees a block, which it has just announced as a write.
    pub(crate) fn free(&mut self, thread: ThreadId, block: Range) {
        let last = self.records.iter().rfind(|record| !matches!(record, Record::Step(_)));
        if matches!(last, Some(Record::Done(last)) if last.thread == thread && last.range == Some(block)) {
            self.add(Record::Freed);
        }
    }

    /// The execution is over.
    pub(crate) fn end(&mut self, model: &Model) {
        self.settle();
        // No direction can make the thread that ended the execution go on.
        let stopped = self.ended_by.filter(|_| self.direction.is_some());
        for (thread, event) in (0..).map(ThreadId).zip(&model.pending) {
            if let Some(event) = event.filter(|_| self.is_recording() && stopped != Some(thread)) {
                let value = event.kind.access().and(event.range).and_then(word).unwrap_or_default();
                let operation = self.operation(model, thread, &event, value);
                self.records.push(Record::Pending(operation));
            }
        }
    }
}

/// A pointer that stands for a constant, as `LC_GLOBAL_LOCALE` does, may lie at the end of the address space. No reader accepts its range.
fn is_memory(range: &Range) -> bool {
    range.address.checked_add(range.length.into()).is_some()
}
