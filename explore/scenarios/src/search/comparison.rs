//! Compares a type without and with a patch: first on one thread, then in concurrent scenarios around the operations that the patch changes.

use std::collections::{BTreeMap, BTreeSet};

use fastrand::Rng;

use super::aim::{Aim, pairs};
use super::alone::{returns, uniform};
use super::calibration::{Calibrated, calibrate};
use super::difference::{Compared, Difference, Pair, Version, plan};
use super::engine::{Mode, Pace};
use super::generator::Generator;
use crate::calls::{Api, Domain, OperationId};
use crate::rules::Mark;
use crate::scenario::{Call, Lane, Plan, Scenario};

/// So many scenarios of each kind are drawn, unless the budget ends first.
const SEQUENCES: usize = 300;
const CONCURRENT: usize = 200;
/// The shares of the budget at which calibration, and the scenarios on one thread, end.
const CALIBRATED_AT: f64 = 0.1;
const SEQUENCES_END_AT: f64 = 0.4;

/// What a comparison has shown.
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
    /// The test's failure in a scenario, with the patch as without. That ends it too.
    pub same_bug: Option<Difference>,
    /// Another failure of both versions, among calls that do not race.
    pub other_bug: Option<Difference>,
    /// The scenarios that race in both, one for each set of operations.
    pub races: Vec<Difference>,
    /// Scenarios that passed and that likely take different paths: on one thread, and on several.
    pub samples: [Vec<Plan>; 2],
}

struct Comparing<'a> {
    pair: Pair<'a>,
    aim: &'a Aim,
    /// For an operation and a way to make the object, the shortest sequence at whose end it waits.
    blocked: BTreeMap<(OperationId, Call), Scenario>,
    generator: Generator<'a>,
    seen: BTreeSet<Scenario>,
    found: Comparison,
}

/// `spent` gives the share of the budget that the runs of both versions have used. `None` if no object can be made.
pub fn compare(api: &Api, aim: &Aim, seed: u64, [before, after]: [&mut dyn Version; 2], spent: &dyn Fn() -> f64) -> Option<Comparison> {
    let mut calibrated = Some(calibrate(api, before, &|| spent() > CALIBRATED_AT)).filter(|calibrated| !calibrated.makers.is_empty())?;
    let Calibrated { calls, writers, readers, .. } = &mut calibrated;
    [calls, writers, readers].into_iter().for_each(|list| list.retain(|id| !aim.life_cycle.contains(id)));
    let concurrent: Vec<_> = calibrated.calls.iter().copied().filter(|id| !api.is(*id, Mark::NotConcurrent)).collect();
    let generator = Generator { api, calibrated: &calibrated, concurrent: &concurrent, random: &mut Rng::with_seed(seed) };
    let mut comparing = Comparing {
        pair: Pair { api, spent, before, after },
        aim,
        blocked: BTreeMap::new(),
        generator,
        seen: BTreeSet::new(),
        found: Comparison::default(),
    };
    comparing.sequences();
    comparing.schedules();
    Some(comparing.found)
}

/// Those of some operations that are aimed at. If none is, the changed code runs in a thread of the object or behind a pointer, and any may lead there.
fn aimed(all: &[OperationId], aim: &BTreeSet<OperationId>) -> Vec<OperationId> {
    let own: Vec<_> = all.iter().copied().filter(|id| aim.contains(id)).collect();
    if own.is_empty() { all.to_vec() } else { own }
}

impl Comparing<'_> {
    fn sequences(&mut self) {
        let (api, aim, calls) = (self.pair.api, self.aim, &self.generator.calibrated.calls);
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
            let fault = run.fault?;
            let (step, earlier) = plan.steps.get(..=*fault.open.first()?)?.split_last()?;
            if step.lane != Lane::Observer {
                scenario.destroy.take()?;
                continue;
            }
            let at = earlier.iter().filter(|step| step.lane == Lane::Observer).count();
            let key = (step.call.operation, scenario.make.clone());
            if fault.kind.is_hang() && self.blocked.get(&key).is_none_or(|known| at < known.observers.len()) {
                self.blocked.insert(key, Scenario { observers: scenario.observers[..=at].to_vec(), ..scenario.clone() });
            }
            scenario.observers.remove(at);
        }
    }

    /// Three kinds take turns: the changed operations beside the test's own, beside each user of their data, and around calls that wait.
    fn schedules(&mut self) {
        let (aim, all) = (self.aim, self.generator.concurrent);
        let [changed, tested, users] =
            [&aim.changed, &aim.tested(), &(&aim.changed | &aim.users)].map(|aim| BTreeSet::from_iter(aimed(all, aim)));
        let mut lists = [&tested, &users].map(|others| Vec::from_iter(pairs(&changed, others)));
        lists.iter_mut().for_each(|list| self.generator.random.shuffle(list));
        let mut blocked = std::mem::take(&mut self.blocked);
        blocked.retain(|(waiter, _), _| all.contains(waiter));
        for number in 0..CONCURRENT {
            let generator = &mut self.generator;
            let waiting = generator.random.choice(&blocked).and_then(|((waiter, _), blocked)| {
                let waker = *generator.random.choice(if changed.contains(waiter) { &users } else { &changed })?;
                generator.waiting(blocked, waker)
            });
            let around = |list: &Vec<_>| Some(generator.scenario(list[number.checked_rem(list.len())?], (number / list.len()) as u64));
            for scenario in lists.each_ref().map(around).into_iter().chain([waiting]).flatten() {
                if self.is_over(1.0) {
                    return;
                }
                let scenario = Scenario { nested: None, ..scenario };
                if let Some(plan) = plan(self.pair.api, &scenario).filter(|_| self.count(scenario)) {
                    self.found.concurrent += 1;
                    self.found.samples[1].push(plan);
                }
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
            Compared::Left { race, other } => self.keep_left(race, other),
            Compared::New(difference) if found.doubtful.is_some() && difference.is_doubtful(api) => {}
            Compared::New(difference) => {
                let difference = self.pair.minimized(difference, |own| if let Compared::New(own) = own { Some(own) } else { None });
                if difference.is_doubtful(api) { &mut found.doubtful } else { &mut found.regression }.replace(difference);
            }
        }
        true
    }

    /// Keeps a failure of both versions if it says something of the patch.
    fn keep_left(&mut self, race: Option<Difference>, other: Option<Difference>) {
        let (api, aim, found) = (self.pair.api, self.aim, &mut self.found);
        let [race, other] = [race, other].map(|own| own.filter(|own| !own.is_doubtful(api)));
        let kept = |is_fit: fn(&Aim, &Difference, Option<&Difference>) -> bool| {
            move |own| if let Compared::Left { race, other } = own { other.filter(|own| is_fit(aim, own, race.as_ref())) } else { None }
        };
        match other {
            Some(own) if aim.is_same_bug(&own, race.as_ref()) => found.same_bug = Some(self.pair.minimized(own, kept(Aim::is_same_bug))),
            Some(own) if race.is_none() && found.other_bug.is_none() => {
                found.other_bug = Some(self.pair.minimized(own, kept(|_, _, race| race.is_none())))
            }
            _ => {}
        }
        let is_set_up = |id: &OperationId| aim.set_up.contains(id) && !api[*id].reach.synchronizes;
        let is_new = |own: &Difference| {
            let operations = own.finding.operations();
            !operations.iter().any(is_set_up) && found.races.iter().all(|known| !known.finding.operations().is_subset(&operations))
        };
        let new = race.filter(is_new);
        found.races.extend(new);
    }

    fn is_over(&self, share: f64) -> bool {
        self.found.regression.is_some() || self.found.same_bug.is_some() || (self.pair.spent)() > share
    }
}
