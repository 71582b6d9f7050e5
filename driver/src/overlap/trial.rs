//! Runs one pair of calls: both serial orders as the control, and then their interleavings.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::sync::Arc;
use std::time::{Duration, Instant};

use explorer::strategy::config::Name;
use explorer::target::found::FoundFailure;
use explorer::target::habits::Feature;
use explorer::target::message::{Message, messages};
use explorer::target::setup::{End, Setup};
use explorer::target::surroundings::Surroundings;
use explorer::target::watch::{Explored, Limits};
use inference::overlap::candidates::{Candidate, MOST_BLOCKS};
use inference::overlap::code::Code;
use inference::overlap::contract::{self, Contract};
use inference::overlap::first_use::FirstUse;
use inference::overlap::footprint::Call;
use inference::overlap::meeting::{Meeting, harmful, have_racing_callbacks};
use inference::overlap::survey::Survey;
use inference::overlap::trace::Run;
use model::ids::{SiteKey, ThreadId};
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

/// What is done with pairs whose contract is not known. An initialization is run either way.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Unknown {
    Run,
    Counted,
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
    /// The sites at which a data race is harmful.
    harmful: BTreeSet<SiteKey>,
    /// The sites of the conflicting writes. A site of `harmful`, such as a copy, may also race on other memory.
    writers: BTreeSet<SiteKey>,
    /// Whether only those count, since a failure may come from the test's callbacks or from an object that must not be shared.
    is_races_only: bool,
    /// The limit of an execution.
    steps: u64,
    is_long: bool,
}

/// An interleaving that goes wrong, and that replays.
pub(crate) struct Shown {
    pub(crate) question: Question,
    pub(crate) contract: Contract,
    /// With this one failure.
    pub(crate) explored: Explored,
    /// The two calls, in each serial order.
    pub(crate) controls: [[Call; 2]; 2],
    /// Whether it is of an initialization of static data that need not be a bug: nothing allows the overlap, or a race is all that it has shown.
    pub(crate) is_precaution: bool,
}

pub(crate) enum Answer {
    /// A serial order fails or waits, or an argument is gone.
    Unrepeatable,
    /// The time or the steps ran out before an interleaving had ended, its failure did not replay, or no failure could be attributed.
    Undecided,
    /// The calls were tried only as an initialization, and are none.
    NotAllowed,
    Clean,
    /// No witness was found, but the calls race, or their results were not compared. A similar build may have one.
    Tolerated,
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
        self.surroundings
            .enter(|| work(&Runner { subject, gated, arguments, setup, limits: self.limits, end: self.end, observer: &|_| () }))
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
        let orders = Meeting::of_orders(&controls).map(|meeting| candidate.part_of(survey, meeting));
        let observed = orders.iter().filter(|meeting| meeting.can_interleave());
        let Some(observed) =
            observed.map(|meeting| contract::observed(code, survey, candidate.calls, candidate.shares_object, meeting)).max()
        else {
            return Ok(Answer::Clean);
        };
        if candidate.is_static_only && orders.iter().flat_map(Meeting::unprotected).all(|access| survey.constant.overlaps(access.range)) {
            return Ok(Answer::Tolerated);
        }
        let first_use = FirstUse::of(survey, &orders);
        let contract = if candidate.contract == Contract::Declared || candidate.is_first_use_only { candidate.contract } else { observed };
        let initialization = first_use.as_ref().filter(|own| own.is_static && (contract == Contract::Unknown || !own.recurs));
        if candidate.is_first_use_only && initialization.is_none() && unknown == Unknown::Counted {
            return Ok(Answer::NotAllowed);
        }
        // The test's own checks may reject the extra call. It runs only as far as it does in both serial orders.
        let later = outcomes[0].len().min(outcomes[1].len()) - 1;
        // Both calls may get as far as the first of each order, as when both miss a cache. A mock that counts would reject that.
        let compares = candidate.compares_results
            && !have_racing_callbacks([&controls[0][0], &controls[1][1]])
            && !orders.iter().flat_map(|meeting| &meeting.0).any(|side| side.call.did.sees_threads || side.is_stepwise());
        let pair = match u32::try_from(later) {
            Ok(calls) if compares => Pair { later: calls, outcomes: outcomes.iter().map(|all| all[later]).collect(), ..pair },
            _ => Pair { later: 0, ..pair },
        };
        let is_races_only = candidate.is_static_only || controls.iter().any(|calls| have_racing_callbacks(calls.each_ref()));
        let accesses = orders.iter().flat_map(|meeting| &meeting.0).flat_map(|side| side.accesses());
        let writers = accesses.filter(|access| access.writes).map(|access| access.site).collect();
        let is_long = orders.iter().flat_map(|meeting| &meeting.0).any(|side| side.conflicts.len() > LONG_CALL);
        let mut harmful = harmful(&orders, &survey.constant);
        let is_race_enough = !harmful.is_empty();
        harmful.extend(first_use.iter().flat_map(|own| own.harmful(&orders)));
        // Only a fork spares the race detector the way to the pair.
        let pair = Pair { forks: pair.forks || !harmful.is_empty(), ..pair };
        let question = Question { pair, writers, harmful, is_races_only, steps, is_long };
        let is_strict =
            compares == candidate.compares_results && !is_races_only && orders.iter().flat_map(Meeting::unprotected).next().is_none();
        drop(orders);
        Ok(match self.search(&question, (!question.harmful.is_empty()).then_some(BESIDE_RACE))? {
            Searched::Undecided => Answer::Undecided,
            Searched::Clean if is_strict => Answer::Clean,
            Searched::Clean => Answer::Tolerated,
            Searched::Failed(explored) => {
                let is_weak = explored.found.failures[0].kind == FailureKind::DataRace && !is_race_enough;
                let is_precaution = initialization.is_some() && (candidate.is_first_use_only || (is_weak && contract != Contract::Unknown));
                Answer::Shown(Shown { question, contract, explored: *explored, controls, is_precaution }.into())
            }
        })
    }

    /// The search that found a witness, on another build. A failure gets the whole time, so that load cannot hide it.
    pub(crate) fn search_again(&self, shown: &Shown) -> Result<Searched, Failure> {
        self.search(&shown.question, (shown.explored.found.failures[0].kind == FailureKind::DataRace).then_some(BESIDE_RACE))
    }

    /// Looks for a failure, at most for a `brief` time if there is one, and then for a harmful race.
    fn search(&self, question: &Question, brief: Option<Duration>) -> Result<Searched, Failure> {
        self.run(&Request::Pair(question.pair.clone()), |runner| {
            let setup = |(name, executions): (Name, u64)| runner.setup().by(name).times(executions).cut_at(question.steps).unsimplified();
            let (time, mut is_decided, mut has_doubt) = (brief.or(runner.limits.whole), false, false);
            // The gate revokes a hold of very many steps, and their schedule is slow to explain. A coarse one has few.
            let is_coarse = question.is_long && !question.harmful.is_empty();
            let detecting = Setup { races: true, ..if is_coarse { setup(RACE_SEARCH).with(Feature::Coarse) } else { setup(RACE_SEARCH) } };
            for search in SEARCHES.into_iter().filter(|_| !question.is_races_only && !is_coarse) {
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
            for end in [End::FirstFailure, End::Strategy].into_iter().filter(|_| !question.harmful.is_empty()) {
                let explored = runner.search(&detecting.clone().until(end))?;
                let names = |found: &FoundFailure, sites: &BTreeSet<SiteKey>| {
                    messages(&found.details).any(|message| matches!(message, Message::Access(access) if sites.contains(&access.site)))
                };
                let mut races = explored.found.failures.iter().filter(|found| found.kind == FailureKind::DataRace);
                if let Some(found) = races.find(|found| names(found, &question.harmful) && names(found, &question.writers)) {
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
