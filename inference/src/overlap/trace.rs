//! Splits a test's trace by call into the code under test. Each call gets a *footprint*: its accesses and the mutexes held at each.
//!
//! A call that exits by an exception or a jump has no end marker. It is dropped once the test continues in an outer frame.
//! A created thread's turn, from one wait to the next, is read as a call of the thread's start routine.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::call_stack::{self, CallStack};
use model::event::{EventKind, Range};
use model::ids::{FunctionId, SiteKey, ThreadId};
use model::locking::{LockKind, Locking, Waits};
use model::overlap::{CallId, Mark};
use model::pair::Rw;
use model::program::{Callee, NodeKind};
use model::trace::{Operation, Record};

use super::boundary::Role;
use super::code::{Code, returns_static};
use super::footprint::{Access, Argument, Call, Deeds, Hold, Place, Time, classes, is_in_frames};
use super::memory::Memory;
use super::spin_locks;

/// One traced execution.
#[derive(Default)]
pub struct Run {
    /// Those that entered the code under test and returned, in the order of their returns.
    pub calls: Vec<Call>,
    /// The digests of results, after the pair and after each later call.
    pub outcomes: Vec<u64>,
    /// Whether the survey ended before the test.
    pub is_cut: bool,
    /// The processes that the test has forked.
    pub children: u32,
    pub(super) memory: Memory,
    /// The function that a call at each site has entered first, which is the test's own for some indirect calls.
    pub(super) entries: BTreeMap<SiteKey, FunctionId>,
    pub(super) threads: BTreeMap<ThreadId, Thread>,
    /// The sites of the calls within which the code under test has created a thread.
    pub(super) creators: BTreeSet<SiteKey>,
    /// The functions through which a call at each site has come to the test's further calls.
    pub(super) calling_back: BTreeMap<SiteKey, BTreeSet<FunctionId>>,
    /// The operations on spin locks.
    spinning: BTreeSet<Time>,
}

#[derive(Default)]
pub(super) struct Thread {
    open: Vec<Open>,
    held: Arc<[Hold]>,
    is_alive: bool,
    /// The mutexes that it has taken outside of all wrapped calls, as a library's own thread does.
    pub(super) own_mutexes: BTreeSet<u64>,
    /// Whether another thread did more than wait for it during its life.
    pub(super) had_company: bool,
    pub(super) mutexes: BTreeSet<u64>,
    /// What outlasts each of its turns, if those are traced.
    worker: Option<Worker>,
}

#[derive(Default)]
struct Worker {
    routine: Option<FunctionId>,
    frames: CallStack<Frame>,
    /// Where it has last locked each mutex. A wait continues that critical section in the next turn.
    locks: BTreeMap<u64, Arc<Place>>,
}

/// A call that has not returned yet.
struct Open {
    id: CallId,
    stack: u64,
    began: Time,
    entry: Option<FunctionId>,
    frames: CallStack<Frame>,
    is_in_test: bool,
    did: Deeds,
}

struct Frame {
    function: FunctionId,
    place: Arc<Place>,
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

impl Run {
    pub fn read(code: &Code, records: &[Record]) -> Self {
        let mut run = Self { spinning: spin_locks::operations(records), ..Self::default() };
        for (now, record) in records.iter().enumerate() {
            match *record {
                Record::Mark(thread, mark) => run.mark(code, thread, mark, now),
                Record::Call(thread, site) => {
                    let Thread { open, held, .. } = run.thread(thread);
                    if let Some(open) = open.last_mut() {
                        let callback = open.visit(code, site, now).filter(|_| is_indirect(code, site));
                        open.did.calls_back |= callback.is_some();
                        if let Some(place) = callback.filter(|_| held.is_empty()) {
                            open.did.callbacks.push(now);
                            open.did.calling_back.extend(place.outward().map(|own| own.activation));
                        }
                        open.frames.top_mut().into_iter().for_each(|top| top.is_calling |= top.place.site == site);
                    }
                }
                Record::Done(operation) => run.operation(code, &operation, now),
                _ => {}
            }
        }
        let unfinished = run.threads.values().flat_map(|thread| &thread.open);
        run.entries.extend(unfinished.filter_map(|open| Some((open.id.site, open.entry?))));
        run
    }

    /// The accesses of the calls at a site, also of one that has not returned.
    pub(super) fn accesses_at(&self, site: SiteKey) -> impl Iterator<Item = &Access> {
        let unfinished = self.threads.values().flat_map(|thread| &thread.open).map(|open| (open.id, &open.did));
        let all = self.calls.iter().map(|call| (call.id, &call.did)).chain(unfinished);
        all.filter(move |(id, _)| id.site == site).flat_map(|(_, did)| &did.accesses)
    }

    /// Whether the program locks a mutex, and a created thread ran while all others only waited for its end.
    pub fn has_solitary_thread(&self) -> bool {
        self.threads.len() > 2
            && self.threads.values().any(|thread| !thread.mutexes.is_empty())
            && self.threads.iter().any(|(id, thread)| *id != ThreadId(0) && !thread.had_company)
    }

    fn thread(&mut self, thread: ThreadId) -> &mut Thread {
        self.threads.entry(thread).or_default()
    }

    fn mark(&mut self, code: &Code, id: ThreadId, mark: Mark, now: Time) {
        let thread = self.threads.entry(id).or_default();
        let open = thread.open.last_mut();
        match mark {
            Mark::Begins { call, stack } if call.is_turn() => {
                let Worker { routine, frames, .. } = thread.worker.get_or_insert_default();
                let acquisitions = Vec::from_iter((!thread.held.is_empty()).then(|| Arc::clone(&thread.held)));
                let (did, frames) = (Deeds { acquisitions, ..Deeds::default() }, std::mem::take(frames));
                thread.open = vec![Open { id: call, stack, began: now, entry: *routine, frames, is_in_test: false, did }];
            }
            Mark::Begins { call, stack } => {
                thread.open.retain(|outer| outer.stack > stack);
                if let Some(Open { id, frames, .. }) = thread.open.last() {
                    self.calling_back.entry(id.site).or_default().extend(frames.frames().iter().map(|frame| frame.function));
                }
                let did = Deeds { is_under_lock: !thread.held.is_empty(), ..Deeds::default() };
                thread.open.push(Open { id: call, stack, began: now, entry: None, frames: CallStack::default(), is_in_test: false, did });
                self.accompany(id);
            }
            Mark::Argument { operand, memory, is_value } => {
                let memory = if is_value { memory } else { self.memory.rest_of_block(memory.address, now).unwrap_or(memory) };
                open.into_iter().for_each(|open| open.did.arguments.push(Argument { operand, memory, is_value }));
            }
            Mark::Returns { site, gives_object } => {
                let depth = thread.open.iter().rposition(|open| open.id.site == site).unwrap_or(thread.open.len());
                let Some(Open { id: call, stack, began, entry: Some(function), frames, did, .. }) = thread.open.drain(depth..).next()
                else {
                    return;
                };
                if let Some(worker) = &mut thread.worker {
                    (worker.routine, worker.frames) = (Some(function), frames);
                }
                self.entries.insert(site, function);
                let starts = |blocks: &[Range]| BTreeSet::from_iter(blocks.iter().map(|block| block.address));
                let has_only_temporaries =
                    !did.allocated.is_empty() && did.allocated.len() == did.freed.len() && starts(&did.allocated) == starts(&did.freed);
                let is_under_lock = !call.is_turn() && (did.is_under_lock || !thread.held.is_empty());
                let is_constructor = code.constructs(function);
                let did =
                    Deeds { gives_object: gives_object || is_constructor, is_constructor, has_only_temporaries, is_under_lock, ..did };
                let (within, classes) = (thread.open.iter().map(|outer| outer.id.site).collect(), classes(&did.accesses));
                let transient = did.allocated.iter().chain(&did.freed).copied().collect();
                let mut call = Call { id: call, thread: id, function, began, stack, within, did, classes, transient, is_moved: false };
                if call.id.is_turn() {
                    call.within = self.served_by(&call);
                }
                self.calls.extend(code.role(function).is_tested().then_some(call));
            }
            Mark::Allocates(block) => {
                self.memory.allocate(block, now, open.as_ref().map(|open| open.id.site));
                open.into_iter().for_each(|open| open.did.allocated.push(block));
            }
            Mark::Frees(block) => {
                self.memory.free(block, now);
                open.into_iter().for_each(|open| open.did.freed.push(block));
            }
            Mark::Manages(address) => open.into_iter().for_each(|open| open.did.managed.push(address)),
            Mark::Statics(range) => self.memory.add_static(range),
            Mark::Outcome(digest) => self.outcomes.push(digest),
            Mark::Forks => self.children += 1,
            Mark::Enough => self.is_cut = true,
        }
    }

    /// The sites of the test's unfinished calls, without the innermost if that only waits for a turn and has not given it its work.
    fn served_by(&mut self, turn: &Call) -> Vec<SiteKey> {
        let open = &self.thread(ThreadId(0)).open;
        let only_waits = |Open { entry, is_in_test, did, .. }: &Open| {
            entry.is_some() && !is_in_test && !did.wakes && !did.accesses.iter().any(|own| own.writes && turn.touches(own.range))
        };
        open[..open.len() - usize::from(open.last().is_some_and(only_waits))].iter().map(|open| open.id.site).collect()
    }

    /// A thread does something beside all others that are alive.
    fn accompany(&mut self, active: ThreadId) {
        let mut is_accompanied = false;
        for (_, other) in self.threads.iter_mut().filter(|(id, _)| **id != active) {
            other.open.last_mut().into_iter().for_each(|open| open.did.sees_threads = true);
            other.had_company |= other.is_alive;
            is_accompanied |= other.is_alive;
        }
        self.thread(active).had_company |= is_accompanied;
    }

    fn operation(&mut self, code: &Code, operation: &Operation, now: Time) {
        let child = || ThreadId(u32::try_from(operation.operand).unwrap_or(0));
        match operation.kind.kind() {
            EventKind::Create { .. } => self.thread(child()).is_alive = child() != ThreadId(0),
            EventKind::Join { .. } => self.thread(child()).is_alive = false,
            EventKind::Access { atomic: false, .. } => {}
            _ => self.accompany(operation.thread),
        }
        if let Some(open) = self.threads.get_mut(&operation.thread).and_then(|thread| thread.open.last_mut()) {
            let kind = operation.kind.kind();
            let creates = matches!(kind, EventKind::Create { .. });
            open.did.wakes |= creates
                || matches!(
                    kind,
                    EventKind::Signal | EventKind::Broadcast | EventKind::SemPost | EventKind::FutexWake | EventKind::External
                );
            self.creators.extend((creates && !open.is_in_test).then_some(open.id.site));
        }
        let is_of_lock = self.spinning.contains(&now);
        let locking = match operation.value {
            _ if !is_of_lock => operation.kind.locking(),
            0 => Some(Locking::Acquire { lock: LockKind::Mutex, shared: false, waits: Waits::Forever }),
            _ => Some(Locking::Release(LockKind::Mutex)),
        };
        let Thread { open, held, mutexes, own_mutexes, worker, .. } = self.thread(operation.thread);
        let Some(range) = operation.range else { return };
        let place = open.last_mut().zip(operation.site).and_then(|(open, site)| open.visit(code, site, now));
        let without = |mutex: u64| {
            let released = held.iter().rposition(|hold| hold.mutex == mutex);
            held.iter().zip(0..).filter(|(_, at)| Some(*at) != released).map(|(hold, _)| hold.clone()).collect()
        };
        match (operation.kind.kind(), locking, open.last_mut()) {
            (EventKind::Access { rw, atomic }, None, Some(open)) if !is_in_frames(open.stack, range.address) => {
                let Some((site, place)) = operation.site.filter(|site| !code.errno.contains(site)).zip(place) else { return };
                let (is_opaque, is_in_test, held) = (code.is_opaque(site), open.is_in_test, Arc::clone(held));
                // Portable code loads by an update that adds 0.
                let only_loads = atomic && rw == Rw::Update && range.length <= 8 && operation.value == operation.operand;
                let (reads, writes) =
                    (rw != Rw::Write || (is_opaque && !code.node(site).is_some_and(returns_static)), rw.writes() && !only_loads);
                // Prebuilt code that synchronizes itself, as `printf` does, is no state of the code under test.
                let is_atomic = atomic && !(is_opaque && code.continues_earlier_call(site));
                let is_store = !reads && range.length <= 8 && code.node(site).is_some_and(|node| matches!(node.kind, NodeKind::Access(_)));
                let stored = is_store.then_some(operation.operand);
                if !(is_atomic && is_opaque) {
                    open.did.accesses.push(Access { range, time: now, stored, reads, writes, is_atomic, is_in_test, site, place, held });
                }
            }
            (kind, Some(Locking::Acquire { lock: LockKind::Mutex, shared, waits }), open) => {
                if operation.value == 0 || kind == EventKind::WaitReacquire {
                    let mut place = place;
                    if let Some(Worker { locks, .. }) = worker {
                        locks.extend(place.take_if(|_| kind != EventKind::WaitReacquire).map(|place| (range.address, place)));
                        place = locks.get(&range.address).cloned();
                    }
                    *held = held.iter().cloned().chain([Hold { mutex: range.address, is_shared: shared, since: now, place }]).collect();
                    mutexes.insert(range.address);
                    own_mutexes.extend((open.is_none() && operation.thread != ThreadId(0)).then_some(range.address));
                }
                if let Some(open) = open.filter(|open| open.entry.is_some()) {
                    open.did.acquisitions.push(Arc::clone(held));
                    open.did.sees_threads |= waits != Waits::Forever || is_of_lock;
                }
            }
            (_, Some(Locking::Release(LockKind::Mutex)), _) => *held = without(range.address),
            (_, Some(Locking::Wait), _) => *held = without(operation.operand),
            _ => {}
        }
    }
}

fn is_indirect(code: &Code, site: SiteKey) -> bool {
    code.node(site)
        .is_some_and(|node| matches!(&node.kind, NodeKind::Call(call) if matches!(call.callee, Callee::Indirect(_) | Callee::OneOf(_))))
}

impl Open {
    /// The call is at this site. Returns the place of that in the code under test.
    fn visit(&mut self, code: &Code, site: SiteKey, now: Time) -> Option<Arc<Place>> {
        let function = code.function(site).filter(|&function| code.role(function) != Role::Standard);
        self.entry = self.entry.or(function);
        self.is_in_test = function.map_or(self.is_in_test, |function| code.role(function) == Role::Test);
        let Some(function) = function.filter(|_| !self.is_in_test) else { return Some(Arc::clone(&self.frames.caller()?.place)) };
        self.frames.visit(function, |earlier, caller| match earlier {
            Some(frame) if frame.place.site == site => frame,
            _ => {
                let activation = earlier.map_or(now, |frame| frame.place.activation);
                let place = Place { site, activation, caller: caller.map(|caller| Arc::clone(&caller.place)) };
                Frame { function, place: place.into(), is_calling: false }
            }
        });
        self.frames.frames().last().map(|top| Arc::clone(&top.place))
    }
}
