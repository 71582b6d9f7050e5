//! Builds the interpreter of each patched type without and with the patch, and has `scenarios` compare the two.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use judge::Refusal;
use model::program::Program;
use model::report::Build;
use model::trace::Record;
use scenarios::calls::{Api, OperationId, Purpose, Role};
use scenarios::code::interpreter::{PREFIX, function_name};
use scenarios::code::table;
use scenarios::reach::CallGraph;
use scenarios::rules::Mark;
use scenarios::scenario::Plan;
use scenarios::search::{Aim, Difference, Engine, Mode, Pace, Run, Symptom, Version};

use super::confinement::is_enforced;
use super::options::Options;
use super::patched;
use super::plain::title;
use super::prepare::{Prepared, prepare, unconstructible};
use super::source::Source;
use super::usage::Usage;
use super::worker::Worker;
use crate::base::error::Failure;
use crate::base::input;
use crate::base::parallel::in_parallel;
use crate::build::gated::Subject;
use crate::project::settings::Settings;
use crate::suite::SpinLocks;

/// The work of one type's comparison, at fixed prices.
const WORK: Duration = Duration::from_secs(3);
/// Its safety limit.
const MOST_TIME: Duration = Duration::from_secs(30);
/// So many schedules of a scenario that races are traced.
const RACE_TRACES: u64 = 8;
/// So many scenarios of each kind are traced, to see which lines they run.
const MOST_TRACED: usize = 24;

/// A patch of a program.
pub(crate) struct Patch<'a> {
    /// The program without it.
    pub(crate) program: &'a Subject,
    pub(crate) concerned: &'a judge::Concerned,
    /// Whether a callback may have come under a mutex.
    pub(crate) suspects_callbacks: bool,
    /// Builds another program from the same sources with it, or says why it cannot.
    pub(crate) apply: &'a (dyn Fn(&Subject) -> Result<Subject, String> + Sync),
    pub(crate) seed: u64,
    pub(crate) stop: fn() -> bool,
    /// When the command has to end.
    pub(crate) end: Option<Instant>,
    /// The patched test with some of its traces, and whether its failure was a hang.
    pub(crate) test: (&'a Program, &'a [Vec<Record>]),
    pub(crate) hangs: bool,
}

/// Reads as many traces of a patched interpreter as it needs.
pub(crate) trait Traces {
    /// Those of scenarios that take different paths.
    fn sampled(&mut self, interpreter: &Subject, traces: &mut dyn Iterator<Item = Vec<Record>>) -> Result<(), Failure>;
    /// Those of one scenario that races with the patch as without. Returns why that refuses the patch, if it does.
    fn racing(&mut self, interpreter: &Program, traces: &mut dyn Iterator<Item = Vec<Record>>) -> Option<Refusal>;
}

/// What the scenarios of one type have shown.
#[derive(Default)]
pub(crate) struct Compared {
    /// How many ran on one thread, and how many on several.
    pub(crate) scenarios: [u64; 2],
    pub(crate) regression: Option<Told>,
    /// A difference that may rest on a misuse.
    pub(crate) doubtful: Option<Told>,
    /// The test's failure in a scenario, and another one that both versions have.
    pub(crate) same_bug: Option<Told>,
    pub(crate) other_bug: Option<Told>,
    /// What [`Traces::racing`] has refused.
    pub(crate) race: Option<(Refusal, Told)>,
    /// Why they can run only without the patch.
    pub(crate) unexplored: Option<String>,
    /// Whether the time ran out first.
    pub(crate) is_cut_short: bool,
}

/// A scenario for people.
pub(crate) struct Told {
    /// What goes wrong, and below that its calls.
    pub(crate) text: String,
    /// Whether it needs no interleaving.
    pub(crate) is_ordered: bool,
    /// Whether a callback calls back in.
    pub(crate) reenters: bool,
}

/// The name of a type, with its comparison or why there is none.
type OfType = (String, Result<Compared, String>);

/// Ends at the first type that refuses the patch.
pub(crate) fn compare(patch: &Patch<'_>, tracer: &mut dyn Traces) -> Result<Vec<OfType>, Failure> {
    let (program, folder, mut compared) = (patch.program, input::scratch()?, Vec::new());
    let (mut options, rules) = (Options::new(&program.program), Settings::find(None, &program.program)?.api_rules());
    (options.suite.seed, options.suite.stop) = (patch.seed, patch.stop);
    let units: Vec<_> = program.own().capture.objects().flat_map(|(_, units)| units).collect();
    let sources = Source::of(&units, &program.project.cache())?;
    let Some((test, entries)) = patched::test(&sources, &program.extracted(&|_| ())?, &patch.concerned.changed) else {
        return Ok(compared);
    };
    let compiler = patched::compiler(options.atomfix.clone(), program, test, folder.path())?;
    let usage = Usage::of(patch.test.0, &test.path, patch.test.1);
    let Some(types) = patched::types(test, &entries, folder.path())? else {
        return Ok(vec![(test.path.display().to_string(), Err("libclang cannot read it".to_owned()))]);
    };
    for read in types {
        let target = &read.target;
        let result = match () {
            () if rules.marks(&target.name, Mark::Skip) => Err("atomfix.toml skips it".to_owned()),
            () => prepare(&read, Purpose::Comparison, &compiler, &rules, folder.path(), patch.stop)
                .and_then(|prepared| of_type(&options, prepared, &usage, patch, tracer))
                .map_err(|failure| failure.what.trim_start_matches(&format!("{}: ", target.name)).to_owned()),
        };
        if (patch.stop)() {
            compared.push((read.target.name, Ok(interrupted())));
            break;
        }
        let is_broken = result.as_ref().is_ok_and(|own| own.regression.is_some() || own.same_bug.is_some() || own.race.is_some());
        compared.push((read.target.name, result));
        if is_broken {
            break;
        }
    }
    Ok(compared)
}

fn interrupted() -> Compared {
    Compared { unexplored: Some("the command was interrupted".to_owned()), ..Compared::default() }
}

fn of_type(
    options: &Options,
    Prepared { mut api, mut subject, program, .. }: Prepared,
    usage: &Usage,
    patch: &Patch<'_>,
    tracer: &mut dyn Traces,
) -> Result<Compared, Failure> {
    if (patch.stop)() {
        return Ok(interrupted());
    }
    // Most of its units were instrumented for the test already.
    subject.project.shared = Some(patch.program.project.cache());
    let apply = patch.apply;
    let built = in_parallel(&[None, Some(apply)], 2, |apply| {
        let own = apply.map_or_else(|| Ok(subject.clone()), |apply| apply(&subject));
        let own = own.map_err(|why| Failure::usage(format!("with the patch, the generated client {why}"), ""))?;
        Ok((own.process(&own.gated(Build::Original, &|_| ())?, &[]), own))
    });
    let built: Vec<_> = built.into_iter().collect::<Result<_, Failure>>()?;
    let mut programs = [program, built[1].1.extracted(&|_| ())?];
    let aim = Aim { set_up: usage.set_up(&api), threads: usage.threads(&api), ..aim(&mut api, &programs, patch) };
    let (api, work) = (&api, &Cell::default());
    let side = |at: usize| Worker::new(api, &built[at].0, &options.suite).map(|worker| Side { worker, work });
    let (mut before, mut after) = (side(0)?, side(1)?);
    (before.worker.is_thorough, after.worker.spin_locks) = (true, SpinLocks::of(&programs[1], &patch.concerned.changed));
    let (begin, is_late) = (Instant::now(), Cell::new(false));
    let time = patch.end.map_or(MOST_TIME, |end| MOST_TIME.min(end.saturating_duration_since(begin) / 2));
    let spent = || {
        is_late.set(begin.elapsed() > time || (patch.stop)());
        if is_late.get() { f64::INFINITY } else { work.get().div_duration_f64(WORK) }
    };
    let found = scenarios::search::compare(api, &aim, patch.seed, [&mut before, &mut after], &spent);
    before.worker.failure.take().map_or(Ok(()), Err)?;
    if let Some(failure) = after.worker.failure.take() {
        return Ok(Compared { unexplored: Some(failure.what), ..Compared::default() });
    }
    if (patch.stop)() {
        return Ok(interrupted());
    }
    let found = found.ok_or_else(|| unconstructible(api, ""))?;
    if found.regression.is_none() {
        let kinds = found.samples.iter().zip([Mode::Ordered(&[], Pace::Settled), Mode::Concurrent]);
        let samples =
            kinds.flat_map(|(plans, mode)| plans.iter().step_by(plans.len().div_ceil(MOST_TRACED).max(1)).map(move |plan| (plan, mode)));
        // Without a trace, a line only counts as not run.
        let samples = samples.take_while(|_| begin.elapsed() < time * 3 / 2 && !(patch.stop)());
        tracer.sampled(&built[1].1, &mut samples.zip(0..).filter_map(|((plan, mode), seed)| after.worker.trace(plan, mode, seed).ok()))?;
    }
    let [regression, doubtful, same_bug, other_bug] =
        [found.regression, found.doubtful, found.same_bug, found.other_bug].map(|own| own.map(|own| told(api, &own)));
    // The judge knows the static functions of headers as parts of the test's unit.
    let own = programs[1].functions.iter().find(|function| function.name.starts_with(PREFIX)).map(|function| function.module.clone());
    for function in programs[1].functions.iter_mut().filter(|function| own.as_ref() == Some(&function.module)) {
        function.module.clone_from(&usage.module);
    }
    let race = found.races.iter().take(MOST_TRACED).filter(|_| regression.is_none()).find_map(|race| {
        let mut traces = (0..RACE_TRACES).filter_map(|seed| after.worker.trace(&race.plan, Mode::Concurrent, seed).ok());
        Some((tracer.racing(&programs[1], &mut traces)?, told(api, race)))
    });
    let scenarios = [found.sequential, found.concurrent];
    Ok(Compared { scenarios, is_cut_short: is_late.get(), regression, doubtful, same_bug, other_bug, race, unexplored: None })
}

/// Also adds to each operation what it may do with the patch.
fn aim(api: &mut Api, programs: &[Program; 2], patch: &Patch<'_>) -> Aim {
    let [before, after] = programs.each_ref().map(|program| CallGraph::of(program, PREFIX));
    let after = if is_enforced(api) { after.confined() } else { after };
    let is_module = api.is_module();
    let has_separate_objects = patch.concerned.is_static && !is_module;
    let mut aim = Aim { hangs: patch.hangs, has_separate_objects, suspects_callbacks: patch.suspects_callbacks, ..Aim::default() };
    for (id, operation) in (0..).map(OperationId).zip(&mut api.operations) {
        let name = function_name(id);
        let (old, new) = (&mut operation.reach, after.of_operation(&name, operation.resolved.as_ref()));
        let reaches = |functions: &BTreeSet<String>| {
            functions.iter().filter_map(|name| name.split('@').next()).any(|name| old.callees.contains(name) || new.callees.contains(name))
        };
        aim.changed.extend(reaches(&patch.concerned.changed).then_some(id));
        aim.users.extend(reaches(&patch.concerned.users).then_some(id));
        // One that also locks may initialize on first use, as any function of a module may.
        let sets_up = new.initializes && !new.locks;
        let is_of_life_cycle = (sets_up && (is_module || !old.initializes)) || (after.destroys(&name) && !before.destroys(&name));
        aim.life_cycle.extend((is_of_life_cycle && operation.role == Role::Call).then_some(id));
        old.initializes = sets_up || (old.initializes && !is_module);
        old.opens_files |= new.opens_files;
        old.synchronizes |= new.synchronizes;
        old.hazard = old.hazard.take().or(new.hazard);
    }
    aim
}

fn told(api: &Api, difference: &Difference) -> Told {
    let Difference { finding, plan, is_ordered } = difference;
    let name = |at: Option<usize>| at.and_then(|at| plan.steps.get(at)).map_or("a call", |step| &api[step.call.operation].name);
    let title = match &finding.symptom {
        _ if !is_ordered => title(api, finding).0,
        Symptom::Fault { kind, open, .. } => format!("{} fails ({kind})", name(open.first().copied())),
        Symptom::Results(seen) => {
            format!("{} gives another result", name((0..seen.len()).find(|&at| finding.expected.iter().all(|own| own[at] != seen[at]))))
        }
    };
    let text = [vec![title], table::difference(api, difference)].concat().join("\n    ");
    Told { text, is_ordered: *is_ordered, reenters: finding.scenario.nested.is_some() }
}

/// One version, and the work of both.
struct Side<'a> {
    worker: Worker<'a>,
    work: &'a Cell<Duration>,
}

impl Engine for Side<'_> {
    fn run(&mut self, plan: &Plan, mode: Mode<'_>) -> Run {
        let run = self.worker.run(plan, mode);
        self.work.set(self.work.get() + std::mem::take(&mut self.worker.work));
        run
    }
}

impl Version for Side<'_> {
    fn count_races(&mut self, are_faults: bool) {
        self.worker.races = are_faults;
    }
}
