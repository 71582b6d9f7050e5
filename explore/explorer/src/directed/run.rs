//! The strategy that executes a [`Direction`].

use model::event::{Event, EventKind};
use model::ids::ThreadId;
use model::pair::Mode;
use model::prediction::direction::{Adherence, Aim, Bias, Direction, Leg};
use model::report::Coverage;

use super::pattern::{Pattern, is_at};
use super::reacquisition::Blocks;
use crate::base::random::Random;
use crate::base::threads::ThreadSet;
use crate::interface::strategy::{Choice, Counts, Ending, Pick, Point, Strategy};

/// While a thread is paused, the others may yield, sleep or time out so often. After that they are taken to poll for it.
const MOST_IDLE: u32 = 64;
/// For so many steps the interleaved thread is preferred.
const HEAD_START: u32 = 256;

/// What a directed run needs from the engine besides its scheduling points.
pub trait Tracker {
    /// The position of a thread's pending event.
    fn position(&self, thread: ThreadId) -> u32;
    /// The context of a thread's pending event.
    fn context(&self, thread: ThreadId, event: &Event) -> u32;
    /// Notes the option that the current step takes, of so many.
    fn picked(&self, option: u32, options: u32);
    /// Notes how the execution went.
    fn ended(&self, adherence: Adherence);
}

/// One directed execution.
#[derive(Debug)]
pub struct Directed<T> {
    tracker: T,
    /// What is left of it; the legs are in reverse.
    direction: Direction,
    pattern: Pattern,
    blocks: Blocks,
    adherence: Adherence,
    random: Random,
    pick: u32,
    idle: u32,
    head_start: u32,
    begun: bool,
    counts: Counts,
}

fn is_idle(event: &Event) -> bool {
    event.kind.is_yield() || event.kind.is_timeout()
}

fn ends_process(event: &Event) -> bool {
    event.kind == EventKind::ExitProcess
}

/// The enabled threads whose pending events pass a test.
fn select(point: &Point<'_>, test: impl Fn(ThreadId, &Event) -> bool) -> ThreadSet {
    point.enabled.iter().filter(|&thread| point.event(thread).is_some_and(|event| test(thread, event))).collect()
}

impl<T: Tracker> Directed<T> {
    /// The run of a direction.
    pub fn new(mut direction: Direction, tracker: T) -> Self {
        direction.legs.reverse();
        Self {
            tracker,
            pattern: Pattern::new(core::mem::take(&mut direction.targets)),
            blocks: Blocks::default(),
            adherence: Adherence::Followed,
            random: Random::new(direction.seed),
            pick: 0,
            idle: 0,
            head_start: HEAD_START,
            begun: false,
            counts: Counts::default(),
            direction,
        }
    }

    fn current_leg(&mut self) -> Option<Leg> {
        while self.direction.legs.pop_if(|leg| self.tracker.position(leg.thread) > leg.position).is_some() {}
        self.direction.legs.last().copied()
    }

    /// The thread that the plan wants; `None` once the plan is over.
    fn planned(&mut self, point: &Point<'_>) -> Option<ThreadId> {
        let leg = self.current_leg()?;
        if let Some(event) = point.event(leg.thread).filter(|_| point.enabled.contains(leg.thread)) {
            let is_last = self.tracker.position(leg.thread) == leg.position;
            self.pick = if is_last { leg.pick } else { 0 };
            if self.direction.legs.len() == 1 {
                let has_arrived = is_last && self.tracker.context(leg.thread, event) == leg.context;
                self.adherence = if has_arrived { Adherence::Followed } else { Adherence::Strayed };
            }
            return Some(leg.thread);
        }
        // The plan knows nothing of pipes, semaphores and spin loops. Another thread may provide what is missing.
        if let Bias::Resume(victim) | Bias::Delay(victim) = self.direction.bias
            && let Some(helper) = self.beside(point, &ThreadSet::one(victim))
        {
            return Some(helper);
        }
        self.adherence = if self.direction.legs.len() == 1 { Adherence::Blocked } else { Adherence::Strayed };
        self.direction.legs.clear();
        None
    }

    /// A thread that brings the aim nearer; `None` once there is no aim.
    fn aimed(&mut self, point: &Point<'_>) -> Option<ThreadId> {
        let aim = Some(self.direction.aim).filter(|aim| *aim != Aim::None && self.direction.patience > 0)?;
        let context = |thread, event: &Event| self.tracker.context(thread, event);
        let targets = &self.pattern.targets;
        let arrived =
            || select(point, |thread, event| targets.iter().any(|one| one.thread == thread && is_at(one, event, context(thread, event))));
        let is_apart = aim == Aim::Race && !self.pattern.has_begun() && arrived().len() < 2;
        let paused = match aim {
            Aim::Reacquisition => select(point, |thread, event| self.blocks.pauses(thread, event)),
            _ if is_apart => arrived(),
            _ => select(point, |thread, event| self.pattern.pauses(thread, event, context(thread, event))),
        };
        // Thrashing: only paused threads can go on. One of them takes a step.
        let thread = self.beside(point, &paused).or_else(|| self.any_of(&paused))?;
        let event = point.event(thread)?;
        let is_reached = match aim {
            Aim::Reacquisition => self.blocks.perform(point, thread, event),
            _ if is_apart => false,
            _ => {
                self.pattern.perform(thread, event, self.tracker.context(thread, event));
                self.pattern.is_done()
            }
        };
        if is_reached {
            (self.direction.aim, self.adherence, self.idle) = (Aim::None, Adherence::Followed, 0);
        }
        Some(thread)
    }

    /// The thread that the bias wants; `None` once it has run out.
    fn biased(&mut self, point: &Point<'_>) -> Option<ThreadId> {
        match self.direction.bias {
            Bias::None => None,
            Bias::Resume(victim) => {
                let thread = select(point, |thread, event| thread == victim && !ends_process(event)).first()?;
                self.head_start = self.head_start.checked_sub(1)?;
                Some(thread)
            }
            Bias::Delay(victim) => self.beside(point, &ThreadSet::one(victim)).or_else(|| {
                self.direction.bias = Bias::Resume(victim);
                self.biased(point)
            }),
        }
    }

    /// A thread that can do useful work while these are paused.
    fn beside(&mut self, point: &Point<'_>, paused: &ThreadSet) -> Option<ThreadId> {
        let may_idle = paused.is_empty() || self.idle < MOST_IDLE;
        let others = select(point, |thread, event| !paused.contains(thread) && !ends_process(event) && (may_idle || !is_idle(event)));
        let thread = self.free(&Point { enabled: &others, ..*point }).filter(|_| self.direction.patience > 0)?;
        self.idle = if paused.is_empty() { 0 } else { self.idle + u32::from(point.event(thread).is_some_and(is_idle)) };
        Some(thread)
    }

    fn free(&mut self, point: &Point<'_>) -> Option<ThreadId> {
        let slice = self.direction.slice;
        let is_stopped = point.current.is_none_or(|current| !point.enabled.contains(current));
        if slice > 0 && (is_stopped || self.random.below(slice) == 0) {
            let ready = select(point, |_, event| !event.kind.is_timeout() && !ends_process(event));
            return self.any_of(&ready).or_else(|| point.default_thread());
        }
        point.default_thread()
    }

    fn any_of(&mut self, threads: &ThreadSet) -> Option<ThreadId> {
        threads.nth(self.random.below(threads.len()))
    }
}

impl<T: Tracker> Strategy for Directed<T> {
    fn begin(&mut self) -> bool {
        !core::mem::replace(&mut self.begun, true)
    }

    fn choose(&mut self, point: &Point<'_>) -> Choice {
        (self.pick, self.direction.patience) = (0, self.direction.patience.saturating_sub(1));
        let thread = self.planned(point).or_else(|| self.aimed(point)).or_else(|| self.biased(point)).or_else(|| self.free(point));
        thread.map_or(Choice::Abandon, Choice::Run)
    }

    fn pick(&mut self, pick: &Pick<'_>) -> u32 {
        let option = self.pick.min(pick.options() - 1);
        self.tracker.picked(option, pick.options());
        option
    }

    fn released(&mut self, thread: ThreadId, _lock: u64, left: Option<Mode>) {
        if left.is_none() {
            self.pattern.release(thread);
        }
    }

    fn end(&mut self, ending: &Ending<'_>) {
        self.counts.add(ending.outcome);
        let adherence = match self.current_leg() {
            _ if self.direction.aim != Aim::None => Adherence::Strayed,
            None => self.adherence,
            // A deadlock, which the last leg's thread is part of.
            Some(leg) if self.direction.legs.len() == 1 && self.tracker.position(leg.thread) == leg.position => Adherence::Blocked,
            Some(_) => Adherence::Strayed,
        };
        self.tracker.ended(adherence);
    }

    fn learnt(&mut self) -> bool {
        true
    }

    fn counts(&self) -> Counts {
        self.counts
    }

    fn coverage(&self) -> Coverage {
        Coverage::Partial(self.counts.schedules)
    }
}
