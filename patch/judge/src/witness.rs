//! What traces of one build show: which accesses race, which conflict in the failure, and which functions ran.
//!
//! Each synchronization or atomic access is assumed to happen after all earlier ones on the same object. That over-approximates
//! happens-before, so a race found here is a race under any definition.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use model::event::EventKind;
use model::ids::{FunctionId, NodeId, SiteKey, ThreadId};
use model::program::Program;
use model::trace::{Kind, Record};
use predictor::execution::{Clock, Conflicts, Event, Execution, Use};

/// How a traced execution ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// With the failure that the patch is for.
    Failed,
    /// Otherwise.
    Other,
}

/// A place in the project's code: a function's symbol, a line and a column.
pub(crate) type Spot = (String, [u32; 2]);

/// One of two conflicting accesses.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Side {
    /// Outermost first; never empty.
    pub(crate) stack: Vec<Spot>,
    /// Whether it frees the memory.
    pub(crate) frees: bool,
}

/// The traces of one build.
#[derive(Clone, Debug, Default)]
pub struct Witness {
    /// The accesses that race.
    pub(crate) racing: BTreeSet<Side>,
    /// Accesses of a failing execution to the same memory, one a write, that no creation or join of a thread orders.
    pub(crate) conflicts: BTreeSet<[Side; 2]>,
    /// The functions that ran.
    pub(crate) ran: BTreeSet<String>,
}

#[derive(Clone, Default)]
struct Thread {
    /// By creation and join alone.
    forked: Clock,
    synchronized: Clock,
}

impl Witness {
    /// The accesses that the failure is about. If it came before the second of them, there is no conflict, and the races stand in.
    pub(crate) fn failing(&self) -> impl Iterator<Item = &Side> {
        self.conflicts.iter().flatten().chain(self.racing.iter().filter(|_| self.conflicts.is_empty()))
    }

    /// Adds a full trace of a program. `is_project` tells the project's files from the system's.
    pub fn add(&mut self, program: &Program, is_project: &dyn Fn(&str) -> bool, trace: &[Record], outcome: Outcome) {
        let sites: BTreeMap<SiteKey, (FunctionId, NodeId)> = program.sites();
        let position = |&(function, node): &(FunctionId, NodeId)| program.function(function).node(node).source.0.last();
        let own = |site: SiteKey| sites.get(&site).filter(|at| position(at).is_some_and(|position| is_project(&position.file))).copied();
        let execution = Execution::of(trace, &|site| own(site).map(|(function, _)| function));
        let spot =
            |at: &(FunctionId, NodeId)| (program.function(at.0).call_name(), position(at).map_or([0; 2], |own| [own.line, own.column]));
        let (mut last, mut calls) = (HashMap::new(), HashMap::new());
        let (mut threads, mut released) = (BTreeMap::<ThreadId, Thread>::new(), HashMap::<u64, Clock>::new());
        let (mut conflicts, mut pairs, mut ran) = (Conflicts::default(), BTreeSet::new(), BTreeSet::new());
        for (time, event) in execution.events().iter().enumerate() {
            let (id, at) = (event.operation.thread, event.operation.site.and_then(own));
            calls.entry(event.activation).or_insert_with(|| last.get(&execution.caller(event.activation)).copied());
            last.extend(at.map(|at| (event.activation, at)));
            ran.extend(at.map(|(function, _)| function));
            let Some(does) = event.does() else { continue };
            let mut thread = threads.remove(&id).unwrap_or_default();
            thread.forked.include(id, time);
            thread.synchronized.include(id, time);
            for earlier in used(event).map(|used| conflicts.add(time, event, used)).unwrap_or_default() {
                let other = &execution.events()[earlier];
                let is_after = |clock: &Clock| clock.last(other.operation.thread) >= Some(earlier);
                let is_race = !is_after(&thread.synchronized)
                    && [event, other].into_iter().any(is_plain)
                    && [event, other].into_iter().all(is_access);
                if is_race || (outcome == Outcome::Failed && !is_after(&thread.forked)) {
                    pairs.insert(([other, event].map(|one| (one.operation.site.and_then(own), one.activation)), is_race));
                }
            }
            let child = ThreadId(u32::try_from(event.operation.operand).unwrap_or(u32::MAX));
            match does {
                _ if is_plain(event) || !matches!(event.kind, Kind::Done(_)) => {}
                EventKind::Create { .. } => _ = threads.insert(child, thread.clone()),
                EventKind::Join { .. } if let Some(ended) = threads.get(&child) => {
                    thread.forked.join(&ended.forked);
                    thread.synchronized.join(&ended.synchronized);
                }
                _ => {
                    let mutex = matches!(does, EventKind::WaitRelease { .. }).then_some(event.operation.operand);
                    for object in event.operation.range.map(|range| range.address).into_iter().chain(mutex) {
                        let clock = released.entry(object).or_default();
                        thread.synchronized.join(clock);
                        clock.join(&thread.synchronized);
                    }
                }
            }
            threads.insert(id, thread);
        }
        let side = |(at, activation): (Option<(FunctionId, NodeId)>, usize)| {
            let at = at?;
            let callers = std::iter::successors(Some(activation), |&own| Some(execution.caller(own)).filter(|&caller| caller != 0));
            let mut stack: Vec<Spot> = [at].into_iter().chain(callers.filter_map(|own| *calls.get(&own)?)).map(|at| spot(&at)).collect();
            stack.reverse();
            let frees = matches!(&program.function(at.0).node(at.1).kind, model::program::NodeKind::Call(call) if call.gives_back());
            Some(Side { stack, frees })
        };
        for (sides, is_race) in pairs {
            self.racing.extend(sides.into_iter().filter(|_| is_race).filter_map(side));
            self.conflicts.extend((outcome == Outcome::Failed).then(|| Some([side(sides[0])?, side(sides[1])?])).flatten());
        }
        self.ran.extend(ran.into_iter().map(|function| program.function(function).call_name()));
    }
}

fn is_access(event: &Event) -> bool {
    event.operation.kind.access().is_some()
}

fn is_plain(event: &Event) -> bool {
    matches!(event.does(), Some(EventKind::Access { atomic: false, .. }))
}

/// A synchronization reads its object, and so conflicts with the object's construction and destruction.
fn used(event: &Event) -> Option<Use> {
    use EventKind::{Broadcast, Lock, ReadLock, SemPost, SemWait, Signal, WaitRelease};
    match event.operation.kind.access() {
        Some(access) => Some(if access.writes() { Use::Write } else { Use::Read }),
        None => matches!(event.does()?, Lock | ReadLock | Signal | Broadcast | WaitRelease { .. } | SemWait | SemPost).then_some(Use::Read),
    }
}
