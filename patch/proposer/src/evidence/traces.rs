//! Reads traces into [`Observed`]. Events and critical sections come from the predictor's index; happens-before is computed here.
//!
//! Call stacks are also rebuilt here, from the callee that each call names. The index detects a return only at the caller's next event, and
//! a caller without bitcode has none.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::hash::Hash;

use model::event::{EventKind, Range};
use model::ids::ThreadId;
use model::locking::Locking;
use model::operation::is_self_synchronized;
use model::trace::{Kind, Operation, Record};
use predictor::execution::{Clock, Event, EventId, Execution, Section};

use super::code::{Code, Point};
use super::effects::Effects;
use super::observed::{Access, Acquisition, Conflict, End, Moment, Observed, Stack};

/// Of a larger access, only so many bytes are compared.
const MOST_BYTES: u32 = 1 << 12;
/// So many accesses are remembered for each word of memory, and so many conflicts of the failing execution around its critical step.
const MOST_REMEMBERED: usize = 16;
const MOST_CONFLICTS: usize = 2000;
const POINTER: u32 = 8;
/// Functions of the C++ library that count references.
const COUNTING: [&str; 3] = ["_Sp_counted", "__exchange_and_add", "__atomic_add"];

#[derive(Clone, Default)]
struct Thread {
    stack: Stack,
    origin: Stack,
    /// By creation and join alone.
    forked: Clock,
    synchronized: Clock,
}

struct Remembered {
    moment: Moment,
    range: Range,
    /// Addresses, each with whether it is held as a reader.
    mutexes: Vec<(u64, bool)>,
}

/// The state of one execution.
struct Replay<'r, 'a> {
    code: &'r Code<'a>,
    /// Whether each function is one.
    constructors: HashMap<usize, bool>,
    observed: &'r mut Observed,
    index: &'r Execution,
    threads: BTreeMap<ThreadId, Thread>,
    /// The entry of [`Observed::acquisitions`] for each event that took a mutex.
    acquired: HashMap<EventId, usize>,
    first_acquisition: HashMap<u64, usize>,
    /// For each mutex, when and where each thread last released it.
    unlocks: HashMap<u64, BTreeMap<ThreadId, (EventId, Stack)>>,
    /// By the address of an object. What the readers of a lock released is at the next address, since it orders only writers.
    released: HashMap<u64, Clock>,
    memory: HashMap<u64, Vec<Remembered>>,
    /// For each condition variable, its notifications and its waits.
    conditions: BTreeMap<u64, [BTreeSet<Stack>; 2]>,
    read: Read,
}

/// What only the failing execution is asked for.
#[derive(Default)]
struct Read {
    conflicts: Vec<(Conflict, [Moment; 2])>,
    ends: BTreeMap<ThreadId, End>,
    woken: Vec<Stack>,
    gaps: BTreeSet<[Stack; 2]>,
}

impl Observed {
    /// Adds the failing execution; `critical` is the step after which it was certain to fail.
    pub fn add_failing(&mut self, code: &Code<'_>, trace: &[Record], critical: u32) {
        let Read { conflicts, ends, woken, gaps } = self.read(code, trace);
        self.gaps = gaps;
        (self.failing, self.ends, self.woken) = (conflicts, ends.into_values().collect(), woken.into_iter().rev().collect());
        self.failing.sort_by_key(|(_, moments)| moments.iter().map(|moment| moment.step.abs_diff(critical)).min());
        self.failing.truncate(MOST_CONFLICTS);
    }

    /// Adds another execution.
    pub fn add(&mut self, code: &Code<'_>, trace: &[Record]) {
        self.read(code, trace);
    }

    fn read(&mut self, code: &Code<'_>, trace: &[Record]) -> Read {
        let index = Execution::of(trace, &|_| None);
        let mut replay = Replay {
            code,
            constructors: HashMap::new(),
            observed: self,
            index: &index,
            threads: BTreeMap::new(),
            acquired: HashMap::new(),
            first_acquisition: HashMap::new(),
            unlocks: HashMap::new(),
            released: HashMap::new(),
            memory: HashMap::new(),
            conditions: BTreeMap::new(),
            read: Read::default(),
        };
        let closed: HashMap<EventId, &Section> = index.sections().iter().filter_map(|section| Some((section.release?, section))).collect();
        for (time, event) in index.events().iter().enumerate() {
            let point = event.operation.site.and_then(|site| code.sites.get(&site).copied());
            let name = point.map_or("", |(f, _)| &code.program.functions[f].name);
            locate(code, &mut replay.threads.entry(event.operation.thread).or_default().stack, point);
            replay.observed.reached.extend(point);
            replay.observed.ran.extend(point.map(|(f, _)| f));
            let is_own_business = is_self_synchronized(name) || COUNTING.iter().any(|part| name.contains(part));
            replay.step(time, event, closed.get(&time).copied(), Some(event).filter(|_| !is_own_business).and_then(touched));
        }
        let Replay { conditions, read, .. } = replay;
        for [notifications, waits] in conditions.into_values() {
            self.notifications.extend(notifications.iter().flat_map(|one| waits.iter().map(move |wait| [one.clone(), wait.clone()])));
        }
        self.conflicts.extend(read.conflicts.iter().map(|(conflict, _)| *conflict));
        read
    }
}

impl Replay<'_, '_> {
    /// `closed` is the section that the event ends, and `range` the memory in which it may conflict.
    fn step(&mut self, time: EventId, event: &Event, closed: Option<&Section>, range: Option<Range>) {
        let (id, Some(does)) = (event.operation.thread, event.does()) else { return };
        let mut thread = self.threads.remove(&id).unwrap_or_default();
        let stack = thread.stack.clone();
        thread.forked.include(id, time);
        thread.synchronized.include(id, time);
        let sections = self.index.held(time).filter_map(|section| Some((section.lock, *self.acquired.get(&section.since)?)));
        let mut held: Vec<(u64, usize)> = sections.collect();
        held.reverse();
        let (kind, numbers) = (event.operation.kind, held.iter().map(|&(_, n)| n).collect::<Vec<_>>());
        let (writes, is_atomic) = (kind.access().is_some_and(|rw| rw.writes()), kind.word().starts_with("atomic"));
        if let Some(range) = range.filter(|_| !stack.is_empty()) {
            let sync = kind.access().is_none().then_some(does);
            // Two atomic accesses conflict whatever orders them, but an initialization is ordered by the object's publication.
            let (code, f) = (self.code, stack[stack.len() - 1].0);
            let is_atomic = is_atomic && !(writes && *self.constructors.entry(f).or_insert_with(|| code.is_constructor(f)));
            let access = Access { stack: stack.clone(), writes, is_atomic, sync, held: numbers.clone(), origin: thread.origin.clone() };
            let access = number(&mut self.observed.access_numbers, &access, &mut self.observed.accesses, Access::clone);
            let mutexes = held.iter().map(|&(lock, n)| (lock, self.observed.acquisitions[n].is_shared)).collect();
            self.access(&mut thread, Remembered { moment: Moment { time, step: event.step, thread: id, access }, range, mutexes });
        }
        let address = event.operation.range.map_or(0, |range| range.address);
        if is_atomic {
            let clock = self.released.entry(address).or_default();
            thread.synchronized.join(clock);
            if writes {
                clock.join(&thread.synchronized);
            }
        } else if matches!(event.kind, Kind::Done(_)) {
            self.section(time, &stack, closed, &thread);
            self.synchronize(event, does, &stack, &mut thread);
        }
        self.read.ends.insert(id, End { thread: id, stack, does, held: numbers });
        self.threads.insert(id, thread);
    }

    fn access(&mut self, thread: &mut Thread, new: Remembered) {
        let (Remembered { moment, range, mutexes }, Observed { accesses, .. }) = (new, &mut *self.observed);
        let (own, mut found) = (&accesses[moment.access], BTreeSet::new());
        let excludes = |&(lock, is_shared): &(u64, bool)| mutexes.iter().any(|own| own.0 == lock && !(own.1 && is_shared));
        for word in range.address / 8..range.address.saturating_add(range.length.min(MOST_BYTES).into()).div_ceil(8) {
            let remembered = self.memory.entry(word).or_default();
            for other in remembered.iter().filter(|other| other.moment.thread != moment.thread && other.range.overlaps(range)) {
                let access = &accesses[other.moment.access];
                let (is_locked, is_sync) = (other.mutexes.iter().any(excludes), own.sync.is_some() || access.sync.is_some());
                let is_before = |clock: &Clock| clock.last(other.moment.thread) >= Some(other.moment.time);
                let is_unordered = (is_locked && !is_sync) || (access.is_atomic && own.is_atomic) || !is_before(&thread.synchronized);
                if (access.writes || own.writes) && is_unordered && !is_before(&thread.forked) {
                    found.insert((Conflict { accesses: [other.moment.access, moment.access], is_locked, is_sync }, [other.moment, moment]));
                }
            }
            remembered.retain(|other| (other.moment.thread, other.moment.access, other.range) != (moment.thread, moment.access, range));
            remembered.drain(..remembered.len().saturating_sub(MOST_REMEMBERED));
            remembered.push(Remembered { moment, range, mutexes: mutexes.clone() });
        }
        // What was written before a pointer was published does not race with those who follow the pointer.
        let published = found.iter().map(|(_, [write, _])| write).max().filter(|_| !own.writes && range.length == POINTER);
        published.into_iter().for_each(|write| thread.synchronized.include(write.thread, write.time));
        self.read.conflicts.extend(found);
    }

    /// Notes a critical section of a mutex that an event begins or ends.
    fn section(&mut self, time: EventId, stack: &Stack, closed: Option<&Section>, thread: &Thread) {
        let Operation { kind, thread: id, .. } = self.index.events()[time].operation;
        let Observed { acquisitions, acquisition_numbers, .. } = &mut *self.observed;
        if let Some(section) = self.index.held(time).next().filter(|section| section.since == time && kind.takes_mutex().is_some()) {
            let (mutex, is_shared) = (acquisitions.len(), matches!(kind.locking(), Some(Locking::Acquire { shared: true, .. })));
            let new = |stack: &Stack| Acquisition { stack: stack.clone(), releases: BTreeSet::new(), mutex, is_shared, waits: false };
            let own = number(acquisition_numbers, stack, acquisitions, new);
            let [old, new] = [own, *self.first_acquisition.entry(section.lock).or_insert(own)].map(|n| acquisitions[n].mutex);
            acquisitions.iter_mut().filter(|other| old != new && other.mutex == old).for_each(|other| other.mutex = new);
            self.acquired.insert(time, own);
            self.code.note_traced(stack, Effects::ACQUIRES);
            let unlocks = self.unlocks.entry(section.lock).or_default();
            let gap = unlocks.get(&id).filter(|(own, _)| unlocks.values().any(|(other, _)| other > own));
            self.read.gaps.extend(gap.map(|(_, unlock)| [unlock.clone(), stack.clone()]));
        }
        if let Some((section, &n)) = closed.and_then(|section| Some((section, self.acquired.get(&section.since)?))) {
            self.unlocks.entry(section.lock).or_default().insert(id, (time, stack.clone()));
            self.code.note_traced(stack, Effects::RELEASES);
            match kind.locking() {
                Some(Locking::Wait) => acquisitions[n].waits = true,
                _ => _ = acquisitions[n].releases.insert(stack.clone()),
            }
            self.released.entry(section.lock + u64::from(acquisitions[n].is_shared)).or_default().join(&thread.synchronized);
        }
    }

    fn synchronize(&mut self, event: &Event, does: EventKind, stack: &Stack, thread: &mut Thread) {
        use EventKind::*;
        let address = event.operation.range.map_or(0, |range| range.address);
        let child = ThreadId(u32::try_from(event.operation.operand).unwrap_or(u32::MAX));
        let mut acquire = |address| thread.synchronized.join(self.released.entry(address).or_default());
        match does {
            Lock | TimedLock | TryLock if event.operation.value == 0 => [address, address + 1].into_iter().for_each(acquire),
            ReadLock | TryReadLock if event.operation.value == 0 => acquire(address),
            SemWait | OnceEnter | FutexReturn | BarrierLeave => acquire(address),
            WaitReacquire => {
                acquire(address);
                self.read.woken.push(stack.clone());
            }
            SemPost | OnceLeave | FutexWake | BarrierArrive => self.released.entry(address).or_default().join(&thread.synchronized),
            Signal | Broadcast => _ = self.conditions.entry(address).or_default()[0].insert(stack.clone()),
            WaitRelease { .. } => _ = self.conditions.entry(address).or_default()[1].insert(stack.clone()),
            Create { .. } => _ = self.threads.insert(child, Thread { stack: Vec::new(), origin: stack.clone(), ..thread.clone() }),
            Join { .. } if let Some(other) = self.threads.get(&child) => {
                self.observed.joins.insert(stack.clone());
                thread.forked.join(&other.forked);
                thread.synchronized.join(&other.synchronized);
            }
            _ => {}
        }
    }
}

/// The memory of an access, or the object of a synchronization that may outlast it.
fn touched(event: &Event) -> Option<Range> {
    use EventKind::{Broadcast, Lock, ReadLock, SemPost, SemWait, Signal, WaitRelease};
    let is_use = matches!(event.does()?, Lock | ReadLock | Signal | Broadcast | WaitRelease { .. } | SemWait | SemPost);
    event.operation.range.filter(|_| is_use || event.operation.kind.access().is_some())
}

/// The index of an entry of a table, which is added if it is new.
fn number<K: Clone + Eq + Hash, V>(numbers: &mut HashMap<K, usize>, key: &K, table: &mut Vec<V>, new: impl Fn(&K) -> V) -> usize {
    numbers.get(key).copied().unwrap_or_else(|| {
        numbers.insert(key.clone(), table.len());
        table.push(new(key));
        table.len() - 1
    })
}

/// Moves a stack to a node. Returns are not traced: a function on the stack has been returned to, and one that cannot be calling has ended.
fn locate(code: &Code<'_>, stack: &mut Stack, point: Option<Point>) {
    let Some(point) = point else { return };
    if let Some(depth) = stack.iter().position(|&(f, _)| f == point.0) {
        stack.truncate(depth);
    } else {
        while stack.last().is_some_and(|&top| !code.may_lead_to(top, point.0)) {
            stack.pop();
        }
    }
    stack.extend(code.is_users[point.0].then_some(point));
}
