//! From the profile to the plan, which people can read before anything is changed.

pub(crate) mod collisions;
mod load;
mod lost;
mod sites;

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use capture::cache::Cache;
use inference::Optimization;
use inference::decide::{self, Decided, MutexCalls, Proposal, Sought, Target};
use inference::paper::Statistics;
use inference::witness::StoredWitness;
use model::certificate::Certificate;
use model::constraint::Constraint;
use model::ids::{LockId, SiteKey};
use model::observation::{Observations, Outcome};
use model::plan::{Mechanism, Plan, Risk};
use model::program::{Program, Uncovered};

use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::wording::readable;
use crate::build::extracted::extracted;
use crate::build::mechanisms::{Addresses, settle_mechanisms};
use crate::build::reliance::mutex_calls;
use crate::build::witnessed;
use crate::project::constraints::Stored;
use crate::project::linked::Linked;
pub use crate::project::plan_in;
use crate::project::profiles::Unusable;
use crate::project::settings::Settings;
use crate::project::{Project, certificate, layout, profiles};
pub use lost::refuse_changed;
pub(crate) use lost::{lost_protection, refuse_lost_repairs, voided};
use sites::{callees, sites_at};

/// The options of [`infer`] and [`explain`].
#[derive(Clone, Debug)]
pub struct Options {
    /// The program, built with `atomfix cc` and profiled.
    pub program: PathBuf,
    /// Profiles of other programs with the same code: build folders, or folders `PROGRAM.atomfix`.
    pub profiles: Vec<PathBuf>,
    /// The settings file; by default the nearest `atomfix.toml`.
    pub config: Option<PathBuf>,
    /// The run-time budget of the precautions in percent; by default that of the settings, or else of `repair`.
    pub max_overhead: Option<f64>,
    /// Thresholds and optimizations.
    pub repair: inference::Options,
    /// Whether to use the algorithm of the paper, with `repair.config`.
    pub paper: bool,
    /// Linkage names of functions that may block in ways that atomfix cannot see.
    pub blocking: Vec<String>,
}

impl Options {
    /// The defaults of `atomfix infer PROGRAM`.
    pub fn new(program: impl Into<PathBuf>) -> Self {
        Self {
            program: program.into(),
            profiles: Vec::new(),
            config: None,
            max_overhead: None,
            repair: inference::Options::default(),
            paper: false,
            blocking: Vec::new(),
        }
    }
}

/// A plan with what is known about it.
#[derive(Clone, Debug)]
pub struct Inferred {
    /// The locks to inject.
    pub plan: Plan,
    /// What the checker established.
    pub certificate: Certificate,
    /// What else a user should know.
    pub findings: Vec<String>,
    /// Code that was neither recorded nor locked.
    pub uncovered: Vec<Uncovered>,
    /// Counts of pairs, locks and operations.
    pub statistics: Statistics,
    /// The time budget that applied, in percent.
    pub max_overhead: f64,
    /// Functions that changed since they were profiled, and so lost their protection.
    pub changed: Vec<String>,
    /// Settings and constraints that had no effect.
    pub unused: Vec<String>,
}

/// The result of [`infer`].
#[derive(Clone, Debug)]
pub struct Planned {
    /// The plan, its certificate, findings and statistics.
    pub inferred: Inferred,
    /// Where the plan was stored.
    pub plan_path: PathBuf,
    /// Where the text of the certificate was stored.
    pub certificate_path: PathBuf,
}

/// Infers a plan from the program's profile, and stores it with its certificate.
pub fn infer(options: &Options, observer: Observer<'_>) -> Result<Planned, Failure> {
    let project = Project::open(&options.program, observer)?;
    let decision = Inputs::read(&project, &Linked::open(&project.program)?, options, observer)?.infer_shown(&[], observer)?;
    let plan_path = decision.store(&project, observer)?;
    let certificate_path = certificate::store(&project, &decision.plan, &decision.inferred.certificate)?;
    Ok(Planned { inferred: decision.inferred, plan_path, certificate_path })
}

/// The failures that the stored constraints of a program were verified against, if its inferred plan enforces all of these.
#[must_use]
pub fn repaired_failures(program: &Path, inferred: &Inferred) -> Vec<String> {
    let plan = &inferred.plan;
    let lacks_one = plan.refused.iter().any(|pair| pair.risk.is_some_and(Risk::ignores_budget));
    let stored = Project::of(program).constraints().ok().filter(|_| inferred.unused.is_empty() && !lacks_one);
    let verified = stored.into_iter().flatten().filter(|known| !known.precaution && !known.unverified);
    Vec::from_iter(verified.map(|known| known.failure).collect::<BTreeSet<_>>())
}

/// The failures whose stored repairs no search has verified.
#[must_use]
pub fn unverified_failures(program: &Path) -> BTreeSet<String> {
    let stored = Project::of(program).constraints().unwrap_or_default();
    let failures = |unverified| stored.iter().filter(move |own| !own.precaution && own.unverified == unverified).map(|own| &own.failure);
    failures(true).filter(|&failure| failures(false).all(|verified| verified != failure)).cloned().collect()
}

/// Explains what inference makes of the accesses at `place`: `FILE:LINE`, `FILE:LINE:COLUMN` or a site key. Stores no plan.
pub fn explain(options: &Options, place: &str, observer: Observer<'_>) -> Result<String, Failure> {
    let project = Project::open(&options.program, observer)?;
    let inputs = Inputs::read(&project, &Linked::open(&project.program)?, options, observer)?;
    let Inputs { program, observations, .. } = &inputs;
    if !inputs.paper {
        let sites = sites_at(program, place, |_| true)?;
        return inputs.locating(&[], |target| readable(&decide::explain(program, observations, &inputs.options(&[]), target, &sites)));
    }
    let inferred = inputs.by_paper();
    Ok(sites_at(program, place, |node| !node.accesses().is_empty())?
        .into_iter()
        .map(|site| readable(&inferred.explain(program, site)))
        .collect())
}

/// A plan with its classes, and what callers are told of it.
#[derive(Clone)]
pub(crate) struct Decision {
    pub(crate) plan: Plan,
    pub(crate) inferred: Inferred,
    /// What has changed, and so lost its protection.
    pub(crate) lost: Vec<String>,
}

impl Decision {
    /// Stores the plan, and reports what had no effect on it.
    pub(crate) fn store(&self, project: &Project, observer: Observer<'_>) -> Result<PathBuf, Failure> {
        self.inferred.unused.iter().for_each(|unused| observer(Event::Warning(unused)));
        project.store_plan(&self.plan, observer)
    }
}

type Instead<'a> = &'a dyn Fn(Unusable) -> Result<Observations, Failure>;

/// A program, its profile, and what the user and `fix` want of its plan.
pub(crate) struct Inputs {
    pub(crate) program: Program,
    pub(crate) observations: Observations,
    pub(crate) constraints: Vec<Stored>,
    /// The atomic operations that `fix` has strengthened.
    pub(crate) memory_orders: Vec<model::memory::Strengthened>,
    /// The time budget in percent.
    max_overhead: f64,
    /// The exclusions of the other profiled programs that lie in this one's code.
    borrowed: Vec<Stored>,
    /// The frontiers of the pairs that forced interleavings have implicated.
    implicated: BTreeSet<[SiteKey; 2]>,
    /// What overlapped calls have shown of its code.
    pub(crate) witnesses: Vec<inference::witness::Witness>,
    /// What production has logged in its code.
    collisions: Vec<model::collision::Collision>,
    /// What becomes of those.
    pub(crate) examined: Vec<inference::load::collided::Examined>,
    given: Options,
    settings: Settings,
    /// Linkage names, from the options and the settings.
    blocking: Vec<String>,
    changed: Vec<String>,
    /// The witnesses, collisions and memory orders whose code has changed.
    outdated: Vec<String>,
    build: String,
    linked: Linked,
    cache: Cache,
    addresses: Addresses,
    mutex_calls: MutexCalls,
    /// Whether the paper's algorithm applies: it was asked for, or the profile has nothing else to go by.
    pub(crate) paper: bool,
}

impl Inputs {
    pub(crate) fn read(project: &Project, linked: &Linked, options: &Options, observer: Observer<'_>) -> Result<Self, Failure> {
        Self::read_or(project, linked, options, observer, &|unusable| Err(unusable.failure))
    }

    /// The same for a file whose code may be in no profile. Also returns whether anything is known about that code.
    pub(crate) fn read_any(project: &Project, linked: &Linked, options: &Options, observer: Observer<'_>) -> Result<(Self, bool), Failure> {
        let is_profiled = Cell::new(true);
        let instead = |Unusable { failure, others }| {
            is_profiled.set(false);
            Ok(Observations { functions: others.ok_or(failure)?, ..Observations::default() })
        };
        let inputs = Self::read_or(project, linked, options, observer, &instead)?;
        let has_repairs = !inputs.collisions.is_empty() || !inputs.constraints.is_empty() || !inputs.memory_orders.is_empty();
        let is_known = is_profiled.get() || has_repairs || !inputs.outdated.is_empty() || !inputs.changed.is_empty();
        Ok((inputs, is_known))
    }

    /// `instead` gets the reason why there is no profile to use.
    fn read_or(
        project: &Project,
        linked: &Linked,
        options: &Options,
        observer: Observer<'_>,
        instead: Instead<'_>,
    ) -> Result<Self, Failure> {
        let settings = Settings::find(options.config.as_deref(), &project.program)?;
        observer(Event::Reading);
        let mut program = extracted(project, std::slice::from_ref(linked), observer)?;
        let blocking = [options.blocking.clone(), linkage_names(&program, &settings, observer)].concat();
        if let Some(name) = program.mark_blocking(&blocking).first() {
            return Err(Failure::usage(
                format!("--blocking {name}: nothing in this program calls a function of this name directly"),
                "write its linkage name; that of a C++ function begins with _Z (nm lists it)",
            ));
        }
        let witnesses = witnessed::applying(project, &options.profiles, (&program, linked), &settings)?;
        let mut outdated = lost::witnesses(project, &options.profiles, &program, observer)?;
        let (mut collisions, mut constraints, mut memory_orders, mut had) = (Vec::new(), Vec::new(), Vec::new(), BTreeSet::new());
        for own in [project].into_iter().chain(&layout::exported_as(project, &options.profiles)?) {
            load::warn_of_changes(own, &program, observer)?;
            let (fitting, lost) = collisions::stored(own, &program, observer)?;
            add_new(&mut collisions, fitting);
            outdated.extend(lost.iter().map(|lock| format!("the repair of {lock}")));
            add_new(&mut constraints, own.constraints()?);
            add_new(&mut memory_orders, own.memory_orders()?);
            had.extend(own.sharing_functions()?);
        }
        let observations = match project.profiles(&program, &options.profiles, &witnesses, observer) {
            Err(_) if !collisions.is_empty() && !project.is_profiled() && options.profiles.is_empty() => Observations::default(),
            found => found.or_else(instead)?,
        };
        if options.paper && observations.paper.runs.is_empty() {
            observer(Event::Warning("no run was profiled with --paper, so library calls and correlated variables get no locks"));
        }
        let (mut borrowed, mut implicated) = (Vec::new(), project.implicated());
        for other in profiles::owners(project, &options.profiles) {
            let sites = program.sites();
            let is_here = |all: &[SiteKey]| all.iter().all(|site| sites.contains_key(site));
            // An order holds for one program's threads only.
            let applies = |known: &Stored| !known.enforce.is_order() && is_here(&known.enforce.sites()) && !constraints.contains(known);
            borrowed.extend(other.constraints()?.into_iter().filter(applies));
            implicated.extend(other.implicated().into_iter().filter(|pair| is_here(pair)));
        }
        for lost in memory_orders.extract_if(.., |entry| program.functions.iter().all(|function| function.key != entry.function)) {
            observer(Event::Warning(&format!("a stronger memory order no longer applies, so run `atomfix fix` again: {}", lost.summary)));
            outdated.push(format!("the memory order of {}", lost.summary));
        }
        observer(Event::Inferring);
        let inputs = Self {
            collisions,
            outdated,
            examined: Vec::new(),
            memory_orders,
            paper: options.paper || (observations.runs.is_empty() && !observations.paper.runs.is_empty()),
            changed: profiles::warn_of_changes(&observations, &program, had, observer),
            constraints,
            borrowed,
            max_overhead: options.max_overhead.or(settings.max_overhead).unwrap_or(options.repair.max_overhead),
            implicated,
            witnesses,
            given: options.clone(),
            build: linked.capture.build.clone(),
            linked: linked.clone(),
            cache: project.cache(),
            addresses: Addresses::default(),
            mutex_calls: mutex_calls(&linked.capture)?,
            program,
            observations,
            settings,
            blocking,
        };
        inputs.with_collisions()
    }

    /// The options of inference with further constraints, which come last.
    fn options(&self, more: &[&Stored]) -> inference::Options {
        let given = self.given.repair.clone();
        let list = self.settings.rules.iter().map(|(_, rule)| rule.clone()).chain(given.rules.list).collect();
        let stored = || self.constraints.iter().chain(&self.borrowed);
        let enforce = |known: &Stored| known.enforce.clone();
        let pairs = stored().chain(more.iter().copied()).flat_map(Stored::pairs);
        inference::Options {
            max_overhead: self.max_overhead,
            rules: inference::Rules { list, readable },
            constraints: stored().map(enforce).chain(given.constraints).chain(more.iter().copied().map(enforce)).collect(),
            implicated: pairs.chain(&self.implicated | &given.implicated).collect(),
            ..given
        }
    }

    /// The stored precautions that no failure asks for as well. Further constraints are on trial, and count as repairs.
    fn tentative(&self, more: &[&Stored]) -> Vec<Constraint> {
        let (weak, mut firm): (Vec<&Stored>, Vec<&Stored>) =
            self.constraints.iter().chain(&self.borrowed).partition(|known| known.precaution);
        firm.extend(more);
        let pairs: BTreeSet<_> =
            firm.iter().flat_map(|known| known.pairs()).chain(&self.implicated | &self.given.repair.implicated).collect();
        let is_needed = |enforce: &Constraint| {
            let has_pair =
                matches!(enforce, Constraint::Exclusive(regions) if regions.iter().any(|one| pairs.contains(&[one.from, one.to])));
            has_pair || firm.iter().any(|known| known.enforce == *enforce)
        };
        weak.into_iter().map(|known| known.enforce.clone()).filter(|enforce| !is_needed(enforce)).collect()
    }

    /// Makes repairs of the stored precautions, for a search that is not to find their results again.
    pub(crate) fn keep_precautions_on(&mut self) {
        self.constraints.iter_mut().chain(&mut self.borrowed).for_each(|known| known.precaution = false);
    }

    /// Whether the results that a new constraint excludes are ones that no serial order gives.
    pub(crate) fn is_unserializable(&self, constraint: &Constraint) -> bool {
        decide::is_unserializable(&self.program, &self.observations, &self.options(&[]), constraint)
    }

    /// Runs inference with the passes at hand for its questions.
    fn locating<T>(&self, more: &[&Stored], run: impl FnOnce(Target<'_>) -> T) -> Result<T, Failure> {
        let failed = OnceLock::new();
        let locator = |sought: &[Sought]| {
            self.addresses.locate(&self.linked, sought, &self.cache).map_err(|error| failed.set(error)).unwrap_or_default()
        };
        let (mut target, tentative) = (Target::new(&locator, self.mutex_calls), self.tentative(more));
        (target.witnesses, target.tentative, target.collisions) = (&self.witnesses, &tentative, &self.collisions);
        let result = run(target);
        failed.into_inner().map_or(Ok(result), Err)
    }

    /// The ways to enforce some constraints.
    pub(crate) fn proposals(&self, constraints: Vec<Constraint>) -> Vec<Proposal> {
        if constraints.is_empty() {
            Vec::new()
        } else {
            decide::proposals(&self.program, &self.observations, &self.options(&[]), constraints)
        }
    }

    /// The pairs that experiments force, the riskiest first.
    pub(crate) fn suspects(&self) -> Vec<[SiteKey; 2]> {
        inference::pauses::suspects(&self.program, &self.observations, &self.options(&[]))
    }

    /// Forgets which interleavings the failing runs showed, so that the plan does not depend on the luck of the profile.
    pub(crate) fn without_statistics(mut self) -> Self {
        let failed = self.observations.runs.values_mut().filter(|run| run.outcome == Outcome::Failed);
        failed.for_each(|run| run.interleavings.clear());
        self
    }

    fn by_paper(&self) -> inference::paper::Inferred {
        inference::paper::infer(&self.program, &self.observations.profile().evidence(), &self.build, &self.given.repair.config)
    }

    fn unused(&self, decision: &Decided) -> Vec<String> {
        let rules = decision.unused_rules.iter().filter_map(|&n| self.settings.rules.get(n));
        let rules = rules.map(|(place, _)| format!("{place}: unused entry: it matches no pair of this program that can be interleaved"));
        let constraints = decision.unenforced.iter().filter_map(|&n| self.constraints.get(n));
        let lost = |known: &Stored| format!("a constraint no longer applies, so run `atomfix fix` again: {}", known.summary);
        let on = self.given.repair.config.optimizations;
        let off = Some(Optimization::Loops).filter(|&one| on.has(Optimization::Acquisitions) && !on.has(one));
        let idle = off.map(|one| format!("--no-opt {one} has no effect: only --paper has this optimization"));
        rules.chain(constraints.map(lost)).chain(idle).collect()
    }

    pub(crate) fn infer(&self) -> Result<Decision, Failure> {
        self.infer_with(&[])
    }

    /// The plan with further witnesses.
    pub(crate) fn infer_with_witnesses<'w>(&mut self, more: impl IntoIterator<Item = &'w StoredWitness>) -> Result<Decision, Failure> {
        let stored = self.witnesses.len();
        self.witnesses.extend(witnessed::located(&self.program, more));
        let decision = self.infer();
        self.witnesses.truncate(stored);
        decision
    }

    /// The plan with further constraints.
    pub(crate) fn infer_with(&self, more: &[&Stored]) -> Result<Decision, Failure> {
        self.infer_shown(more, &|_| ())
    }

    /// The same, with its progress.
    pub(crate) fn infer_shown(&self, more: &[&Stored], observer: Observer<'_>) -> Result<Decision, Failure> {
        let (options, begins) = (self.options(more), &|step| observer(Event::Deciding { step, steps: decide::STEPS }));
        let (mut plan, mut certificate, mut findings, statistics, unused): (Plan, _, _, _, _) = if self.paper {
            let inferred = self.by_paper();
            let has_more = !self.settings.rules.is_empty() || !self.constraints.is_empty();
            let unused =
                has_more.then(|| "the paper's algorithm uses neither the rules of atomfix.toml nor the constraints of `fix`".to_owned());
            (inferred.plan, inferred.certificate, inferred.findings, inferred.statistics, unused.into_iter().collect())
        } else {
            let decision =
                self.locating(more, |target| decide::infer(&self.program, &self.observations, &self.build, &options, target, begins))?;
            let (findings, unused) = ([&decision.findings[..], &decision.certificate.limits].concat(), self.unused(&decision));
            let statistics = Statistics::of_plan(&self.program, &decision.plan);
            (decision.plan, decision.certificate, findings, statistics, unused)
        };
        if self.paper && !self.given.paper {
            findings.push("the profile has no timings, so the paper's algorithm was used and --max-overhead does not apply; `atomfix profile` adds them".to_owned());
        }
        // A race report has no counts.
        if !self.paper && self.observations.runs.values().all(|process| process.run.pairs.is_empty() && process.baseline.is_none()) {
            plan.baseline_ns = 0;
        }
        plan.blocking.clone_from(&self.blocking);
        plan.memory_orders.clone_from(&self.memory_orders);
        let mut unlowered: Vec<LockId> = plan.locks.iter().filter(|lock| lock.mechanism != Mechanism::Lock).map(|lock| lock.id).collect();
        settle_mechanisms((&self.linked, &self.program), &mut plan, &self.cache, |mechanism| mechanism != Mechanism::Lock)?;
        unlowered.retain(|&lock| plan.mechanism(lock) == Mechanism::Lock);
        certificate = decide::reclassify(&self.program, &mut plan, &unlowered).unwrap_or(certificate);
        name_as_in_source(&mut plan);
        // The certificate quotes the plan, so it quotes what people read.
        certificate.refused.clone_from(&plan.refused);
        for grounds in &mut certificate.locks {
            grounds.pairs.clone_from(&plan.locks[grounds.lock.index()].pairs);
        }
        let inferred = Inferred {
            plan: plan.clone(),
            certificate,
            findings,
            uncovered: self.program.uncovered.clone(),
            statistics,
            max_overhead: self.max_overhead,
            changed: self.changed.clone(),
            unused,
        };
        let sites = std::cell::LazyCell::new(|| self.program.sites());
        let unenforced = self.constraints.iter().filter(|known| known.enforce.sites().iter().any(|site| !sites.contains_key(site)));
        let unenforced = unenforced.filter(|known| !known.outdated).map(|known| format!("the repair of {}", known.failure));
        Ok(Decision { plan, inferred, lost: self.changed.iter().chain(&self.outdated).cloned().chain(unenforced).collect() })
    }
}

fn add_new<T: PartialEq>(all: &mut Vec<T>, mut more: Vec<T>) {
    more.retain(|one| !all.contains(one));
    all.append(&mut more);
}

/// The called functions that the settings name as blocking, by source or linkage name.
fn linkage_names(program: &Program, settings: &Settings, observer: Observer<'_>) -> Vec<String> {
    let functions = if settings.blocking.is_empty() { &[] } else { &program.functions[..] };
    let called: BTreeSet<&str> = functions.iter().flat_map(|function| &function.nodes).flat_map(callees).collect();
    let mut by_name: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for callee in called {
        for name in BTreeSet::from([callee.to_owned(), readable(callee)]) {
            by_name.entry(name).or_default().push(callee.to_owned());
        }
    }
    let mut found = Vec::new();
    for (place, name) in &settings.blocking {
        match by_name.get_mut(name) {
            Some(linkage) => found.append(linkage),
            None => observer(Event::Warning(&format!("{place}: unused entry: this program calls no external function {name}"))),
        }
    }
    found
}

/// Demangles what nobody but people reads. In schema 1 the variable of a lock is not among it: it is compared when the plan is applied.
fn name_as_in_source(plan: &mut Plan) {
    for lock in &mut plan.locks {
        let pairs = lock.pairs.iter_mut().flat_map(|pair| [&mut pair.from, &mut pair.to]);
        let operations = lock.operations.iter_mut().map(|operation| &mut operation.source);
        let variable = (plan.schema != model::plan::PAPER_SCHEMA).then_some(&mut lock.variable);
        let order = lock.order.iter_mut().map(|point| &mut point.source);
        pairs.chain(operations).chain(order).chain(variable).for_each(|text| *text = readable(text));
    }
    let refused = plan.refused.iter_mut().flat_map(|pair| [&mut pair.why, &mut pair.variable, &mut pair.from, &mut pair.to]);
    refused.for_each(|text| *text = readable(text));
}
