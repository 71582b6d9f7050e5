//! What traces of executions show: accesses with their call stacks and locks, and which of them conflict.
//!
//! Two accesses conflict if one writes and they race, hold a common mutex, or are both atomic; but not if thread creation or a join orders
//! them. So an object that is built and then published under a mutex has no conflict in its constructor.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::hash::Hash;

use model::event::{KindCode, Range};
use model::ids::ThreadId;
use model::operation::is_self_synchronized;
use model::program::Callee;
use model::trace::{Entry, Kind};

use super::code::{Code, Point};

/// Of a larger access, only so many bytes are compared.
const MOST_BYTES: u32 = 1 << 12;
/// So many accesses are remembered for each word of memory, and so many conflicts of the failing execution on each side of its critical step.
const MOST_REMEMBERED: usize = 16;
const MOST_CONFLICTS: usize = 2000;
const POINTER: u32 = 8;
/// Functions of the C++ library that count references.
const COUNTING: [&str; 3] = ["_Sp_counted", "__exchange_and_add", "__atomic_add"];

/// The user's calls that led somewhere, outermost first.
pub(crate) type Stack = Vec<Point>;

/// Accesses that agree in all this count as one.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) struct Access {
    pub(crate) stack: Stack,
    pub(crate) writes: bool,
    pub(crate) is_atomic: bool,
    /// Indices of [`Observed::acquisitions`].
    pub(crate) held: Vec<usize>,
    /// Where its thread was created.
    pub(crate) origin: Stack,
}

/// A place where a mutex is taken.
pub(crate) struct Acquisition {
    pub(crate) stack: Stack,
    pub(crate) releases: BTreeSet<Stack>,
    /// Equal for acquisitions that took the same mutex in some execution.
    pub(crate) mutex: usize,
    /// Whether a thread waited on a condition variable under it.
    pub(crate) waits: bool,
}

/// Two accesses, by their indices.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Conflict {
    pub(crate) accesses: [usize; 2],
    /// Whether both hold one mutex.
    pub(crate) is_locked: bool,
}

/// One occurrence of an access.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Moment {
    pub(crate) time: usize,
    pub(crate) step: u32,
    pub(crate) thread: ThreadId,
    pub(crate) access: usize,
}

/// Executions of one build, analyzed.
#[derive(Default)]
pub struct Observed {
    pub(crate) accesses: Vec<Access>,
    pub(crate) acquisitions: Vec<Acquisition>,
    pub(crate) conflicts: BTreeSet<Conflict>,
    /// The conflicts of the failing execution, those nearest to its critical step first.
    pub(crate) failing: Vec<(Conflict, [Moment; 2])>,
    pub(crate) joins: BTreeSet<Stack>,
    /// The accesses that read memory which their thread had not written.
    pub(crate) inherits: BTreeSet<usize>,
    /// The functions that ran.
    pub(crate) ran: BTreeSet<usize>,
    access_numbers: HashMap<Access, usize>,
    acquisition_numbers: HashMap<Stack, usize>,
}

/// For each thread, the time of its last event that happens before.
type Clock = BTreeMap<ThreadId, usize>;

#[derive(Clone, Default)]
struct Thread {
    stack: Stack,
    origin: Stack,
    /// Addresses, each with its acquisition.
    held: Vec<(u64, usize)>,
    /// By creation and join alone.
    forked: Clock,
    synchronized: Clock,
    has_ended: bool,
}

struct Remembered {
    moment: Moment,
    range: Range,
    mutexes: Vec<u64>,
}

/// The state of one execution.
#[derive(Default)]
struct Replay {
    threads: BTreeMap<ThreadId, Thread>,
    created: u32,
    released: HashMap<u64, Clock>,
    first_acquisition: HashMap<u64, usize>,
    memory: HashMap<u64, Vec<Remembered>>,
    conflicts: Vec<(Conflict, [Moment; 2])>,
}

impl Observed {
    /// Adds the failing execution; `critical` is the step after which it was certain to fail.
    pub fn add_failing(&mut self, code: &Code<'_>, trace: &[Entry], critical: u32) {
        self.failing = self.replay(code, trace);
        self.failing.sort_by_key(|(_, moments)| moments.iter().map(|moment| moment.step.abs_diff(critical)).min());
        self.failing.truncate(MOST_CONFLICTS);
    }

    /// Adds another execution.
    pub fn add(&mut self, code: &Code<'_>, trace: &[Entry]) {
        self.replay(code, trace);
    }

    fn replay(&mut self, code: &Code<'_>, trace: &[Entry]) -> Vec<(Conflict, [Moment; 2])> {
        let mut replay = Replay::default();
        for (time, entry) in (1..).zip(trace) {
            let mut thread = replay.threads.remove(&entry.thread).unwrap_or_default();
            let point = entry.site.and_then(|site| code.sites.get(&site).copied());
            locate(code, &mut thread.stack, point);
            self.ran.extend(point.map(|(f, _)| f));
            thread.forked.insert(entry.thread, time);
            thread.synchronized.insert(entry.thread, time);
            match (entry.kind, entry.range) {
                (Kind::Done(kind) | Kind::Pending(kind), Some(range)) if let Some(rw) = kind.access() => {
                    let name = point.map_or("", |(f, _)| &code.program.functions[f].name);
                    let is_atomic = kind.word().starts_with("atomic");
                    if !thread.stack.is_empty() && !is_self_synchronized(name) && !COUNTING.iter().any(|part| name.contains(part)) {
                        let held = thread.held.iter().map(|&(_, acquisition)| acquisition).collect();
                        let access =
                            Access { stack: thread.stack.clone(), writes: rw.writes(), is_atomic, held, origin: thread.origin.clone() };
                        let access = number(&mut self.access_numbers, &access, &mut self.accesses, Access::clone);
                        self.access(&mut replay, &mut thread, Moment { time, step: entry.steps, thread: entry.thread, access }, range);
                    }
                    if is_atomic {
                        let clock = replay.released.entry(range.address).or_default();
                        merge(&mut thread.synchronized, clock);
                        if rw.writes() {
                            merge(clock, &thread.synchronized);
                        }
                    }
                }
                (Kind::Done(kind), range) => self.synchronize(&mut replay, &mut thread, kind, range.map_or(0, |range| range.address)),
                _ => {}
            }
            replay.threads.insert(entry.thread, thread);
        }
        self.conflicts.extend(replay.conflicts.iter().map(|(conflict, _)| *conflict));
        replay.conflicts
    }

    fn access(&mut self, replay: &mut Replay, thread: &mut Thread, moment: Moment, range: Range) {
        let (own, mutexes) = (&self.accesses[moment.access], thread.held.iter().map(|&(mutex, _)| mutex).collect::<Vec<_>>());
        let mut found = BTreeSet::new();
        for word in range.address / 8..range.address.saturating_add(range.length.min(MOST_BYTES).into()).div_ceil(8) {
            let remembered = replay.memory.entry(word).or_default();
            for other in remembered.iter().filter(|other| other.moment.thread != moment.thread && other.range.overlaps(range)) {
                let (access, is_locked) = (&self.accesses[other.moment.access], other.mutexes.iter().any(|mutex| mutexes.contains(mutex)));
                let is_before = |clock: &Clock| clock.get(&other.moment.thread).is_some_and(|&time| time >= other.moment.time);
                let is_unordered = is_locked || (access.is_atomic && own.is_atomic) || !is_before(&thread.synchronized);
                if (access.writes || own.writes) && is_unordered && !is_before(&thread.forked) {
                    found.insert((Conflict { accesses: [other.moment.access, moment.access], is_locked }, [other.moment, moment]));
                }
            }
            let is_own_write = |other: &Remembered| other.moment.thread == moment.thread && self.accesses[other.moment.access].writes;
            if !own.writes && word == range.address / 8 && !remembered.iter().any(is_own_write) {
                self.inherits.insert(moment.access);
            }
            remembered.retain(|other| (other.moment.thread, other.moment.access, other.range) != (moment.thread, moment.access, range));
            remembered.drain(..remembered.len().saturating_sub(MOST_REMEMBERED));
            remembered.push(Remembered { moment, range, mutexes: mutexes.clone() });
        }
        // What was written before a pointer was published does not race with those who follow the pointer.
        let published = found.iter().map(|(_, [write, _])| write).max().filter(|_| !own.writes && range.length == POINTER);
        published.into_iter().for_each(|write| merge(&mut thread.synchronized, &[(write.thread, write.time)].into()));
        replay.conflicts.extend(found);
    }

    fn synchronize(&mut self, replay: &mut Replay, thread: &mut Thread, kind: KindCode, address: u64) {
        let is_free = || replay.threads.values().all(|other| other.held.iter().all(|&(mutex, _)| mutex != address));
        match kind.word() {
            "create" => {
                replay.created += 1;
                let child = Thread { stack: Vec::new(), origin: thread.stack.clone(), held: Vec::new(), ..thread.clone() };
                replay.threads.insert(ThreadId(replay.created), child);
            }
            "exit" => thread.has_ended = true,
            // A trace does not say which thread is joined.
            "join" => {
                self.joins.insert(thread.stack.clone());
                for other in replay.threads.values().filter(|other| other.has_ended) {
                    merge(&mut thread.forked, &other.forked);
                    merge(&mut thread.synchronized, &other.synchronized);
                }
            }
            word @ ("lock" | "read-lock" | "timed-lock" | "try-lock") if word != "try-lock" || is_free() => {
                let next = self.acquisitions.len();
                let new = |stack: &Stack| Acquisition { stack: stack.clone(), releases: BTreeSet::new(), mutex: next, waits: false };
                let own = number(&mut self.acquisition_numbers, &thread.stack, &mut self.acquisitions, new);
                let [old, new] = [own, *replay.first_acquisition.entry(address).or_insert(own)].map(|n| self.acquisitions[n].mutex);
                if old != new {
                    self.acquisitions.iter_mut().filter(|other| other.mutex == old).for_each(|other| other.mutex = new);
                }
                thread.held.push((address, own));
                merge(&mut thread.synchronized, replay.released.entry(address).or_default());
            }
            "unlock" if let Some(n) = thread.held.iter().rposition(|&(mutex, _)| mutex == address) => {
                self.acquisitions[thread.held.remove(n).1].releases.insert(thread.stack.clone());
                merge(replay.released.entry(address).or_default(), &thread.synchronized);
            }
            "wait" if let Some(&(mutex, acquisition)) = thread.held.last() => {
                self.acquisitions[acquisition].waits = true;
                merge(replay.released.entry(mutex).or_default(), &thread.synchronized);
            }
            "sem-post" | "once-leave" | "futex-wake" | "barrier-arrive" => {
                merge(replay.released.entry(address).or_default(), &thread.synchronized);
            }
            "wait-return" | "sem-wait" | "once-enter" | "futex-return" | "barrier-leave" => {
                merge(&mut thread.synchronized, replay.released.entry(address).or_default());
            }
            _ => {}
        }
    }
}

/// The index of an entry of a table, which is added if it is new.
fn number<K: Clone + Eq + Hash, V>(numbers: &mut HashMap<K, usize>, key: &K, table: &mut Vec<V>, new: impl Fn(&K) -> V) -> usize {
    numbers.get(key).copied().unwrap_or_else(|| {
        numbers.insert(key.clone(), table.len());
        table.push(new(key));
        table.len() - 1
    })
}

fn merge(clock: &mut Clock, other: &Clock) {
    for (&thread, &time) in other {
        clock.entry(thread).and_modify(|own| *own = time.max(*own)).or_insert(time);
    }
}

/// Moves a stack to a node. Returns are not traced: a function on the stack has been returned to, and one that cannot be calling has ended.
fn locate(code: &Code<'_>, stack: &mut Stack, point: Option<Point>) {
    let Some(point) = point else { return };
    if let Some(depth) = stack.iter().position(|&(f, _)| f == point.0) {
        stack.truncate(depth);
    } else {
        let may_lead_here = |top: Point| match (code.call(top), code.callee(top)) {
            (_, Some(callee)) => callee == point.0 || !code.is_users[callee] || !has_sites(code, callee),
            (Some(call), None) => !matches!(call.callee, Callee::Assembly) && call.accesses.is_empty() && !super::code::locks(call),
            (None, None) => false,
        };
        while stack.last().is_some_and(|&top| !may_lead_here(top)) {
            stack.pop();
        }
    }
    stack.extend(code.is_users[point.0].then_some(point));
}

fn has_sites(code: &Code<'_>, f: usize) -> bool {
    code.program.functions[f].nodes.iter().any(|node| node.site.is_some())
}
