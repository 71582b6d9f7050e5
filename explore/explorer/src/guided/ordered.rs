//! A search that runs every schedule exactly once, in the order of a [`Priority`].
//!
//! A schedule is stored as its *turns*: the decisions (which thread runs, or a choice within a step) at which it does not take the first
//! option. A child schedule adds one turn after its parent's last. The queue is sorted by *rank*: the number of turns to threads that the
//! priority postpones, then a cost such as preemptions. A turn adds 0 or 1 to each, so a schedule's children have at most four ranks.
//!
//! For each rank, only the child that branches off last is queued. Running it replays the parent up to there, which finds the next sibling.
//! So an execution of any length queues at most four children and one sibling. When the queue is full, subtrees are finished depth first.

use alloc::collections::BTreeMap;
use alloc::rc::Rc;
use alloc::vec::Vec;

use model::ids::{ThreadId, fnv1a_from};
use model::report::Coverage;

use super::priority::{Order, Priority, Reach};
use crate::base::marks::Locate;
use crate::base::step::What;
use crate::base::threads::ThreadSet;
use crate::interface::divergence::Divergence;
use crate::interface::strategy::{Choice, Counts, Ending, Outcome, Pick, Point, Step, Strategy};
use crate::systematic::iterative::Preemptions;

/// How many schedules wait in order of rank: about 250 MiB.
const CAPACITY: usize = 1 << 20;

/// The search.
#[derive(Debug)]
pub struct Ordered {
    priority: Priority,
    bound: Preemptions,
    code: Rc<dyn Locate>,
    queue: BTreeMap<Rank, Vec<Rc<Schedule>>>,
    capacity: usize,
    run: Run,
    counts: Counts,
    /// Whether the bound excluded a schedule.
    limited: bool,
    /// Whether the reach did.
    postponed: bool,
}

/// Lower ranks run first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    iteration: u32,
    cost: u32,
}

#[derive(Clone, Copy, Debug)]
struct Turn {
    decision: u64,
    option: u32,
    /// What the thread is about to do, and a hash of the steps before: both must repeat.
    what: Option<What>,
    history: u64,
    /// Of the schedule that ends with this turn.
    rank: Rank,
}

#[derive(Debug)]
struct Schedule {
    parent: Option<Rc<Self>>,
    last: Turn,
}

/// The current execution.
#[derive(Debug, Default)]
struct Run {
    /// `None` for the first, which has no turns.
    schedule: Option<Rc<Schedule>>,
    /// The turns to come, the next one last.
    ahead: Vec<Turn>,
    rank: Rank,
    decision: u64,
    steps: u64,
    history: u64,
    preemptions: u32,
    sibling: Option<Turn>,
    children: BTreeMap<Rank, Turn>,
    divergence: Option<Divergence>,
}

impl Drop for Schedule {
    /// Without recursion: the engine's stack is small.
    fn drop(&mut self) {
        while let Some(mut parent) = self.parent.take().and_then(Rc::into_inner) {
            self.parent = parent.parent.take();
        }
    }
}

impl Run {
    /// Notes an option of the current decision, other than the first. Options come in rising order.
    fn offer(&mut self, option: u32, what: Option<What>, price: Rank) {
        let rank = Rank { iteration: self.rank.iteration + price.iteration, cost: self.rank.cost + price.cost };
        let turn = Turn { decision: self.decision, option, what, history: self.history, rank };
        match self.ahead[..] {
            [] => _ = self.children.insert(rank, turn),
            [last] if last.rank == rank && (turn.decision, option) < (last.decision, last.option) => self.sibling = Some(turn),
            _ => {}
        }
    }

    /// Ends the current decision. Returns the turn to take at it, if there is one.
    fn decide(&mut self) -> Option<Turn> {
        let turn = self.ahead.pop_if(|turn| turn.decision == self.decision);
        self.decision += 1;
        turn.inspect(|turn| self.rank = turn.rank)
    }
}

impl Ordered {
    /// A search of the schedules within `bound`.
    #[must_use]
    pub fn new(priority: Priority, bound: Preemptions, code: Rc<dyn Locate>) -> Self {
        let (queue, run, counts) = Default::default();
        Self { priority, bound, code, queue, capacity: CAPACITY, run, counts, limited: false, postponed: false }
    }

    /// The same with room for so many waiting schedules. Less room changes only the order.
    #[must_use]
    pub fn with_capacity(self, capacity: usize) -> Self {
        Self { capacity, ..self }
    }

    fn within_bound(&mut self, point: &Point<'_>) -> ThreadSet {
        let is_spent = self.bound == Preemptions::AtMost(self.run.preemptions);
        let allowed: ThreadSet = point.enabled.iter().filter(|&thread| !(is_spent && point.preempts(thread))).collect();
        self.limited |= allowed != *point.enabled;
        allowed
    }

    fn enqueue(&mut self, parent: Option<Rc<Schedule>>, last: Turn) {
        if self.priority.reach == Reach::FirstIteration && last.rank.iteration > 0 {
            self.postponed = true;
            return;
        }
        let is_full = self.queue.values().map(Vec::len).sum::<usize>() >= self.capacity;
        self.queue.entry(if is_full { Rank::default() } else { last.rank }).or_default().push(Rc::new(Schedule { parent, last }));
    }
}

impl Strategy for Ordered {
    fn begin(&mut self) -> bool {
        let schedule = self.queue.values_mut().find_map(Vec::pop);
        if schedule.is_none() && self.counts.executions() > 0 {
            return false;
        }
        let ahead = core::iter::successors(schedule.as_ref(), |schedule| schedule.parent.as_ref()).map(|schedule| schedule.last).collect();
        self.run = Run { schedule, ahead, ..Run::default() };
        true
    }

    fn choose(&mut self, point: &Point<'_>) -> Choice {
        let Priority { keep, order, .. } = self.priority;
        let allowed = self.within_bound(point);
        let kept = keep.threads(point, &*self.code).intersection(&allowed);
        let Some(first) = order.first(point, &kept) else { return Choice::Abandon };
        let (run, what) = (&mut self.run, |thread| point.event(thread).map(What::of));
        for thread in allowed.iter().filter(|&thread| thread != first) {
            let cost = u32::from(order == Order::Breadth || point.preempts(thread));
            run.offer(thread.0, what(thread), Rank { iteration: u32::from(!kept.contains(thread)), cost });
        }
        let turn = run.decide();
        let thread = turn.map_or(first, |turn| ThreadId(turn.option));
        if let Some(turn) = turn.filter(|turn| (turn.what, turn.history) != (what(thread), run.history) || !allowed.contains(thread)) {
            run.divergence = Some(Divergence::at(run.steps, thread, turn.what, point));
            return Choice::Diverged;
        }
        run.preemptions += u32::from(point.preempts(thread));
        Choice::Run(thread)
    }

    fn pick(&mut self, pick: &Pick<'_>) -> u32 {
        let run = &mut self.run;
        for option in 1..pick.options() {
            run.offer(option, None, Rank { iteration: 0, cost: u32::from(self.priority.order == Order::Breadth) });
        }
        let Some(turn) = run.decide() else { return 0 };
        if turn.history == run.history && turn.option < pick.options() {
            return turn.option;
        }
        // It stays ahead, so the execution ends as diverged.
        run.ahead.push(turn);
        0
    }

    fn executed(&mut self, step: &Step) {
        let identity = step.event.site.map_or(0, |site| site.0) ^ u64::from(step.thread.0);
        self.run.history = fnv1a_from(self.run.history, &identity.to_le_bytes());
        self.run.steps += 1;
    }

    fn end(&mut self, ending: &Ending<'_>) {
        self.counts.add(if self.run.ahead.is_empty() { ending.outcome } else { Outcome::Diverged });
        let schedule = self.run.schedule.take();
        if let Some((schedule, sibling)) = schedule.as_ref().zip(self.run.sibling) {
            self.enqueue(schedule.parent.clone(), sibling);
        }
        for child in core::mem::take(&mut self.run.children).into_values().rev() {
            self.enqueue(schedule.clone(), child);
        }
    }

    fn counts(&self) -> Counts {
        self.counts
    }

    fn coverage(&self) -> Coverage {
        let is_over = self.counts.executions() > 0 && self.queue.values().all(Vec::is_empty);
        match self.bound {
            _ if !is_over || self.postponed || self.counts.cut + self.counts.diverged > 0 => Coverage::Partial(self.counts.schedules),
            Preemptions::AtMost(bound) => Coverage::Preemptions(bound),
            Preemptions::Unlimited => Coverage::All,
        }
    }

    fn is_limited(&self) -> bool {
        self.limited
    }

    fn divergence(&self) -> Option<Divergence> {
        self.run.divergence
    }
}
