//! Which stage comes next, for each goal.

use explorer::protocol::habits::{Feature, Habits, Request};
use explorer::protocol::machine::Pace;
use explorer::protocol::notes::Sign;
use explorer::protocol::page::Note;
use explorer::protocol::setup::{End, Setup};
use explorer::runner::watch::Explored;
use explorer::select::config::{Config, Name};
use explorer::systematic::iterative::Preemptions;
use model::memory::MemoryModel;
use model::prediction::direction::LONG_STEPS;

use super::observations::{Goal, Length, Observations, Stage, Step};
use crate::check::budget::{Budget, Share};
use crate::check::exploration::{MOST_STEPS, endless_after, fails, is_failure, misses_store};

/// The portfolio is worth its start if there is room for so many executions, and they have no more steps than it measures.
pub(super) const MANY: u32 = 50;
/// The executions of each sampler of a test.
const SAMPLES: u64 = 5_000;
/// Those that follow the portfolio, for what it cannot explore.
const SUPPLEMENT: u64 = 1000;

/// Strategies with their executions. Each runs if those before it were not enough.
type Ladder = &'static [(Name, u64)];

const SCENARIO: Ladder = &[(Name::Dpor, 80), (Name::Pos, 60)];
/// A plain test has scheduling points that the interpreter of scenarios has not, and lacks others.
const PLAIN_TEST: Ladder = &[(Name::Dpor, 2000), (Name::Pos, 5000), (Name::DepthFirst, 20_000)];
/// The default schedule shows whether it has threads.
const NEIGHBOR: Ladder = &[(Name::Pairs, 1), (Name::Pos, u64::MAX)];

/// The next stage of a search with the `whole` limits; `None` when it is over.
pub(crate) fn next(seen: &Observations, whole: &Budget) -> Option<Stage> {
    let stage = match seen.goal {
        Goal::Strategy => portfolio(seen, whole),
        Goal::Supplements => weak_memory(seen, whole).filter(|_| seen.steps.is_empty()).or_else(|| running_clock(seen, whole)),
        Goal::Portfolio => program(seen, whole).or_else(|| running_clock(seen, whole)),
        Goal::Test => test(seen, whole),
        Goal::BusyTest => samplers(seen, whole, Pace::Busy),
        Goal::PollingTest => samplers(seen, whole, Pace::Free),
        Goal::SampledTest => sampled_test(seen, whole),
        Goal::PastFailures { is_timed: false } if seen.length.is_short() && !reuses_threads(seen) => portfolio(seen, whole),
        Goal::PastFailures { .. } if seen.steps.is_empty() => {
            stage(Step::Named, sampling(seen, Name::Pos).at(Pace::Busy), whole.at_most(SAMPLES))
        }
        Goal::Scenario { is_sampled } if !seen.is(|done| done.is_exhaustive() || !done.found.failures.is_empty()) => {
            climb(seen, whole, &SCENARIO[is_sampled.into()..])
        }
        Goal::PlainTest if !seen.is(fails) => climb(seen, whole, PLAIN_TEST),
        Goal::Neighbor if !seen.is(|done| fails(done) || done.threads <= 1 || whole.executions == Some(1)) => climb(seen, whole, NEIGHBOR),
        _ => None,
    }?;
    Some(Stage { setup: stage.setup.in_model(seen.model), ..stage })
}

/// The share of the C11 model comes first, since the sequential search may never end. But it comes last if time is only a safety limit,
/// so that it can have what that search leaves.
fn portfolio(seen: &Observations, whole: &Budget) -> Option<Stage> {
    let setup = seen.setup.clone();
    match (&seen.steps[..], &seen.result) {
        // Prediction knows only the order of steps.
        ([], _) if seen.model == MemoryModel::C11 => stage(Step::Named, setup, *whole),
        ([], _) if !has_share(seen) || whole.has_safety_limit() => stage(Step::Sequential, setup, *whole),
        ([], _) => stage(Step::Sequential, setup.with(Request::UntilWeak), *whole),
        ([Step::Sequential], _) => weak_memory(seen, whole),
        ([_, Step::WeakMemory], Some(weak)) if seen.is_postponed => {
            // A missed store may stand for a plain interleaving, which is easier to understand.
            if setup.end == End::FirstFailure && weak.found.failures.iter().any(|found| is_failure(found) && misses_store(found)) {
                return stage(Step::Alternative, setup, whole.share(Share::Recheck { schedules: weak.counts.schedules }));
            }
            stage(Step::Sequential, setup, whole.after(seen.used))
        }
        _ => None,
    }
}

/// What follows a sequential search of a program with weaker orders.
fn weak_memory(seen: &Observations, whole: &Budget) -> Option<Stage> {
    let setup = seen.setup.clone().in_model(MemoryModel::C11);
    match &seen.result {
        Some(done) if !done.shows(Sign::WeakOrders) || done.has(Feature::C11) => None,
        _ if seen.model == MemoryModel::C11 => stage(Step::Instead, setup, *whole),
        _ if seen.is(fails) || !has_share(seen) => None,
        _ => stage(Step::WeakMemory, setup, whole.share(Share::OnTop { used: seen.used })),
    }
}

fn has_share(seen: &Observations) -> bool {
    seen.model == MemoryModel::Auto && seen.setup.strategy.name == Name::Portfolio && !seen.setup.reads_from
}

/// Only a sampler can give a new thread the number of one that has ended.
fn program(seen: &Observations, whole: &Budget) -> Option<Stage> {
    let (setup, is_cut) = (seen.setup.clone(), seen.is(|done| done.shows(Note::TooManyThreads) && !fails(done) && !done.timed_out));
    match seen.steps[..] {
        [] => stage(Step::Portfolio, setup, *whole),
        [_] if is_cut && setup.strategy.name == Name::Portfolio => {
            stage(Step::Reusing, setup.by(Name::Pos).with(Feature::ReusesThreads), whole.after(seen.used).at_most(SUPPLEMENT))
        }
        _ => None,
    }
}

/// Time stands still between the steps of the default machine. What that hides shows on the busy one, where `test` looks too.
fn running_clock(seen: &Observations, whole: &Budget) -> Option<Stage> {
    let Setup { strategy, reads_from, .. } = &seen.setup;
    let is_default = strategy.name == Name::Portfolio && strategy.preemptions == Preemptions::Unlimited && !reads_from;
    let is_hidden = seen.is(|done| (done.shows(Note::LateTime) || done.shows(Sign::ClockReads)) && !fails(done) && !done.has_hung());
    let share = whole.share(Share::OnTop { used: seen.used }).at_most(SUPPLEMENT);
    stage(Step::Alternative, seen.setup.clone().by(Name::Pos).with(Request::StopsAtOnce).at(Pace::Busy), share)
        .filter(|_| is_default && is_hidden && !seen.steps.contains(&Step::Alternative))
}

/// A small test is often done after a few schedules of DPOR, which the portfolio would reach only after its samplers. A stress test is
/// sampled to its end, however many steps that takes: the portfolio would spend its few executions on measuring and predicting.
fn test(seen: &Observations, whole: &Budget) -> Option<Stage> {
    let (setup, rest) = (seen.setup.clone(), whole.after(seen.used));
    match (&seen.steps[..], seen.length) {
        ([], Length::Short) => stage(Step::Opening, setup.by(Name::Dpor), whole.share(Share::Opening)),
        ([], Length::Unknown) => measure(sampling(seen, Name::Random), whole.share(Share::Measure)),
        ([Step::Opening], _) if seen.is(|done| ends_too_soon(done) && !fails(done)) => {
            stage(Step::Named, sampling(seen, Name::Pos), rest.at_most(SAMPLES))
        }
        ([Step::Opening], _) if seen.is(|done| done.is_exhaustive() && !done.timed_out) => weak_memory(seen, whole),
        (steps, _) if seen.is(fails) || !matches!(steps, [] | [Step::Opening | Step::Measure]) => None,
        (_, Length::Unknown) => None,
        ([_], Length::Takes(_, one)) if rest.time.is_some_and(|left| left < one) => None,
        (_, Length::Beyond(_)) => stage(Step::Named, setup.by(Name::Pos).cut_at(LONG_STEPS as u64), rest),
        (_, Length::Takes(steps, one)) if steps > MOST_STEPS || !rest.fits(MANY, one) => {
            stage(Step::Named, sampling(seen, Name::Pos), rest)
        }
        _ if reuses_threads(seen) => stage(Step::Named, sampling(seen, Name::Pos), rest.at_most(SAMPLES)),
        _ => stage(Step::Portfolio, setup, rest),
    }
}

/// The systematic searches do not know that one step can make another thread's timer due, and never leave a loop that counts its polls.
fn samplers(seen: &Observations, whole: &Budget, pace: Pace) -> Option<Stage> {
    let by = |name| sampling(seen, name).at(pace);
    let samplers: &[Name] = match seen.length {
        _ if seen.is(fails) => &[],
        // A test that waits for its timers is longer here.
        length if !length.is_short() && seen.steps.is_empty() => return measure(by(Name::Pos), *whole),
        Length::Unknown | Length::Beyond(_) => &[],
        Length::Takes(_, one) if !whole.fits(MANY, one) => &[Name::Random],
        _ if reuses_threads(seen) => &[Name::Random],
        _ => &[Name::Pairs, Name::Pos, Name::Pct { depth: 3 }],
    };
    let done = seen.steps.iter().filter(|&&step| step == Step::Named).count();
    // The first sampler shows whether the C11 model is due its share.
    let is_first = done == 1 && seen.steps.ends_with(&[Step::Named]);
    if is_first && seen.model == MemoryModel::Auto && seen.is(|done| done.shows(Sign::WeakOrders) && !fails(done)) {
        let share = whole.share(Share::OnTop { used: seen.used });
        return stage(Step::Alternative, by(Name::Pos).in_model(MemoryModel::C11), share.at_most(SAMPLES));
    }
    let name = *samplers.get(done)?;
    let share = Share::Sampler { parts: 1, of: u32::try_from(samplers.len() - done).ok()? };
    stage(Step::Named, by(name), whole.after(seen.used).share(share).at_most(SAMPLES))
}

/// The first schedule shows after how many steps another one has hung. A minimizer could not keep the sample of a schedule that it changes.
fn sampled_test(seen: &Observations, whole: &Budget) -> Option<Stage> {
    let sampler = Setup { races: false, ..sampling(seen, Name::Random).at(Pace::Idle).with(Habits::SAMPLED_STEPS).unsimplified() };
    match (&seen.steps[..], seen.length) {
        _ if seen.is(fails) => None,
        ([], _) => measure(sampler, *whole),
        ([Step::Measure], Length::Takes(..)) => {
            let strategy = Config { seed: sampler.strategy.seed.wrapping_add(1), ..sampler.strategy };
            stage(Step::Named, Setup { strategy, ..sampler }, whole.after(seen.used).at_most(SAMPLES))
        }
        _ => None,
    }
}

fn climb(seen: &Observations, whole: &Budget, ladder: Ladder) -> Option<Stage> {
    let &(name, executions) = ladder.get(seen.steps.len())?;
    stage(Step::Instead, seen.setup.clone().by(name), whole.at_most(executions))
}

/// Whether a systematic search has taken steps for independent that a prebuilt library orders.
fn ends_too_soon(done: &Explored) -> bool {
    done.is_exhaustive() && done.shows(Note::UnseenAtomics)
}

fn reuses_threads(seen: &Observations) -> bool {
    seen.setup.has(Feature::ReusesThreads)
}

/// A sampler that runs each schedule to its end, unless that takes far more steps than are known to suffice.
fn sampling(seen: &Observations, name: Name) -> Setup {
    seen.setup.clone().by(name).with(Request::StopsAtOnce).cut_at(match seen.length {
        Length::Short | Length::Ordinary => MOST_STEPS,
        Length::Takes(steps, _) => endless_after(steps),
        Length::Unknown | Length::Beyond(_) => u64::MAX,
    })
}

/// One schedule to its end, or until the time is over.
fn measure(sampler: Setup, budget: Budget) -> Option<Stage> {
    stage(Step::Measure, sampler.cut_at(u64::MAX), budget.at_most(1))
}

fn stage(step: Step, setup: Setup, budget: Budget) -> Option<Stage> {
    Some(Stage { step, setup: setup.times(budget.executions), time: budget.time })
}
