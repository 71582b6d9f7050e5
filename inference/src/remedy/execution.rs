//! A trace in terms of the user's code: a call stack for each event, and the conflicts between threads.

use std::collections::{BTreeMap, HashMap};

use model::event::{KindCode, Range};
use model::ids::{FunctionId, NodeId, SiteKey, ThreadId};
use model::operation::is_standard_library;
use model::pair::Rw;
use model::program::{NodeKind, Program};
use model::trace::{Entry, Kind};

/// Of a larger access, only so many bytes are compared.
const MOST_BYTES: u32 = 1 << 14;
/// What all system calls are taken to write.
const OUTSIDE: Range = Range { address: 0, length: 1 };

/// The sites that a constraint may name. What happens elsewhere belongs to the call that led there.
pub struct UserCode<'a> {
    program: &'a Program,
    sites: BTreeMap<SiteKey, (FunctionId, NodeId)>,
}

impl<'a> UserCode<'a> {
    /// All of a program but the C++ library.
    #[must_use]
    pub fn of(program: &'a Program) -> Self {
        let mut sites = program.sites();
        sites.retain(|_, (function, _)| !is_standard_library(&program.function(*function).name));
        Self { program, sites }
    }

    /// The place of the last of some sites of one function.
    #[must_use]
    pub fn last_place(&self, sites: &[SiteKey]) -> String {
        sites.iter().max_by_key(|site| self.sites.get(site)).map(|&site| self.place(site)).unwrap_or_default()
    }

    /// `file:line (function)`.
    #[must_use]
    pub fn place(&self, site: SiteKey) -> String {
        self.sites.get(&site).map_or_else(|| site.to_string(), |&(function, node)| self.program.function(function).place_of(node))
    }
}

/// One activation of a function. Recursive ones count as one.
pub(super) struct Frame {
    pub(super) function: FunctionId,
    pub(super) caller: Option<Position>,
    /// The nodes that it executed, in order.
    pub(super) path: Vec<(NodeId, SiteKey)>,
    is_calling: bool,
}

/// An entry of a frame's path.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Position {
    pub(super) frame: usize,
    pub(super) index: usize,
}

/// An access or a synchronization.
#[derive(Clone, Copy)]
pub(super) struct Event {
    pub(super) thread: ThreadId,
    pub(super) at: Position,
    /// Where the thread took the outermost lock that it holds, or else `at`.
    pub(super) unlocked: Position,
    pub(super) range: Range,
    pub(super) writes: bool,
    /// The step of the schedule that it is part of.
    pub(super) step: u32,
    /// Its number among its thread's events.
    pub(super) number: usize,
    /// How often its thread has created, joined or waited for another before.
    pub(super) epoch: u32,
}

#[derive(Default)]
pub(super) struct Thread {
    top: Option<usize>,
    events: usize,
    epoch: u32,
    /// The locks and semaphores that it holds, by address, with where it took them.
    pub(super) held: Vec<(u64, Position)>,
    /// Where it took and released each of the others.
    pub(super) sections: Vec<(Position, Position)>,
    /// The one that it was waiting for when the execution ended.
    pub(super) wants: Option<(u64, Position)>,
    pub(super) created: Option<Position>,
    /// The function at the bottom of its stack.
    pub(super) root: Option<FunctionId>,
}

/// One execution, analyzed.
#[derive(Default)]
pub struct Execution {
    pub(super) frames: Vec<Frame>,
    pub(super) threads: BTreeMap<ThreadId, Thread>,
    /// Each event, second, with the last conflicting read and write of each other thread.
    pub(super) conflicts: Vec<(Event, Event)>,
    /// The entry of the trace and the step at which each site first ran.
    pub(super) first: HashMap<SiteKey, (usize, u32)>,
}

impl Execution {
    /// Analyzes a trace.
    #[must_use]
    pub fn of(code: &UserCode<'_>, trace: &[Entry]) -> Self {
        let (mut execution, mut last, mut created) = (Self::default(), HashMap::new(), 0);
        for (time, entry) in trace.iter().enumerate() {
            let at = execution.locate(code, entry);
            if let (Some(site), Kind::Call | Kind::Done(_)) = (entry.site, entry.kind) {
                execution.first.entry(site).or_insert((time, entry.steps));
            }
            match (entry.kind, at) {
                (Kind::Done(kind), _) if kind.word() == "create" => {
                    created += 1;
                    execution.thread(ThreadId(created)).created = at;
                    execution.thread(entry.thread).epoch += 1;
                }
                (Kind::Done(kind) | Kind::Pending(kind), Some(at)) => {
                    if let Some(event) = execution.thread(entry.thread).perform(entry, kind, at) {
                        execution.add_conflicts(event, &mut last);
                    }
                }
                _ => {}
            }
        }
        execution
    }

    fn thread(&mut self, id: ThreadId) -> &mut Thread {
        self.threads.entry(id).or_default()
    }

    /// Moves a thread's stack to an entry. Returns are not traced: a function that is on the stack has been returned to.
    fn locate(&mut self, code: &UserCode<'_>, entry: &Entry) -> Option<Position> {
        let top = self.thread(entry.thread).top;
        let stack = || std::iter::successors(top, |&frame| Some(self.frames[frame].caller?.frame));
        let caller = stack().find(|&frame| self.frames[frame].is_calling).map(|frame| self.end_of(frame));
        let Some((&site, &(id, node))) = code.sites.get_key_value(&entry.site?) else { return caller };
        let function = code.program.function(id);
        let frame = stack().find(|&frame| self.frames[frame].function == id).unwrap_or(self.frames.len());
        if frame == self.frames.len() {
            let caller = caller.filter(|_| function.name != "main");
            self.frames.push(Frame { function: id, caller, path: Vec::new(), is_calling: false });
            if caller.is_none() {
                self.thread(entry.thread).root = Some(id);
            }
        }
        let Frame { path, is_calling, .. } = &mut self.frames[frame];
        *is_calling = matches!(function.node(node).kind, NodeKind::Call(_));
        // One call may make several events.
        if entry.kind == Kind::Call || !*is_calling || path.last() != Some(&(node, site)) {
            path.push((node, site));
        }
        self.thread(entry.thread).top = Some(frame);
        Some(self.end_of(frame))
    }

    fn end_of(&self, frame: usize) -> Position {
        Position { frame, index: self.frames[frame].path.len() - 1 }
    }

    /// `last` has, for each word of memory, the last read and write of each thread.
    fn add_conflicts(&mut self, event: Event, last: &mut HashMap<u64, Vec<Event>>) {
        let Range { address, length } = event.range;
        let mut found = BTreeMap::new();
        for word in address / 8..address.saturating_add(length.min(MOST_BYTES).into()).div_ceil(8) {
            let earlier = last.entry(word).or_default();
            let conflicts =
                |other: &&Event| other.thread != event.thread && (other.writes || event.writes) && other.range.overlaps(event.range);
            found.extend(earlier.iter().filter(conflicts).map(|other| ((other.thread, other.number), *other)));
            earlier.retain(|other| other.thread != event.thread || other.writes != event.writes || !other.range.overlaps(event.range));
            earlier.push(event);
        }
        self.conflicts.extend(found.into_values().map(|other| (other, event)));
    }

    /// A position and the calls that led to it, innermost first.
    pub(super) fn stack(&self, at: Position) -> impl Iterator<Item = Position> {
        std::iter::successors(Some(at), |at| self.frames[at.frame].caller)
    }

    /// The sites of [`Self::stack`].
    pub(super) fn sites(&self, at: Position) -> impl Iterator<Item = SiteKey> {
        self.stack(at).map(|at| self.site(at))
    }

    pub(super) fn site(&self, at: Position) -> SiteKey {
        self.frames[at.frame].path[at.index].1
    }
}

impl Thread {
    /// Synchronization counts as a read of its object: it conflicts with the object's initialization and destruction only.
    fn perform(&mut self, entry: &Entry, kind: KindCode, at: Position) -> Option<Event> {
        self.epoch += u32::from(matches!(kind.word(), "join" | "wait" | "barrier-arrive" | "futex-wait"));
        let range = match kind.word() {
            "external" => OUTSIDE,
            _ if kind.is_injected() => return None,
            _ => entry.range?,
        };
        let unlocked = self.held.first().map_or(at, |&(_, taken)| taken);
        if entry.kind == Kind::Pending(kind) {
            self.wants = takes(kind).then_some((range.address, at));
        } else if takes(kind) {
            self.held.push((range.address, at));
        } else if matches!(kind.word(), "unlock" | "sem-post")
            && let Some(n) = self.held.iter().rposition(|&(lock, _)| lock == range.address)
        {
            self.sections.push((self.held.remove(n).1, at));
        }
        self.events += 1;
        let writes = range == OUTSIDE || kind.access().is_some_and(Rw::writes);
        Some(Event { thread: entry.thread, at, unlocked, range, writes, step: entry.steps, number: self.events, epoch: self.epoch })
    }
}

fn takes(kind: KindCode) -> bool {
    matches!(kind.word(), "lock" | "read-lock" | "timed-lock" | "sem-wait")
}
