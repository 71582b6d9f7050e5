//! Runs one pair of calls: both serial orders as the control, and then their interleavings.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::sync::Arc;
use std::time::{Duration, Instant};

use explorer::protocol::found::FoundFailure;
use explorer::protocol::habits::Feature;
use explorer::protocol::message::Message;
use explorer::protocol::setup::{End, Setup};
use explorer::runner::surroundings::Surroundings;
use explorer::runner::watch::{Explored, Limits};
use explorer::select::config::Name;
use inference::overlap::candidates::{Candidate, MOST_BLOCKS};
use inference::overlap::code::Code;
use inference::overlap::contract::Contract;
use inference::overlap::controls::{Criteria, Pass};
use inference::overlap::footprint::Call;
use inference::overlap::survey::Survey;
use inference::overlap::trace::Run;
use model::ids::{SiteKey, ThreadId, fnv1a};
use model::overlap::{Child, Order, Pair, Request};
use model::report::FailureKind;

use crate::base::error::Failure;
use crate::build::gated::{Gated, Subject};
use crate::check::exploration::{has_ended, is_failure};
use crate::check::runner::Runner;

/// The results of so many later calls of the test are compared.
const LATER_CALLS: u32 = 64;
/// An interleaving may take twice the steps of both serial orders, and so many more.
const SPARE_STEPS: u64 = 50_000;
/// A call with more conflicting accesses is long.
pub(super) const LONG_CALL: usize = 500;
/// The searches of one pair, until one is exhaustive: by rising number of preemptions, and then at random for calls too long for that.
const SEARCHES: [(Name, u64); 2] = [(Name::DepthFirst, 120), (Name::Pct { depth: 3 }, 80)];
/// Where a race is expected, a failure would only be the clearer witness. So each of these gets no more time.
const BESIDE_RACE: Duration = Duration::from_secs(1);
/// The race detector needs few schedules, since it sees races that do not happen in them.
const RACE_SEARCH: (Name, u64) = (Name::Pos, 12);

/// A test's build with wrapped calls, and how it is run. Threads may share it.
#[derive(Clone)]
pub(crate) struct Bench {
    pub(crate) subject: Arc<Subject>,
    pub(crate) gated: Arc<Gated>,
    /// The test's own.
    pub(crate) arguments: Vec<OsString>,
    pub(crate) surroundings: Surroundings,
    pub(crate) setup: Setup,
    pub(crate) limits: Limits,
    pub(crate) end: Option<Instant>,
    /// See [`Pair::forks`].
    pub(crate) forks: bool,
    pub(crate) child: Child,
}

/// What is sought in a pair, above all if its contract is not known.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Unknown {
    /// A bug to report.
    Run,
    /// A reason for a lock. A doubtful race counts too, and without a contract no failure is sought beside a race, which is far quicker to find.
    Guarded,
}

/// What a pair does in its two serial orders.
struct Serial {
    controls: [[Call; 2]; 2],
    outcomes: Vec<Vec<u64>>,
    /// The limit that follows for an interleaving.
    steps: u64,
}

/// What to look for in the interleavings of a pair.
#[derive(Clone)]
pub(crate) struct Question {
    pub(crate) pair: Pair,
    criteria: Criteria,
    /// The limit of an execution.
    steps: u64,
}

/// An interleaving that goes wrong, and that replays.
pub(crate) struct Shown {
    pub(crate) question: Question,
    pub(crate) contract: Contract,
    /// With this one failure.
    pub(crate) explored: Explored,
    /// The two calls, in each serial order.
    pub(crate) controls: [[Call; 2]; 2],
    /// See [`Criteria::is_precaution`].
    pub(crate) is_precaution: bool,
}

pub(crate) enum Answer {
    /// A serial order fails or waits, or an argument is gone.
    Unrepeatable,
    /// The time or the steps ran out before an interleaving had ended, its failure did not replay, or no failure could be attributed.
    Undecided,
    Passed(Pass),
    Shown(Box<Shown>),
}

/// The result of a search of interleavings.
pub(crate) enum Searched {
    Undecided,
    Clean,
    Failed(Box<Explored>),
}

impl Bench {
    /// Calls `work` with the runner of a request.
    pub(crate) fn run<T>(&self, request: &Request, work: impl FnOnce(&Runner<'_>) -> T) -> T {
        let arguments = &[&self.arguments[..], &[request.to_string().into()]].concat();
        let (subject, gated, setup) = (Arc::clone(&self.subject), Arc::clone(&self.gated), self.setup.clone());
        let surroundings = self.surroundings.clone();
        work(&Runner { subject, gated, arguments, surroundings, setup, limits: self.limits, end: self.end, observer: &|_| () })
    }

    /// A hash that tells a pair from the others of the same program.
    pub(crate) fn identity(&self, pair: &Pair) -> u64 {
        fnv1a(format!("{:?} {}", self.arguments, Request::Pair(pair.clone())).as_bytes())
    }

    /// The one execution of a survey or a serial order.
    pub(crate) fn trace(&self, code: &Code, request: &Request) -> Result<(Explored, Run), Failure> {
        let (explored, records) = self.run(request, |runner| runner.trace(&runner.setup().by(Name::Random).times(1).unsimplified()))?;
        Ok((explored, Run::read(code, &records)))
    }

    /// Traces both serial orders. The error is the answer if they do not both pass.
    fn serial(&self, code: &Code, pair: &Pair, tests_thread: ThreadId) -> Result<Result<Serial, Answer>, Failure> {
        let (mut controls, mut outcomes, mut steps) = (Vec::new(), Vec::new(), SPARE_STEPS);
        for order in [Order::After, Order::Before] {
            let (explored, mut run) = self.trace(code, &Request::Pair(Pair { order, ..pair.clone() }))?;
            // A worker's other turns are traced too.
            run.calls.retain(|call| !call.id.is_turn() || call.id == pair.at);
            run.calls.sort_by_key(|call| call.thread != tests_thread);
            match <[Call; 2]>::try_from(run.calls) {
                _ if explored.timed_out => return Ok(Err(Answer::Undecided)),
                Ok(calls) if !run.outcomes.is_empty() && !calls[1].uses_frames_of(&calls[0]) => controls.push(calls),
                _ => return Ok(Err(Answer::Unrepeatable)),
            }
            steps += 2 * explored.steps;
            outcomes.push(run.outcomes);
        }
        Ok(Ok(Serial { controls: controls.try_into().expect("there are two orders"), outcomes, steps }))
    }

    pub(crate) fn answer(&self, code: &Code, survey: &Survey, candidate: &Candidate<'_>, unknown: Unknown) -> Result<Answer, Failure> {
        if candidate.pair.blocks.len() > MOST_BLOCKS {
            return Ok(Answer::Unrepeatable);
        }
        let mut written = if candidate.is_static_only { Vec::new() } else { candidate.outputs(code, survey) };
        let (pair, Serial { controls, outcomes, steps }) = loop {
            let outputs = written.iter().map(|own| own.output).collect();
            let pair = Pair { forks: self.forks, child: self.child, later: LATER_CALLS, outputs, ..candidate.pair.clone() };
            let serial = match self.serial(code, &pair, candidate.calls[0].thread)? {
                Ok(serial) => serial,
                Err(answer) => return Ok(answer),
            };
            if written.extract_if(.., |own| !own.is_in(&serial.controls)).count() == 0 {
                break (pair, serial);
            }
        };
        let mut criteria = match Criteria::of(code, survey, candidate, &controls) {
            Ok(criteria) => criteria,
            Err(pass) => return Ok(Answer::Passed(pass)),
        };
        if unknown == Unknown::Guarded {
            criteria.harmful = std::mem::take(&mut criteria.doubtful);
            criteria.is_races_only |= criteria.contract == Contract::Unknown && !criteria.harmful.is_empty();
        }
        // The test's own checks may reject the extra call. It runs only as far as it does in both serial orders.
        let later = outcomes[0].len().min(outcomes[1].len()) - 1;
        let pair = match u32::try_from(later) {
            Ok(calls) if criteria.compares => Pair { later: calls, outcomes: outcomes.iter().map(|all| all[later]).collect(), ..pair },
            _ => Pair { later: 0, ..pair },
        };
        // Only a fork spares the race detector the way to the pair.
        let (has_race, contract) = (!criteria.harmful.is_empty(), criteria.contract);
        let question = Question { pair: Pair { forks: pair.forks || has_race, ..pair }, criteria, steps };
        Ok(match self.search(&question, has_race.then_some(BESIDE_RACE))? {
            Searched::Undecided => Answer::Undecided,
            Searched::Clean => Answer::Passed(question.criteria.pass),
            Searched::Failed(explored) => {
                let is_precaution = question.criteria.is_precaution(explored.found.failures[0].kind);
                Answer::Shown(Shown { question, contract, explored: *explored, controls, is_precaution }.into())
            }
        })
    }

    /// The search that found a witness, on another build. A failure gets the whole time, so that load cannot hide it.
    pub(crate) fn search_again(&self, shown: &Shown) -> Result<Searched, Failure> {
        self.search(&shown.question, (shown.explored.found.failures[0].kind == FailureKind::DataRace).then_some(BESIDE_RACE))
    }

    /// Looks for a failure, at most for a `brief` time if there is one, and then for a harmful race.
    fn search(&self, question @ Question { criteria, .. }: &Question, brief: Option<Duration>) -> Result<Searched, Failure> {
        self.run(&Request::Pair(question.pair.clone()), |runner| {
            let setup = |(name, executions): (Name, u64)| runner.setup().by(name).times(executions).cut_at(question.steps).unsimplified();
            let (time, mut is_decided, mut has_doubt) = (brief.or(runner.limits.whole), false, false);
            // The gate revokes a hold of very many steps, and their schedule is slow to explain. A coarse one has few.
            let is_coarse = criteria.conflicts > LONG_CALL && !criteria.harmful.is_empty();
            let detecting = Setup { races: true, ..if is_coarse { setup(RACE_SEARCH).with(Feature::Coarse) } else { setup(RACE_SEARCH) } };
            for search in SEARCHES.into_iter().filter(|_| !criteria.is_races_only && !is_coarse) {
                let explored = runner.clone().lasting(time).search(&setup(search).until(End::FirstFailure))?;
                if let Some(found) = explored.found.failures.iter().find(|found| is_failure(found)) {
                    match replayed(runner, found.clone(), explored)? {
                        Searched::Undecided => has_doubt = true,
                        failed => return Ok(failed),
                    }
                    continue;
                }
                is_decided |= has_ended(&explored);
                if explored.is_exhaustive() || (explored.timed_out && brief.is_some()) {
                    break;
                }
            }
            // Each race comes with a schedule, which is dear for long calls. Mostly the first one will do.
            for end in [End::FirstFailure, End::Strategy].into_iter().filter(|_| !criteria.harmful.is_empty()) {
                let explored = runner.search(&detecting.clone().until(end))?;
                let names = |found: &FoundFailure, sites: &BTreeSet<SiteKey>| {
                    found.details.iter().any(|message| matches!(message, Message::Access(access) if sites.contains(&access.site)))
                };
                let mut races = explored.found.failures.iter().filter(|found| found.kind == FailureKind::DataRace);
                if let Some(found) = races.find(|found| names(found, &criteria.harmful) && names(found, &criteria.writers)) {
                    return replayed(runner, found.clone(), explored);
                }
                is_decided = has_ended(&explored);
                if explored.found.failures.is_empty() {
                    break;
                }
            }
            Ok(if is_decided && !has_doubt { Searched::Clean } else { Searched::Undecided })
        })
    }
}

fn replayed(runner: &Runner<'_>, found: FoundFailure, mut explored: Explored) -> Result<Searched, Failure> {
    let again = Runner { end: None, ..runner.clone() }.replay(&found, explored.habits())?.found;
    let replays = again.divergence.is_none() && again.failures.iter().any(|other| (other.kind, other.site) == (found.kind, found.site));
    explored.found.failures = vec![found];
    Ok(if replays { Searched::Failed(explored.into()) } else { Searched::Undecided })
}
