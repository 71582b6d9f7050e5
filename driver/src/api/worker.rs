//! A long-lived process that runs a type's scenarios under the gate, in a temporary folder. It reads each from a memory-mapped file.

use std::fs::File;
use std::os::unix::fs::FileExt;
use std::time::{Duration, Instant};

use explorer::protocol::machine::{self, Machine};
use explorer::protocol::page::Note;
use explorer::protocol::setup::{Driver, End, Setup};
use explorer::runner::process::{Orders, Program};
use explorer::runner::watch::{self, Ending, Explored, Limits, Pause, Watched};
use explorer::select::config::Name;
use model::event::Range;
use model::report::FailureKind;
use model::trace::Record;
use scenarios::calls::Api;
use scenarios::code::protocol::{self, PAGE_VARIABLE, REPLY_AT, REPLY_BYTES, REQUEST_AT, STATUS_BYTES};
use scenarios::scenario::{Lane, Plan};
use scenarios::search::{Engine, Fault, Mode, Pace, Run};
use tempfile::TempDir;

use super::confinement::surroundings;
use crate::base::error::Failure;
use crate::base::input;
use crate::base::prices::{FORK, RESTORE, STEP};
use crate::check::budget::Budget;
use crate::check::exploration::{self, is_failure};
use crate::check::plan::{Goal, Observations};
use crate::check::search;
use crate::coverage::Sites;
use crate::suite;

/// After so many systematic searches in a row that were not complete, with threads of the object, only one scenario in so many gets one.
const MOST_INCOMPLETE: u32 = 8;
/// The executions of a search for few preemptions.
const BOUNDED: u64 = 3000;
/// Those of an order whose woken calls and own threads may lag behind.
const EAGER: u64 = 200;
/// Those of each further search of a thorough worker.
const THOROUGH: u64 = 1500;
const MOST_STEPS: u64 = 20_000;
/// The safety limit of one search.
const MOST_TIME: Duration = Duration::from_secs(3);
/// A process is replaced after so many searches. All that any of them shared is a scheduling point in the next.
const MOST_SEARCHES: u32 = 200;

/// The prices of a search in a new process and in a resident one, besides its executions.
const START: Duration = Duration::from_millis(10);
const SEARCH: Duration = Duration::from_micros(200);

/// A process, and what it has learned.
struct Resident {
    watched: Watched,
    shared: Vec<Range>,
    threads: u64,
    searches: u32,
}

#[derive(Default)]
struct Slot {
    /// Whether the last process could not restore its memory.
    needs_fork: bool,
    resident: Option<Resident>,
}

pub(super) struct Worker<'a> {
    api: &'a Api,
    program: &'a Program,
    options: &'a suite::Options,
    page: File,
    /// For scenarios without files and with them. The second need the slower driver `fork`.
    slots: [Slot; 2],
    /// Has the page, and the working folder of the process.
    scratch: TempDir,
    /// The concurrent scenarios since the last one that was explored completely, or had no threads of the object.
    incomplete: u32,
    /// The executions of concurrent scenarios.
    pub(super) schedules: u64,
    /// Whether a data race is a failure.
    pub(super) races: bool,
    /// One within these is not.
    pub(super) spin_locks: suite::SpinLocks,
    /// Whether a pass must be surer than usual, since it shows that a failure of another version is new.
    pub(super) is_thorough: bool,
    /// What its searches have cost, at fixed prices.
    pub(super) work: Duration,
    /// Whether a thread was started before `main`.
    pub(super) has_early_thread: bool,
    /// Whether the last concurrent scenario was explored completely.
    pub(super) was_complete: bool,
    /// Whether executions of that scenario came to their end, none hung, and the process survived.
    pub(super) was_judged: bool,
    /// Where its processes mark what they run.
    pub(super) sites: Option<Sites>,
    /// From then on no run starts.
    pub(super) deadline: Option<Instant>,
    /// Why no search can run, if so.
    pub(super) failure: Option<Failure>,
}

/// What all searches of generated tests have in common. By default timers end on time, as in the sequential orders.
pub(super) fn setup(options: &suite::Options) -> Setup {
    let machine = if options.stalls_scenarios { options.max_stall.into() } else { Machine::from(machine::Pace::Timely) };
    Setup { races: options.races, ..Setup::new(Name::Dpor, options.seed, machine).until(End::FirstFailure) }
}

impl<'a> Worker<'a> {
    pub(super) fn new(api: &'a Api, program: &'a Program, options: &'a suite::Options) -> Result<Self, Failure> {
        let scratch = input::scratch()?;
        let page =
            File::create_new(scratch.path().join("page")).and_then(|page| page.set_len(REPLY_AT + REPLY_BYTES as u64).map(|()| page));
        let page = page.map_err(|error| Failure::usage(format!("no temporary file: {error}"), "set TMPDIR to a writable folder"))?;
        Ok(Self {
            api,
            program,
            options,
            page,
            slots: Default::default(),
            scratch,
            incomplete: 0,
            schedules: 0,
            races: options.races,
            spin_locks: suite::SpinLocks::default(),
            is_thorough: false,
            was_judged: false,
            work: Duration::ZERO,
            has_early_thread: false,
            was_complete: false,
            sites: None,
            deadline: None,
            failure: None,
        })
    }

    /// The trace of one execution: without preemption, or by this seed.
    pub(super) fn trace(&self, plan: &Plan, mode: Mode<'_>, seed: u64) -> std::io::Result<Vec<Record>> {
        self.request(plan, mode)?;
        let name = if mode == Mode::Concurrent { Name::Pos } else { Name::DepthFirst };
        let setup = Setup::new(name, seed, setup(self.options).habits()).times(1).cut_at(MOST_STEPS).unsimplified();
        let setup = Setup { driver: Driver::Restore, ..setup };
        Ok(self.in_new_folder(self.slots.len(), |program| watch::records(program, &setup, self.limits()))?.1)
    }

    fn request(&self, plan: &Plan, mode: Mode<'_>) -> std::io::Result<()> {
        self.page.write_all_at(&[0; STATUS_BYTES], 0)?;
        self.page.write_all_at(&protocol::request(self.api, plan, mode), REQUEST_AT)
    }

    fn limits(&self) -> Limits {
        Limits { whole: Some(MOST_TIME), step: self.options.step_timeout.min(MOST_TIME / 2), stop: self.options.stop }
    }

    fn setup(&self) -> Setup {
        Setup { races: self.races, ..setup(self.options) }
    }

    fn in_new_folder<T>(&self, slot: usize, start: impl FnOnce(&Program) -> std::io::Result<T>) -> std::io::Result<T> {
        let folder = self.scratch.path().join(format!("work-{slot}"));
        // It is new to the first process.
        let _ = std::fs::remove_dir_all(&folder);
        std::fs::create_dir_all(&folder)?;
        let page = self.scratch.path().join("page");
        let mut surroundings = surroundings(self.api, &folder).keeping(&page);
        surroundings.variables.push((PAGE_VARIABLE.into(), page.into()));
        surroundings.sites.clone_from(&self.sites);
        start(&Program { surroundings, ..self.program.clone() })
    }

    fn search(&mut self, slot: usize, setup: Setup) -> std::io::Result<Explored> {
        let limits = self.limits();
        // A mapping from before `main` would make the engine choose `exec`.
        let driver = if self.slots[slot].needs_fork { Driver::Fork } else { Driver::Restore };
        let setup = Setup { driver, ..setup.cut_at(MOST_STEPS).unsimplified() };
        let resumed = self.slots[slot].resident.take().filter(|resident| resident.searches < MOST_SEARCHES).and_then(
            |Resident { watched, shared, threads, searches }| {
                Some((watched.with(&Setup { shared, threads, ..setup.clone() }, limits)?, threads, searches))
            },
        );
        let start = || self.in_new_folder(slot, |program| Watched::start(program, Orders::First(&setup), limits));
        let (mut watched, threads, searches) = resumed.map_or_else(|| start().map(|watched| (watched, 0, 0)), Ok)?;
        let mut pause = Pause::default();
        let explored = loop {
            match watched.look()? {
                Some(explored) => break explored,
                None => pause.rest([&watched]),
            }
        };
        self.work += price(&explored) + if searches == 0 { START } else { SEARCH };
        // A process that had to change its driver ends, so one that needs `fork` starts with it.
        self.slots[slot].needs_fork = !exploration::is_restored(&explored) && searches + 1 < MOST_SEARCHES;
        if watched.waits() && !explored.timed_out {
            self.slots[slot].resident = Some(Resident {
                watched,
                shared: explored.found.shared.clone(),
                threads: threads.max(explored.threads),
                searches: searches + 1,
            });
        }
        Ok(explored)
    }

    /// Explores a scenario that starts so many threads itself.
    fn search_concurrent(&mut self, slot: usize, threads: u64) -> std::io::Result<Explored> {
        let is_sampled = self.incomplete > MOST_INCOMPLETE && !self.incomplete.is_multiple_of(MOST_INCOMPLETE);
        let mut seen = Observations::new(Goal::Scenario { is_sampled }, self.setup(), self.options.memory_model);
        let mut is_first = true;
        let explored =
            search::drive(&mut seen, Budget { executions: self.options.max_schedules, time: None }, self.options.stop, |stage| {
                let explored = self.search(slot, stage.setup.clone())?;
                if std::mem::take(&mut is_first) {
                    self.incomplete = if explored.is_exhaustive() || explored.threads <= threads { 0 } else { self.incomplete + 1 };
                }
                self.schedules += explored.counts.schedules;
                Ok::<_, std::io::Error>(explored)
            })?;
        self.thoroughly(slot, explored, &self.setup()).inspect(|explored| self.was_complete = explored.is_exhaustive())
    }

    /// Goes on with a search that has found nothing and is not complete, if the worker is thorough.
    fn thoroughly(&mut self, slot: usize, mut explored: Explored, setup: &Setup) -> std::io::Result<Explored> {
        for name in [Name::Dpor, Name::Pos, Name::Pct { depth: 3 }] {
            if self.is_thorough && !explored.is_exhaustive() && explored.found.failures.is_empty() {
                explored = self.search(slot, setup.clone().by(name).times(THOROUGH).in_model(self.options.memory_model))?;
                self.schedules += explored.counts.schedules;
            }
        }
        Ok(explored)
    }

    fn try_run(&mut self, plan: &Plan, mode: Mode<'_>) -> std::io::Result<Run> {
        self.request(plan, mode)?;
        let (options, slot) = (self.options, usize::from(plan.opens_files(self.api)));
        let lanes = plan.steps.iter().filter_map(|step| if let Lane::Thread(thread) = step.lane { Some(thread + 1) } else { None });
        let (threads, model) = (1 + lanes.max().unwrap_or(0) as u64, options.memory_model);
        let ordered = Setup { races: false, ..setup(options) };
        let mut explored = match mode {
            Mode::Concurrent => self.search_concurrent(slot, threads),
            Mode::FewestPreemptions => self.search(slot, self.setup().by(Name::DepthFirst).times(BOUNDED).in_model(model)),
            Mode::Ordered(_, Pace::Eager) => self
                .search(slot, ordered.clone().times(EAGER).in_model(model))
                .and_then(|explored| self.thoroughly(slot, explored, &ordered)),
            Mode::Ordered(..) => self.search(slot, ordered.by(Name::DepthFirst).times(1)),
        }?;
        // Such a race has ended the search.
        if self.spin_locks.excuse(&mut explored) && explored.found.failures.is_empty() && std::mem::take(&mut self.races) {
            let run = self.try_run(plan, mode);
            self.races = true;
            return run;
        }
        if matches!(explored.ending, Ending::NeverBegan(_) | Ending::Broken(_)) && !(options.stop)() {
            self.failure = exploration::judge(&self.api.name, explored.clone()).err();
        }
        if matches!(mode, Mode::Concurrent) {
            self.was_judged = exploration::has_ended(&explored) && explored.ending == Ending::Ended && !explored.has_hung();
        }
        self.has_early_thread |= explored.shows(Note::EarlyThread);
        let mut status = [0; STATUS_BYTES];
        self.page.read_exact_at(&mut status, 0)?;
        let protocol::Status { interrupted, open, is_stuck, length } = protocol::status(&status);
        let mut reply = vec![0; length];
        self.page.read_exact_at(&mut reply, REPLY_AT)?;
        let fault = explored.found.failures.iter().find(|found| is_failure(found));
        Ok(Run {
            outcomes: protocol::outcomes(plan, &reply),
            blocked: if is_stuck { open.clone() } else { Vec::new() },
            fault: fault.map(|found| {
                let assertion = found.location.clone().filter(|_| found.kind == FailureKind::Assert);
                Fault { kind: found.kind, interrupted, open, assertion }
            }),
            is_stuck: is_stuck || exploration::cut(&explored) > 0 || explored.timed_out || explored.ending != Ending::Ended,
            is_complete: explored.is_exhaustive(),
            has_own_threads: explored.threads > threads,
        })
    }
}

fn price(explored: &Explored) -> Duration {
    let [executions, steps] = [explored.executions, explored.steps].map(|count| u32::try_from(count).unwrap_or(u32::MAX));
    let each = if exploration::is_restored(explored) { RESTORE } else { FORK };
    if explored.timed_out || explored.has_hung() { MOST_TIME / 2 } else { each * executions + STEP * steps }
}

impl Engine for Worker<'_> {
    fn run(&mut self, plan: &Plan, mode: Mode<'_>) -> Run {
        let unfinished = Run { is_stuck: true, ..Run::default() };
        if self.failure.is_some() || (self.options.stop)() || self.deadline.is_some_and(|deadline| Instant::now() > deadline) {
            return unfinished;
        }
        self.try_run(plan, mode).unwrap_or_else(|error| {
            self.failure = Some(exploration::cannot_run(&self.api.name, &error));
            unfinished
        })
    }
}
