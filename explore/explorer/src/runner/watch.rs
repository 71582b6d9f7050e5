//! Watches a target until it ends: asks it to stop when its time is over, and ends executions in which nothing moves.

use std::fs::File;
use std::io::{self, BufReader, Read, Seek, Write};
use std::process::ExitStatus;
use std::time::{Duration, Instant};
use std::vec::Vec;

use model::event::Range;
use model::prediction::direction::Request;
use model::report::Estimate;
use model::trace::{BLOCK, Record};

pub use super::explored::{Ending, Explored};
use super::process::{Orders, Program, Target, interrupt, kill, kill_all, memory_file, output_file, rest_beside, start};
use crate::guided::Guidance;
use crate::interface::strategy::Counts;
use crate::protocol::found::{Found, Unable};
use crate::protocol::page::{HUNG, Phase, Word};
use crate::protocol::setup::{Setup, parked};

/// How long to wait.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// For the whole exploration; `None`: until it is done.
    pub whole: Option<Duration>,
    /// For a step to be taken, before the execution counts as hung.
    pub step: Duration,
    /// Whether it is to end now, as the user wants.
    pub stop: fn() -> bool,
}

/// A look at a running exploration.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Progress {
    /// Schedules so far.
    pub schedules: u64,
    /// Of these: failed.
    pub failed: u64,
    /// How much there is, as far as can be told.
    pub estimate: Option<Estimate>,
}

/// How often the target is looked at, at most.
const SLOWEST: Duration = Duration::from_millis(50);
/// How long a target, or an execution's own process, may take to stop once asked, on a machine that may be busy.
const GRACE: Duration = Duration::from_secs(2);
/// The same when the user wants it to end.
const SHORT_GRACE: Duration = Duration::from_secs(1);

/// Runs a program under the engine. `show` is called now and then.
pub fn run(program: &Program, setup: &Setup, limits: Limits, show: &mut dyn FnMut(Progress)) -> io::Result<Explored> {
    to_the_end(Watched::start(program, Orders::Only(setup), limits)?, show)
}

/// As [`run`], for a guided search.
pub fn guided(
    program: &Program,
    setup: &Setup,
    guidance: &Guidance,
    limits: Limits,
    show: &mut dyn FnMut(Progress),
) -> io::Result<Explored> {
    to_the_end(Watched::tracing(program, Orders::Only(setup), limits, None, Some(guidance))?, show)
}

/// As [`run`], with the full trace of the last execution. That is empty if the execution was too long, or did not end in good order.
pub fn records(program: &Program, setup: &Setup, limits: Limits) -> io::Result<(Explored, Vec<Record>)> {
    let mut file = memory_file()?;
    let explored = to_the_end(Watched::tracing(program, Orders::Only(setup), limits, Some(&file), None)?, &mut |_| ())?;
    file.rewind()?;
    let (mut reader, mut block, mut records) = (BufReader::new(file), [0; BLOCK], Vec::new());
    let read = model::trace::read(std::iter::from_fn(|| reader.read_exact(&mut block).ok().map(|()| block)), |record| {
        records.push(record);
        Some(())
    });
    Ok((explored, if read.is_ok() { records } else { Vec::new() }))
}

/// A target that was started with a request besides its setup.
#[derive(Debug)]
pub struct Requested(Watched, File);

impl Requested {
    /// Starts a program under the engine.
    pub fn start(program: &Program, setup: &Setup, request: &Request, limits: Limits) -> io::Result<Self> {
        Self::asking(program, setup, &request.encode(), limits)
    }

    /// Starts a program some of whose atomic operations get stronger orders.
    pub fn overriding(program: &Program, setup: &Setup, overrides: &model::memory::Overrides, limits: Limits) -> io::Result<Self> {
        Self::asking(program, setup, &overrides.encode(), limits)
    }

    /// Starts a program whose data races get their stacks.
    pub fn stacks(program: &Program, setup: &Setup, request: &model::race_stacks::StackRequest, limits: Limits) -> io::Result<Self> {
        Self::asking(program, setup, &request.encode(), limits)
    }

    fn asking(program: &Program, setup: &Setup, request: &[u8], limits: Limits) -> io::Result<Self> {
        let mut file = output_file()?;
        file.write_all(request)?;
        Ok(Self(Watched::tracing(program, Orders::Only(setup), limits, Some(&file), None)?, file))
    }

    /// Waits for its end. The file has the trace of a directed run.
    pub fn wait(mut self, show: &mut dyn FnMut(Progress)) -> io::Result<(Explored, File)> {
        let explored = to_the_end(self.0, show)?;
        self.1.rewind()?;
        Ok((explored, self.1))
    }
}

fn to_the_end(mut watched: Watched, show: &mut dyn FnMut(Progress)) -> io::Result<Explored> {
    let mut pause = Pause::default();
    loop {
        if let Some(explored) = watched.look()? {
            return Ok(explored);
        }
        show(watched.progress());
        pause.rest([&watched]);
    }
}

/// How long to rest between looks: shortly at first, as much is over soon. When a target ends or is done with a part, no longer.
#[derive(Clone, Copy, Debug)]
pub struct Pause(Duration);

impl Default for Pause {
    fn default() -> Self {
        Self(Duration::from_micros(200))
    }
}

impl Pause {
    /// Rests beside these targets, the next time longer.
    pub fn rest<'a>(&mut self, watched: impl IntoIterator<Item = &'a Watched>) {
        rest_beside(watched.into_iter().map(|watched| &watched.target), self.0);
        self.0 = (self.0 * 2).min(SLOWEST);
    }
}

/// A target that is being watched. It does not outlive this.
#[derive(Debug)]
pub struct Watched {
    target: Target,
    limits: Limits,
    begin: Instant,
    /// How much had been done at the last look that saw something move, and when that was.
    moved: (u64, Instant),
    /// The longest time without a step, before that one.
    longest_silence: Duration,
    /// When the execution was asked to end, and how much had been done then.
    asked: Option<(u64, Instant)>,
    timed_out: bool,
    /// When it was first asked to stop.
    stopped: Option<Instant>,
    killed: bool,
    /// What it was told or has learnt; `None` before its first part.
    knows: Option<Knowledge>,
}

/// What shows in the memory of a process: which memory it takes for shared, and how many threads it has parked.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Knowledge {
    shared: Vec<Range>,
    parked: u64,
}

impl Knowledge {
    fn of(setup: &Setup) -> Self {
        Self { shared: setup.shared.clone(), parked: parked(setup.threads) }
    }

    /// After a part.
    fn learn(&mut self, explored: &Explored) {
        self.shared.clone_from(&explored.found.shared);
        self.parked = self.parked.max(parked(explored.threads));
    }
}

impl Watched {
    /// Starts a program under the engine.
    pub fn start(program: &Program, orders: Orders<'_>, limits: Limits) -> io::Result<Self> {
        Self::tracing(program, orders, limits, None, None)
    }

    fn tracing(
        program: &Program,
        orders: Orders<'_>,
        limits: Limits,
        trace: Option<&File>,
        guidance: Option<&Guidance>,
    ) -> io::Result<Self> {
        let (target, begin) = (start(program, orders, trace, guidance)?, Instant::now());
        let knows = match orders {
            Orders::Only(setup) | Orders::First(setup) => Some(Knowledge::of(setup)),
            Orders::Wait => None,
        };
        let (moved, longest_silence) = ((0, begin), Duration::ZERO);
        Ok(Self { target, limits, begin, moved, longest_silence, asked: None, timed_out: false, stopped: None, killed: false, knows })
    }

    /// Whether it waits for a part.
    #[must_use]
    pub fn waits(&self) -> bool {
        self.target.waits()
    }

    /// A target that waits, with a part of the same exploration to do. `None` when it knows something else than the part is to be told,
    /// has not come so far, or has died meanwhile.
    #[must_use]
    pub fn with(mut self, setup: &Setup, limits: Limits) -> Option<Self> {
        let told = Knowledge::of(setup);
        if self.knows.as_ref().is_some_and(|knows| *knows != told) || !self.waits() || self.target.give(setup).is_err() {
            return None;
        }
        self.knows = Some(told);
        let begin = Instant::now();
        (self.limits, self.begin, self.moved) = (limits, begin, (0, begin));
        (self.asked, self.timed_out, self.stopped, self.killed) = (None, false, None, false);
        Some(self)
    }

    /// What is done so far.
    #[must_use]
    pub fn progress(&self) -> Progress {
        let (schedules, failed) = (self.target.word(Word::Schedules), self.target.word(Word::Failed));
        Progress { schedules, failed, estimate: estimate(&self.target) }
    }

    /// Sees to it that it moves, and ends in time. What came of it, when it has ended or is done with its part.
    pub fn look(&mut self) -> io::Result<Option<Explored>> {
        if self.waits() {
            let explored = conclude(&self.target, Ending::Ended, self.begin.elapsed(), self.timed_out)?;
            self.knows.iter_mut().for_each(|knows| knows.learn(&explored));
            return Ok(Some(explored));
        }
        if let Some(status) = self.target.child.try_wait()? {
            let mut explored = conclude(&self.target, ending(&self.target, status)?, self.begin.elapsed(), self.timed_out)?;
            // Before `main` the engine cannot handle the request to end.
            if matches!(explored.ending, Ending::NeverBegan(_)) && status.code().is_none() && (self.asked.is_some() || self.timed_out) {
                (explored.ending, explored.timed_out) = (Ending::Stuck, true);
            }
            if self.killed && matches!(explored.ending, Ending::Died(_)) {
                explored.ending = Ending::Stuck;
            }
            return Ok(Some(explored));
        }
        let target = &mut self.target;
        let moved = target.word(Word::Steps).wrapping_add(target.word(Word::Executions));
        if moved != self.moved.0 {
            self.longest_silence = self.longest_silence.max(self.moved.1.elapsed());
            self.moved = (moved, Instant::now());
        } else if self.moved.1.elapsed() > self.limits.step {
            match self.asked.filter(|&(at, _)| at == moved) {
                None => {
                    ask_to_end(target)?;
                    self.asked = Some((moved, Instant::now()));
                }
                Some((_, when)) if end_execution(target, when.elapsed(), self.limits.step)? => {
                    self.killed = target.execution().is_none();
                    self.asked = None;
                    self.moved.1 = Instant::now();
                }
                Some(_) => {}
            }
        }
        if self.limits.whole.is_some_and(|whole| self.begin.elapsed() > whole) || (self.limits.stop)() {
            self.timed_out = true;
            self.stopped.get_or_insert_with(Instant::now);
            target.set_word(Word::Stop, 1)?;
        }
        let is_interrupted = (self.limits.stop)();
        if self.stopped.is_some_and(|stopped| stopped.elapsed() > if is_interrupted { SHORT_GRACE } else { GRACE }) {
            // Executions that ended show how long the program may go without a step.
            let is_unusual = target.word(Word::Schedules) > 0 && self.moved.1.elapsed() > SHORT_GRACE.max(2 * self.longest_silence);
            if is_unusual && !is_interrupted {
                target.set_word(Word::Notes, target.word(Word::Notes) | HUNG)?;
            }
            kill_all(target)?;
        }
        Ok(None)
    }
}

/// Ends targets. They go beside each other.
pub fn end_all(watched: impl IntoIterator<Item = Watched>) {
    let mut watched: Vec<Watched> = watched.into_iter().collect();
    for one in &mut watched {
        one.kill();
    }
}

impl Watched {
    fn kill(&mut self) {
        if let Ok(None) = self.target.child.try_wait() {
            // Nothing can be done about a child that cannot be killed.
            let _ = kill_all(&mut self.target);
        }
    }
}

impl Drop for Watched {
    fn drop(&mut self) {
        if matches!(self.target.child.try_wait(), Ok(None)) {
            self.kill();
            let _ = self.target.child.wait();
        }
    }
}

/// Asks the engine to end the execution that hangs, in the execution's own child if it has one. A child that is killed in the middle of a
/// hook would leave what it shares with the target half done.
fn ask_to_end(target: &mut Target) -> io::Result<()> {
    match target.execution() {
        Some(child) => {
            target.set_word(Word::Asleep, u64::from(is_asleep(child)))?;
            interrupt(child);
        }
        None => target.engine().into_iter().for_each(interrupt),
    }
    Ok(())
}

/// Ends the execution that hangs, and was asked so long ago to end, when it is time to: its child soon, but a target without one, with which
/// the whole exploration ends, only after another whole limit of a step. Whether it was.
fn end_execution(target: &mut Target, asked: Duration, step: Duration) -> io::Result<bool> {
    match target.execution() {
        Some(child) if asked > GRACE => {
            target.set_word(Word::Killed, target.word(Word::Executions))?;
            kill(child);
            Ok(true)
        }
        None if asked > GRACE.max(step) => kill_all(target).map(|()| true),
        _ => Ok(false),
    }
}

/// Whether a process sleeps in the kernel, as far as that can be told.
fn is_asleep(process: u32) -> bool {
    let stat = std::fs::read_to_string(std::format!("/proc/{process}/stat")).unwrap_or_default();
    // The state follows the name, which is in parentheses and may contain anything.
    stat.rsplit_once(')').is_some_and(|(_, rest)| rest.trim_start().starts_with(['S', 'D']))
}

fn estimate(target: &Target) -> Option<Estimate> {
    match (target.word(Word::Estimated), target.word(Word::Unseen)) {
        (0, 0) => None,
        (0, unseen) => Some(Estimate::Unseen(f64::from_bits(unseen) - 1.0)),
        (schedules, _) => Some(Estimate::Schedules(schedules)),
    }
}

/// How a target ended whose process has.
fn ending(target: &Target, status: ExitStatus) -> io::Result<Ending> {
    Ok(match Phase::from_number(target.word(Word::Phase)) {
        Some(Phase::Ended | Phase::Waiting) => Ending::Ended,
        None => Ending::Unable(Unable {
            why: "it overwrote the engine's memory".into(),
            help: "look for a write through a wild pointer, as with AddressSanitizer".into(),
        }),
        Some(Phase::Before) => Ending::NeverBegan(status),
        Some(Phase::Exploring) => Ending::Died(status),
        Some(Phase::Broken) => {
            let found = Found::from_text(&target.found()?);
            found.unable.map_or_else(|| Ending::Broken(found.broken.unwrap_or_default()), Ending::Unable)
        }
    })
}

fn conclude(target: &Target, ending: Ending, elapsed: Duration, timed_out: bool) -> io::Result<Explored> {
    let found = Found::from_text(&target.found()?);
    let measured = Duration::from_nanos(target.word(Word::Nanoseconds));
    Ok(Explored {
        ending,
        counts: Counts {
            schedules: target.word(Word::Schedules),
            failed: target.word(Word::Failed),
            cut: target.word(Word::Cut),
            abandoned: target.word(Word::Abandoned),
            diverged: target.word(Word::Diverged),
        },
        steps: target.word(Word::Steps),
        executions: target.word(Word::Executions),
        restarts: target.word(Word::Restarts),
        threads: target.word(Word::Threads),
        notes: target.word(Word::Notes),
        habits: target.word(Word::Habits),
        revocations: target.word(Word::Revocations),
        early_ends: target.early_ends(),
        estimate: estimate(target),
        time: if measured.is_zero() { elapsed } else { measured },
        earlier: 0,
        timed_out,
        found,
    })
}
