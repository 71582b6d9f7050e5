//! The main loop of the search by maximal causality. It proposes a schedule prefix (`Direction`); the caller runs it and returns the trace.

use std::collections::{BTreeSet, VecDeque};

use model::prediction::direction::{Adherence, Direction, Leg};
use model::trace::mix;
use rustc_hash::{FxHashMap, FxHashSet};

use super::class::Class;
use super::encode::{Encoding, Goal, Purpose};
use super::formula::Formula::{Flag, Less};
use super::formula::{Answer, Formula, Solver, all, any};
use super::layout::Layout;
use crate::candidates::Code;
use crate::execution::{EventId, Execution};
use crate::legs::{leg, legs};

/// A longer execution is not analyzed: its formula grows with the square of its length.
pub const MOST_EVENTS: usize = 2000;

/// What is looked for within each class.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Properties {
    /// Deadlocks.
    Deadlocks,
    /// Deadlocks and data races.
    DeadlocksAndRaces,
}

/// Why a search that ran to its end is not complete.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Gaps {
    /// Classes on which the solver gave up.
    pub undecided: u64,
    /// Executions that did not do what the model predicted.
    pub strayed: u64,
    /// Executions with more than [`MOST_EVENTS`] events.
    pub too_long: u64,
    /// Executions with signals, cancellation or injected locks, which are modeled only in part.
    pub approximated: u64,
}

/// What the caller is to do next.
#[derive(Debug)]
pub enum Step {
    /// Run this, and call [`Search::record`].
    Run(Direction),
    /// Ask again.
    Continue,
    /// Nothing is left.
    Done,
}

/// For each thread, its history after each event.
type Histories = Vec<Vec<u64>>;

/// The class whose formula the solver has.
#[derive(Debug)]
struct Loaded {
    number: usize,
    execution: Execution,
    /// Flag `n` stands for goal `n`.
    goals: Vec<Goal>,
    /// The flags of the queries that may still have solutions, the first to ask last.
    queries: Vec<usize>,
    /// How many classes the solver has been told to avoid.
    avoided: usize,
}

/// A search by maximal causality.
#[derive(Debug)]
pub struct Search<'a> {
    code: &'a Code,
    properties: Properties,
    layout: Layout,
    classes: Vec<Histories>,
    /// The classes in which some thread has a history.
    containing: FxHashMap<u64, Vec<usize>>,
    /// The keys of goals that are not to be tried again.
    retired: FxHashSet<u64>,
    queue: VecDeque<(usize, Execution)>,
    loaded: Option<Loaded>,
    /// The goal of the direction that was given last.
    running: Option<(u64, Purpose)>,
    /// What it has had to leave out.
    pub gaps: Gaps,
}

impl<'a> Search<'a> {
    /// A search that waits for the trace of any first execution.
    #[must_use]
    pub fn new(code: &'a Code, properties: Properties) -> Self {
        let (layout, classes, containing, retired, queue, gaps) = Default::default();
        Self { code, properties, layout, classes, containing, retired, queue, loaded: None, running: None, gaps }
    }

    /// Forgets all classes. To be called when more memory is found shared, since earlier traces lack its accesses.
    pub fn restart(&mut self) {
        *self = Self { layout: std::mem::take(&mut self.layout), ..Self::new(self.code, self.properties) };
    }

    /// Adds an execution, in which so many failures were found.
    pub fn record(&mut self, execution: Execution, adherence: Adherence, failures: usize) {
        if execution.length() > MOST_EVENTS {
            self.gaps.too_long += 1;
            return self.retired.extend(self.running.take().map(|(key, _)| key));
        }
        let before = self.layout.clone();
        self.layout.learn(&execution);
        if self.layout != before {
            self.restart();
        }
        // Signals and cancellation appear as accesses that no code makes.
        let mut operations = execution.events.iter().map(|event| (event.is_access(), event.operation));
        self.gaps.approximated += u64::from(operations.any(|(access, one)| access && one.site.is_none() || one.kind.is_injected()));
        let new = self.add(execution);
        if let Some((key, purpose)) = self.running.take()
            && new.is_none_or(|new| self.containing.get(&key).and_then(|classes| classes.last()) != Some(&new))
        {
            // The model does not know when a semaphore or a system call blocks. That depends on the goal's history alone.
            self.gaps.strayed += u64::from(if purpose == Purpose::Failure { failures == 0 } else { adherence != Adherence::Blocked });
            self.retired.insert(key);
        }
    }

    /// Returns the number of its class, if that is new.
    fn add(&mut self, execution: Execution) -> Option<usize> {
        let (class, number) = (Class::of(&execution, &self.layout), self.classes.len());
        let histories: Histories = execution.threads.iter().map(|own| own.iter().map(|&at| class.nodes[at].history).collect()).collect();
        let identity = histories.iter().flatten().copied().fold(0, mix);
        if self.containing.insert(identity, Vec::new()).is_some() {
            return None;
        }
        for node in &class.nodes[..execution.performed] {
            for history in node.reads.iter().map(|read| read.history).chain([node.history]) {
                self.containing.entry(history).or_default().push(number);
            }
        }
        self.classes.push(histories);
        self.queue.push_back((number, execution));
        Some(number)
    }

    /// Asks the solver at most once.
    pub fn step<S: Solver>(&mut self, solver: &mut S) -> Result<Step, S::Error> {
        let mut loaded = match self.loaded.take() {
            Some(loaded) => loaded,
            None => match self.queue.pop_front() {
                Some((number, execution)) => self.load(number, execution, solver)?,
                None => return Ok(Step::Done),
            },
        };
        let Some(&query) = loaded.queries.last() else { return Ok(Step::Continue) };
        solver.assert(&all(loaded.goals.iter().enumerate().flat_map(|(flag, goal)| self.avoid(&loaded, flag, goal))))?;
        loaded.avoided = self.classes.len();
        let mut step = Step::Continue;
        match solver.solve(query)? {
            Answer::Satisfiable(times, flags) if let Some((goal, _)) = loaded.goals.iter().zip(&flags).find(|(_, is_set)| **is_set) => {
                self.running = Some((goal.key, goal.purpose));
                step = Step::Run(direction(&loaded.execution, goal, &times));
            }
            Answer::Unsatisfiable => _ = loaded.queries.pop(),
            _ => {
                self.gaps.undecided += 1;
                loaded.queries.clear();
            }
        }
        self.loaded = Some(loaded);
        Ok(step)
    }

    fn load<S: Solver>(&self, number: usize, execution: Execution, solver: &mut S) -> Result<Loaded, S::Error> {
        let class = Class::of(&execution, &self.layout);
        let mut encoding = Encoding::of(&class);
        let mut goals = encoding.deadlocks();
        if self.properties == Properties::DeadlocksAndRaces {
            goals.extend(encoding.races());
        }
        goals.append(&mut encoding.goals);
        goals.retain(|goal| !self.retired.contains(&goal.key));
        let flags =
            |test: fn(Purpose) -> bool| goals.iter().enumerate().filter(move |(_, goal)| test(goal.purpose)).map(|(n, _)| Flag(n, true));
        // Each query is a disjunction. Likely failures are asked for first, then atomicity violations, then any goal.
        let mut wishes =
            vec![vec![all([])], encoding.atomicity_violations(self.code), flags(|purpose| purpose != Purpose::Value).collect()];
        wishes.retain(|wish| !wish.is_empty() && !goals.is_empty());
        let queries: Vec<usize> = (goals.len()..).take(wishes.len()).collect();
        let conditions = goals.iter().map(|goal| goal.condition.clone()).chain(wishes.into_iter().map(Formula::Any));
        let flagged = conditions.enumerate().map(|(flag, condition)| any([Flag(flag, false), condition]));
        solver.reset(encoding.integers, goals.len() + queries.len())?;
        solver.assert(&all(encoding.model.into_iter().chain(flagged).chain([any(flags(|_| true))])))?;
        Ok(Loaded { number, execution, goals, queries, avoided: 0 })
    }

    /// For each new class that reaches a goal: that the prefix has an event which that class lacks.
    fn avoid(&self, loaded: &Loaded, flag: usize, goal: &Goal) -> Vec<Formula> {
        if self.retired.contains(&goal.key) {
            return vec![Flag(flag, false)];
        }
        let Loaded { execution, number, avoided, .. } = loaded;
        let lacked = |&other: &usize| -> Vec<EventId> {
            let threads = execution.threads.iter().zip(&self.classes[*number]).enumerate();
            let first_lacked = threads.filter_map(|(thread, (events, own))| {
                events.get(own.iter().zip(self.classes[other].get(thread).into_iter().flatten()).take_while(|(a, b)| a == b).count())
            });
            first_lacked.copied().collect()
        };
        let reaching = self.containing.get(&goal.key).into_iter().flatten().rev().take_while(|other| *other >= avoided);
        let clause = |lacked: Vec<EventId>| any(lacked.into_iter().map(|at| Less(at, execution.events.len())).chain([Flag(flag, false)]));
        reaching.map(lacked).collect::<BTreeSet<_>>().into_iter().map(clause).collect()
    }
}

fn direction(execution: &Execution, goal: &Goal, times: &[i64]) -> Direction {
    let mut prefix: Vec<EventId> = (0..execution.performed).filter(|&at| times[at] < times[execution.events.len()]).collect();
    prefix.sort_by_key(|&at| times[at]);
    let mut legs = legs(execution, prefix);
    legs.extend(goal.events.iter().map(|&at| leg(execution, at)).map(|last| Leg { pick: goal.pick.unwrap_or(last.pick), ..last }));
    Direction { legs, ..Direction::default() }
}
