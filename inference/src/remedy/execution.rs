//! An indexed trace in terms of the user's code: the path of each activation, and the conflicts between threads on those paths.

use std::collections::{BTreeMap, HashMap};

use model::event::{EventKind, Range};
use model::ids::{FunctionId, NodeId, SiteKey, ThreadId};
use model::locking::{LockKind, Locking, Waits};
use model::operation::is_standard_library;
use model::pair::Rw;
use model::program::{NodeKind, Program};
use model::trace::{Kind, Record};
use predictor::execution::{self as index, Conflicts, EventId, Functions, Use};
use predictor::ordered::Arrange;

/// The sites that a constraint may name. What happens elsewhere belongs to the call that led there.
pub struct UserCode<'a> {
    program: &'a Program,
    pub(super) sites: BTreeMap<SiteKey, (FunctionId, NodeId)>,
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

impl Functions for UserCode<'_> {
    fn of_site(&self, site: SiteKey) -> Option<FunctionId> {
        self.sites.get(&site).map(|&(function, _)| function)
    }

    fn is_main(&self, function: FunctionId) -> bool {
        self.program.function(function).name == "main"
    }
}

/// One activation of a function. Recursive ones count as one.
pub(super) struct Frame {
    pub(super) function: FunctionId,
    pub(super) caller: Option<Position>,
    /// The nodes that it executed, in order.
    pub(super) path: Vec<(NodeId, SiteKey)>,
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
    /// The step that took that lock, or else its own.
    pub(super) began: u32,
    /// Its number among its thread's events.
    pub(super) number: usize,
    /// How often its thread has created, joined or waited for another before.
    pub(super) epoch: u32,
}

#[derive(Default)]
pub(super) struct Thread {
    events: usize,
    last: Option<EventId>,
    epoch: u32,
    /// The locks and semaphores that it holds at the end, by address, with where it took them.
    pub(super) held: Vec<(u64, Position)>,
    /// Where it took and released each of the others.
    pub(super) sections: Vec<(Position, Position)>,
    /// The one that it was waiting for when the execution ended.
    pub(super) wants: Option<(u64, Position)>,
    /// The condition wait that it was in then.
    pub(super) sleeps: Option<Event>,
    /// The thread that created it, where, and that thread's epoch afterwards.
    pub(super) creator: Option<(ThreadId, Position, u32)>,
    /// The function at the bottom of its stack.
    pub(super) root: Option<FunctionId>,
}

/// One execution, analyzed.
#[derive(Default)]
pub struct Execution {
    /// The activations of the index, which counts them from 1.
    pub(super) frames: Vec<Frame>,
    pub(super) threads: BTreeMap<ThreadId, Thread>,
    /// Each event, second, with the last conflicting read and write of each other thread.
    pub(super) conflicts: Vec<(Event, Event)>,
    /// The entry of the trace and the step at which each site first ran.
    pub(super) first: HashMap<SiteKey, (usize, u32)>,
}

impl Execution {
    /// Analyzes a full trace.
    #[must_use]
    pub fn of(code: &UserCode<'_>, records: &[Record]) -> Self {
        let (mut execution, index) = (Self::default(), index::Execution::of(records, code));
        let positions: Vec<_> = index.events().iter().map(|event| execution.locate(code, &index, event)).collect();
        let (mut conflicts, mut events, mut created) = (Conflicts::default(), HashMap::new(), 0);
        for (time, traced) in index.events().iter().enumerate() {
            if let (Some(site), Kind::Call | Kind::Done(_)) = (traced.operation.site, traced.kind) {
                execution.first.entry(site).or_insert((time, traced.step));
            }
            if time < index.length() && matches!(traced.does(), Some(EventKind::Create { .. })) {
                created += 1;
                let creator = execution.thread(traced.operation.thread);
                creator.epoch += 1;
                let creator = positions[time].map(|at| (traced.operation.thread, at, creator.epoch));
                execution.thread(ThreadId(created)).creator = creator;
            } else if let Some(event) = execution.thread(traced.operation.thread).perform(&index, time, &positions) {
                let earlier = conflicts.add(time, traced, if event.writes { Use::Write } else { Use::Read });
                let mut earlier: Vec<Event> = earlier.iter().map(|other| events[other]).collect();
                earlier.arrange_by_key(|other| other.thread);
                execution.conflicts.extend(earlier.into_iter().map(|other| (other, event)));
                events.insert(time, event);
            }
        }
        execution.add_sections(&index, &positions);
        execution
    }

    fn thread(&mut self, id: ThreadId) -> &mut Thread {
        self.threads.entry(id).or_default()
    }

    /// Extends the path of an event's activation to it.
    fn locate(&mut self, code: &UserCode<'_>, index: &index::Execution, event: &index::Event) -> Option<Position> {
        let (frame, site) = (event.activation.checked_sub(1)?, event.operation.site?);
        let &(function, node) = code.sites.get(&site)?;
        if frame == self.frames.len() {
            let caller = index.caller(event.activation).checked_sub(1).map(|caller| self.end_of(caller));
            self.frames.push(Frame { function, caller, path: Vec::new() });
            if caller.is_none() {
                self.thread(event.operation.thread).root = Some(function);
            }
        }
        let (path, is_call) = (&mut self.frames[frame].path, matches!(code.program.function(function).node(node).kind, NodeKind::Call(_)));
        // One call may make several events.
        if event.kind == Kind::Call || !is_call || path.last() != Some(&(node, site)) {
            path.push((node, site));
        }
        Some(self.end_of(frame))
    }

    fn end_of(&self, frame: usize) -> Position {
        Position { frame, index: self.frames[frame].path.len() - 1 }
    }

    /// A condition wait does not end a section here: no lock or wait can be put inside one.
    fn add_sections(&mut self, index: &index::Execution, positions: &[Option<Position>]) {
        for section in index.sections() {
            let Some(taken) = positions[section.since] else { continue };
            let thread = self.thread(index.events()[section.since].operation.thread);
            match section.release {
                None => thread.held.push((section.lock, taken)),
                Some(end) if index.events()[end].operation.kind.locking() == Some(Locking::Wait) => {}
                Some(end) => thread.sections.extend(positions[end].map(|released| (taken, released))),
            }
        }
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
    fn perform(&mut self, index: &index::Execution, time: EventId, positions: &[Option<Position>]) -> Option<Event> {
        use EventKind::{BarrierArrive, External, FutexWait, Join, WaitRelease};
        let traced = &index.events()[time];
        let (at, does, kind) = (positions[time]?, traced.does()?, traced.operation.kind);
        self.epoch += u32::from(matches!(does, Join { .. } | WaitRelease { .. } | BarrierArrive | FutexWait));
        let range = traced.footprint().filter(|_| !kind.is_injected())?;
        // An unlock lies within the section that it ends.
        let held = self.last.replace(time).into_iter().chain([time]).flat_map(|event| index.held(event));
        let taken = held.map(|section| section.since).min();
        let (unlocked, began) = (taken.and_then(|taken| positions[taken]).unwrap_or(at), index.events()[taken.unwrap_or(time)].step);
        if let (Kind::Pending(_), Some(Locking::Acquire { lock: LockKind::Mutex | LockKind::Semaphore, waits, .. })) =
            (traced.kind, kind.locking())
        {
            self.wants = (waits != Waits::Never).then_some((range.address, at));
        }
        self.events += 1;
        let (thread, writes) = (traced.operation.thread, does == External || kind.access().is_some_and(Rw::writes));
        let event = Event { thread, at, unlocked, range, writes, step: traced.step, began, number: self.events, epoch: self.epoch };
        if !matches!(traced.kind, Kind::Pending(_)) {
            self.sleeps = matches!(does, WaitRelease { .. }).then_some(event);
        }
        Some(event)
    }
}
