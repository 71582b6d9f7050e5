//! Compares a type without and with a patch: first on one thread, then in concurrent scenarios around the operations that the patch changes.

use std::collections::BTreeSet;

use fastrand::Rng;

use super::alone::{returns, uniform};
use super::calibration::{Calibrated, calibrate};
use super::difference::{Compared, Difference, Pair, Version, plan};
use super::engine::{Mode, Pace};
use super::generator::Generator;
use crate::calls::{Api, Domain, OperationId};
use crate::rules::Mark;
use crate::scenario::{Lane, Plan, Scenario};

/// So many scenarios of each kind are drawn, unless the budget ends first.
const SEQUENCES: usize = 300;
const CONCURRENT: usize = 400;
/// The shares of the budget at which calibration, and the scenarios on one thread, end.
const CALIBRATED_AT: f64 = 0.1;
const SEQUENCES_END_AT: f64 = 0.4;

/// What a patch means for the operations.
#[doc(hidden)]
#[derive(Clone, Debug, Default)]
pub struct Aim {
    /// Those that run changed code.
    pub changed: BTreeSet<OperationId>,
    /// Those that use its data.
    pub users: BTreeSet<OperationId>,
    /// Those that now initialize or destroy a lock, and so are no longer ordinary calls.
    pub life_cycle: BTreeSet<OperationId>,
    /// Whether a callback may have come under a mutex. Callbacks then call back in.
    pub suspects_callbacks: bool,
}

/// What a comparison has shown.
#[doc(hidden)]
#[derive(Clone, Debug, Default)]
pub struct Comparison {
    /// The legal scenarios on one thread.
    pub sequential: u64,
    /// Those on several.
    pub concurrent: u64,
    /// The difference that has ended it.
    pub regression: Option<Difference>,
    /// One that may rest on a misuse.
    pub doubtful: Option<Difference>,
    /// The failures that both versions have, one for each set of concurrent operations.
    pub left: Vec<Difference>,
    /// Scenarios that passed and that likely take different paths: on one thread, and on several.
    pub samples: [Vec<Plan>; 2],
}

struct Comparing<'a> {
    pair: Pair<'a>,
    generator: Generator<'a>,
    spent: &'a dyn Fn() -> f64,
    seen: BTreeSet<Scenario>,
    found: Comparison,
}

/// `spent` gives the share of the budget that the runs of both versions have used. `None` if no object can be made.
#[doc(hidden)]
pub fn compare(api: &Api, aim: &Aim, seed: u64, [before, after]: [&mut dyn Version; 2], spent: &dyn Fn() -> f64) -> Option<Comparison> {
    let mut calibrated = Some(calibrate(api, before, &|| spent() > CALIBRATED_AT)).filter(|calibrated| !calibrated.makers.is_empty())?;
    let Calibrated { calls, writers, readers, .. } = &mut calibrated;
    [calls, writers, readers].into_iter().for_each(|list| list.retain(|id| !aim.life_cycle.contains(id)));
    let concurrent: Vec<_> = calibrated.calls.iter().copied().filter(|id| !api.is(*id, Mark::NotConcurrent)).collect();
    let generator = Generator { api, calibrated: &calibrated, concurrent: &concurrent, random: &mut Rng::with_seed(seed) };
    let mut comparing =
        Comparing { pair: Pair { api, before, after }, generator, spent, seen: BTreeSet::new(), found: Comparison::default() };
    comparing.sequences(aim);
    comparing.schedules(aim);
    Some(comparing.found)
}

/// Those of some operations that are aimed at. If none is, the changed code runs in a thread of the object or behind a pointer, and any may lead there.
fn aimed(all: &[OperationId], aim: &BTreeSet<OperationId>) -> Vec<OperationId> {
    let own: Vec<_> = all.iter().copied().filter(|id| aim.contains(id)).collect();
    if own.is_empty() { all.to_vec() } else { own }
}

impl Comparing<'_> {
    fn sequences(&mut self, aim: &Aim) {
        let (api, calls) = (self.pair.api, &self.generator.calibrated.calls);
        let (changed, mut results) = (aimed(calls, &aim.changed), BTreeSet::new());
        let reenters = aim.suspects_callbacks && api.operations.iter().any(|operation| operation.takes(&Domain::Callback));
        for _ in 0..SEQUENCES {
            if self.is_over(SEQUENCES_END_AT) {
                return;
            }
            let (mut scenario, random) = (self.generator.sequence(&changed), &mut self.generator.random);
            scenario.nested = random.choice(calls).filter(|_| reenters && random.bool()).map(|id| uniform(api, *id, 1));
            let Some((plan, given)) = self.made_legal(&mut scenario).filter(|_| self.count(scenario)) else { continue };
            self.found.sequential += 1;
            // Results that begin alike mostly come from one path.
            let own = plan.steps.iter().zip(given).map(|(step, result)| (step.call.operation, result.chars().take(2).collect::<String>()));
            if own.filter(|result| changed.contains(&result.0) && results.insert(result.clone())).count() > 0
                || self.found.sequential.is_power_of_two()
            {
                self.found.samples[0].push(plan);
            }
        }
    }

    /// Takes out the calls at which the original fails or blocks. Returns the plan of the rest, with its results.
    fn made_legal(&mut self, scenario: &mut Scenario) -> Option<(Plan, Vec<String>)> {
        loop {
            let plan = plan(self.pair.api, scenario)?;
            let mut run = self.pair.before.run(&plan, Mode::Ordered(&[], Pace::Settled));
            if returns(&run) {
                return Some((plan, run.outcomes.swap_remove(0).results));
            }
            let at = *run.fault?.open.first()?;
            match plan.steps.get(at)?.lane {
                Lane::Observer => _ = scenario.observers.remove(plan.steps[..at].iter().filter(|step| step.lane == Lane::Observer).count()),
                _ => _ = scenario.destroy.take()?,
            }
        }
    }

    /// In each round, each changed operation meets each user of its data.
    fn schedules(&mut self, aim: &Aim) {
        let [changed, users] = [&aim.changed, &(&aim.changed | &aim.users)].map(|aim| aimed(self.generator.concurrent, aim));
        let pairs: BTreeSet<_> = changed.iter().flat_map(|one| users.iter().map(move |other| [*one.min(other), *one.max(other)])).collect();
        let mut pairs = Vec::from_iter(pairs);
        self.generator.random.shuffle(&mut pairs);
        for (number, pair) in pairs.iter().cycle().take(CONCURRENT).enumerate() {
            if self.is_over(1.0) {
                return;
            }
            let scenario = Scenario { nested: None, ..self.generator.scenario(*pair, (number / pairs.len()) as u64) };
            if let Some(plan) = plan(self.pair.api, &scenario).filter(|_| self.count(scenario)) {
                self.found.concurrent += 1;
                self.found.samples[1].push(plan);
            }
        }
    }

    /// Compares a scenario, and keeps what it shows. Returns whether it is new and legal.
    fn count(&mut self, scenario: Scenario) -> bool {
        if !self.seen.insert(scenario.clone()) {
            return false;
        }
        let (api, found) = (self.pair.api, &mut self.found);
        match self.pair.compare(&scenario) {
            Compared::Illegal => return false,
            Compared::Same => {}
            Compared::Left(left) if found.left.iter().any(|known| known.finding.operations().is_subset(&left.finding.operations())) => {}
            Compared::Left(left) => found.left.push(left),
            Compared::New(difference) if found.doubtful.is_some() && difference.is_doubtful(api) => {}
            Compared::New(difference) => match self.pair.minimized(difference) {
                difference if difference.is_doubtful(api) => found.doubtful = Some(difference),
                difference => found.regression = Some(difference),
            },
        }
        true
    }

    fn is_over(&self, share: f64) -> bool {
        self.found.regression.is_some() || (self.spent)() > share
    }
}
