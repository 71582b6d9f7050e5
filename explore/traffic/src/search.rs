//! Explores a server one window of overlapping requests at a time. Both serial orders run first, as the control.
//!
//! Then each run pauses one thread before a conflicting access. The runs cover the pairs of pause site and conflicting access not yet
//! tried, and repeat a few old ones. Partial order sampling follows, for failures that need more context switches.

use alloc::collections::{BTreeMap, BTreeSet, VecDeque};
use alloc::vec;
use alloc::vec::Vec;

use explorer::interface::strategy::{Choice, Pick, Point, Step, Strategy};
use explorer::random::Random;
use explorer::sampling::pos::Pos;
use model::trace::mix;

use crate::locksets::Writes;
use crate::partners::{Partners, below};
use crate::plan::{Order, Partner, Plan, Window};
use crate::recording::Recording;
use crate::window::{Hold, Scheduler};

const ROUNDS: usize = 32;

/// The holds of one visit that were tried before, and the most of all. A window that has failed before gets all of its own.
const OLD_HOLDS: usize = 3;
const MOST_HOLDS: usize = 48;

/// A long window gets fewer, so that they take about this many steps. The others stay new for the next visit.
const STEPS_OF_VISIT: usize = 50_000;

/// A visit has one sample, and one more for so many holds.
const HOLDS_FOR_SAMPLE: usize = 4;

/// That of the busy machine, in nanoseconds. A test that pauses for longer may rely on the server to be done by then.
const LONGEST_STALL: u64 = 9_000_000;

/// What the clients got in an execution, as hashes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Answers {
    pub all: u32,
    /// What each of the two clients got within the window.
    pub parties: [u64; 2],
    /// What all clients got after it.
    pub later: u64,
    /// How many never came.
    pub missing: u32,
}

/// What an execution's answers are, beside those of the serial orders.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Novelty {
    /// A serial order gives them, or nothing can be said.
    None,
    /// None does, and the test can judge them.
    ForTest,
    /// None does. Both requests were served as if each came first, and an update was lost or made twice.
    BothFirst,
}

/// Who may find answers wrong.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Judges {
    Test,
    /// Those to a copied request are also compared with the serial orders.
    TestAndSerialOrders,
}

#[derive(Clone, Copy)]
enum Run {
    Control(Order),
    /// A random walk, which shows the steps of both requests in different threads, even where one thread could serve both.
    Scout,
    Held(Hold),
    Sample,
}

pub struct Search<'r> {
    recording: &'r Recording,
    judges: Judges,
    random: Random,
    sampler: Pos,
    /// By event: the sites that the server ran for it without a window.
    code: Vec<BTreeSet<u64>>,
    partners: Option<Partners>,
    round: usize,
    /// The windows of all rounds so far.
    visits: usize,
    writes: Writes,
    /// The current one comes first.
    windows: VecDeque<Window>,
    /// Those that have failed before.
    suspects: Vec<Window>,
    /// The current one comes first.
    runs: VecDeque<Run>,
    controls: Vec<Answers>,
    /// By site: the most writes that one of the controls has made.
    serial_writes: BTreeMap<u64, usize>,
    holds: BTreeSet<Hold>,
    tried: BTreeMap<[u64; 2], usize>,
    scheduler: Scheduler,
}

impl<'r> Search<'r> {
    #[must_use]
    pub fn new(recording: &'r Recording, judges: Judges, seed: u64, suspects: Vec<Window>) -> Self {
        let windows = [Window::default()].into_iter().chain(suspects.iter().copied()).collect();
        // The first run only finds the memory that is shared.
        let runs = [Run::Control(Order::Serial); 2].into();
        let (code, partners, round, visits, writes, controls, serial_writes, holds, tried, scheduler) = Default::default();
        let (random, sampler) = (Random::new(seed), Pos::new(seed));
        Self {
            recording,
            judges,
            random,
            sampler,
            code,
            partners,
            round,
            visits,
            writes,
            windows,
            suspects,
            runs,
            controls,
            serial_writes,
            holds,
            tried,
            scheduler,
        }
    }

    /// The plan of the next execution, if there is one.
    pub fn begin(&mut self) -> Option<Plan> {
        if self.runs.is_empty() {
            self.next_window()?;
        }
        let (window, run) = (*self.windows.front()?, *self.runs.front()?);
        if window.partner == Partner::None {
            self.code = vec![BTreeSet::new(); self.recording.events.len()];
        }
        self.scheduler = Scheduler::default();
        let probes = self.judges == Judges::TestAndSerialOrders && matches!(window.partner, Partner::Copy(..));
        match run {
            Run::Control(order) => return Some(Plan { window, order, probes, ..Plan::default() }),
            Run::Held(hold) => self.scheduler.aim = Some(hold),
            Run::Scout | Run::Sample => _ = self.sampler.begin(),
        }
        let has_all_orders = !matches!(window.partner, Partner::Burst(_) | Partner::Timer(_));
        let missing = self.controls.iter().map(|control| control.missing).max().filter(|_| has_all_orders);
        Some(Plan { window, order: Order::Overlapped, probes, missing, wrong: None })
    }

    fn next_window(&mut self) -> Option<()> {
        let is_whole_run = self.windows.pop_front()?.partner == Partner::None;
        if is_whole_run && self.round > 0 {
            self.writes.windows().into_iter().rev().for_each(|window| self.windows.push_front(window));
        }
        self.visits += usize::from(self.round > 0 && !is_whole_run);
        // Only accesses to shared memory are steps, and windows show ever less of that. So the whole run is repeated at growing distances.
        if !is_whole_run && self.visits.is_power_of_two() {
            self.windows.push_front(Window::default());
            self.runs.push_back(Run::Control(Order::Serial));
            return Some(());
        }
        if self.windows.is_empty() && self.round < ROUNDS {
            let code = || Vec::from_iter(self.code.iter().map(|sites| sites.iter().copied().fold(0, mix)));
            self.windows =
                self.partners.get_or_insert_with(|| Partners::of(self.recording, &code())).round(self.round, &mut self.random).into();
            self.round += 1;
        }
        let has_two = matches!(self.windows.front()?.partner, Partner::Request(_) | Partner::Copy(..));
        self.runs =
            [Run::Control(Order::Serial)].into_iter().chain(has_two.then_some(Run::Control(Order::Reversed))).chain([Run::Scout]).collect();
        if self.is_suspect() {
            // Its first run has had few steps, since little memory is known to be shared so early.
            self.runs.insert(self.runs.len() - 1, Run::Control(Order::Serial));
        }
        (self.controls, self.serial_writes, self.holds) = Default::default();
        Some(())
    }

    /// Whether the windows that have failed before are still to come, or under way.
    #[must_use]
    pub fn is_retrying(&self) -> bool {
        self.round == 0 && !self.suspects.is_empty()
    }

    /// Whether the current window has failed before.
    #[must_use]
    pub fn is_suspect(&self) -> bool {
        self.windows.front().is_some_and(|window| self.suspects.contains(window))
    }

    /// Within an overlapped window.
    pub fn choose(&mut self, point: &Point<'_>) -> Choice {
        match self.runs.front() {
            Some(Run::Sample) => self.sampler.choose(point),
            Some(Run::Scout) => point.enabled.nth(self.random.below(point.enabled.len())).map_or(Choice::Abandon, Choice::Run),
            _ => self.scheduler.choose(point, &mut self.random).map_or(Choice::Abandon, Choice::Run),
        }
    }

    /// Likewise.
    pub fn pick(&mut self, pick: &Pick<'_>) -> u32 {
        if let Some(Run::Sample) = self.runs.front() { self.random.below(pick.options()) } else { 0 }
    }

    pub fn executed_within(&mut self, step: &Step) {
        self.scheduler.executed(step);
    }

    /// A step outside of the window, after the request with this event.
    pub fn executed_for(&mut self, request: usize, step: &Step) {
        match self.windows.front().map(|window| window.partner) {
            Some(Partner::None) if self.round == 0 => self.code[request].extend(step.event.site.map(|site| site.0)),
            Some(Partner::None) => self.writes.executed(request, step),
            _ => {}
        }
    }

    /// The execution is over. It has no answers if it has failed, was cut, or has left the recording.
    pub fn end(&mut self, answers: Option<Answers>) -> Novelty {
        match (self.runs.pop_front(), answers) {
            (Some(Run::Control(_)), None) => self.leave_window(),
            (Some(Run::Control(_)), Some(answers)) => {
                self.controls.push(answers);
                for (&site, &count) in &self.scheduler.writes {
                    self.serial_writes.entry(site).and_modify(|most| *most = count.max(*most)).or_insert(count);
                }
                self.holds.extend(self.scheduler.holds());
            }
            (Some(Run::Scout), _) => self.add_holds(),
            _ => {}
        }
        let Some(answers) = answers.filter(|own| self.controls.iter().all(|control| control.all != own.all)) else { return Novelty::None };
        match (self.windows.front().map(|window| window.partner), &self.controls[..]) {
            (Some(Partner::Successor), _) if self.pause_after(self.windows[0].at) > LONGEST_STALL => Novelty::None,
            (Some(partner), _) if partner.is_recorded() && self.recording.judge.is_some() => Novelty::ForTest,
            (Some(Partner::Copy(event, _)), [serial, reversed, ..]) if answers.parties == [serial.parties[0], reversed.parties[1]] => {
                // Of two different requests, only an answer that depends on the order shows that its request came first.
                let shows_order = (0..2).all(|party| serial.parties[party] != reversed.parties[party]);
                let is_first = shows_order || event == self.windows[0].at;
                if is_first && self.judges == Judges::TestAndSerialOrders && self.has_other_effect(answers) {
                    Novelty::BothFirst
                } else {
                    Novelty::None
                }
            }
            _ => Novelty::None,
        }
    }

    /// Whether the window has done something else than in the serial orders: later answers differ, or it has made a write more often.
    /// Otherwise its requests have only reported a state that did exist, such as that both are under way.
    fn has_other_effect(&self, answers: Answers) -> bool {
        let is_repeated = |(site, count): (&u64, &usize)| self.serial_writes.get(site).is_some_and(|most| count > most);
        self.controls.iter().all(|control| control.later != answers.later) || self.scheduler.writes.iter().any(is_repeated)
    }

    /// The nanoseconds from a request to the next.
    fn pause_after(&self, request: usize) -> u64 {
        let between = self.recording.events[request + 1..].split_inclusive(|event| event.what.is_request()).next();
        between.into_iter().flatten().fold(0, |sum, event| sum.saturating_add(event.gap))
    }

    /// Ends the visit. Without its window the recording has to pass, or nothing else is tried.
    fn leave_window(&mut self) {
        self.runs.clear();
        if self.round == 0 && self.windows.front().is_some_and(|window| window.partner == Partner::None) {
            (self.round, self.windows) = (ROUNDS, VecDeque::new());
        }
    }

    fn add_holds(&mut self) {
        self.holds.extend(self.scheduler.holds());
        let tries = |hold: &Hold| self.tried.get(&[hold.place, hold.rival]).map_or(0, |&tries| tries);
        let mut holds = Vec::from_iter(self.holds.iter().map(|hold| (tries(hold), below(&mut self.random, usize::MAX), *hold)));
        holds.sort_unstable();
        if !self.is_suspect() {
            let (mut places, most) = (BTreeSet::new(), (STEPS_OF_VISIT / self.scheduler.length.max(1)).clamp(OLD_HOLDS, MOST_HOLDS));
            holds.retain(|(.., hold)| places.insert(hold.place));
            holds.truncate((holds.partition_point(|&(tries, ..)| tries == 0) + OLD_HOLDS * self.round).min(most));
        }
        for &(.., hold) in &holds {
            self.holds
                .iter()
                .filter(|same| same.place == hold.place)
                .for_each(|same| *self.tried.entry([same.place, same.rival]).or_default() += 1);
            self.runs.push_back(Run::Held(hold));
        }
        self.runs.extend(core::iter::repeat_n(Run::Sample, holds.len().div_ceil(HOLDS_FOR_SAMPLE)));
    }
}
