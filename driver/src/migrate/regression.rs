//! `replay --emit-test`: a failing schedule as events and a schedule in the source, so that the failure recurs on real threads.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::sync::Arc;

use explorer::protocol::machine::Machine;
use explorer::protocol::setup::Setup;
use explorer::runner::watch::Explored;
use explorer::select::config::Name;
use inference::schedules::log::PointId;
use inference::schedules::{Moment, Ordering, Site, schedules};
use model::ids::{SiteKey, ThreadId};
use model::pair::Rw;
use model::program::NodeKind;
use model::report::{Build, FailureKind};
use predictor::execution::{self, Execution};
use profiler::run::Ending;
use profiler::signals::Interrupt;
use report::events::{Operation, Place, Rewrite};

use super::workshop::{Diff, File, Runs, Workshop, count, diff, unique_names};
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::build::gated::Subject;
use crate::check::runner::Runner;
use crate::replay::{self, Options, Verdict};

const MAIN: ThreadId = ThreadId(0);
/// How often the new test is run; less often if it hangs, as for a deadlock.
const RUNS: u32 = 20;
const HANGING_RUNS: u32 = 2;
/// Random executions in which to see where the threads start that the failing one never ran.
const SAMPLES: u64 = 16;
/// More would not fit in a schedule.
const MOST_ORDERINGS: usize = 500;

/// The result of [`emit_test`].
#[derive(Clone, Debug)]
pub struct Emitted {
    /// Adds the events and the schedule.
    pub diff: Diff,
    /// The size of the schedule.
    pub orderings: usize,
    /// How often the changed program was run.
    pub runs: u32,
    /// How often it failed.
    pub failed: u32,
    /// How it failed last.
    pub failure: Option<String>,
}

/// The source that some executions ran.
#[derive(Default)]
struct Code {
    files: Vec<File>,
    /// By id, each with the index of its file.
    places: Vec<(usize, Place)>,
    sites: BTreeMap<SiteKey, Site>,
    /// The functions that are a framework's tests.
    tests: BTreeSet<PointId>,
}

/// What gets a name in the source. At one place they stand in this order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Mark {
    Thread,
    Reached,
    Left,
}

/// Turns a stored schedule into a regression test.
pub fn emit_test(options: &Options, interrupt: &Interrupt, observer: Observer<'_>) -> Result<Emitted, Failure> {
    let schedule = replay::read(&options.schedule)?;
    let refuse = |why: &str, next: &str| Failure::usage(format!("{}: {why}", options.schedule.display()), next);
    if schedule.variant != Build::Original {
        return Err(refuse("this is a schedule of a hardened build", "name a schedule of the original program"));
    }
    let Verdict::Reproduced(failure) = replay::replay(options, observer)?.verdict else {
        return Err(refuse("it does not reproduce a failure", "find the failure again with `atomfix check`"));
    };
    let arguments: Vec<OsString> = schedule.arguments.iter().map(OsString::from).collect();
    let subject = Arc::new(Subject::open(options.program.as_deref().unwrap_or(schedule.program.as_ref()), &arguments, observer)?);
    let workshop = Workshop::open(&subject, Runs { arguments: &arguments, limit: options.step_timeout, interrupt, observer })?;
    let runner =
        Runner::build(Arc::clone(&subject), Build::Original, &arguments, options.limits(), observer)?.inside(options.surroundings.clone());
    let (explored, execution) = traced(&runner, &replay::setup(&schedule, &options.schedule)?)?;
    let trace = execution.events();

    let mut code = Code::default();
    let mut roots = code.roots(&workshop, &runner, trace)?;
    let (start, scope) = code.scope(trace).ok_or_else(|| workshop.lacks("neither `main` nor a test was traced", "build it with -g"))?;
    let active: BTreeSet<ThreadId> = trace[start..].iter().map(|entry| entry.operation.thread).collect();
    roots.insert(MAIN, scope);
    roots.retain(|thread, _| active.contains(thread));
    let culprit = explored.found.failures.first().and_then(|found| found.thread).filter(|_| !hangs(failure.kind));
    let candidates = schedules(&trace[start..], &code.sites, &roots, culprit);
    let best = most_reliable(&workshop, &code, &candidates, &roots, if hangs(failure.kind) { HANGING_RUNS } else { RUNS })?;
    best.ok_or_else(|| {
        refuse(&format!("it needs more than the limit of {MOST_ORDERINGS} orderings"), "find the failure with a smaller input")
    })
}

/// Runs a setup and indexes its trace. Sites stay those of the code that ran, which is where events can stand.
fn traced(runner: &Runner<'_>, setup: &Setup) -> Result<(Explored, Execution), Failure> {
    runner.trace(setup).map(|(explored, records)| (explored, Execution::of(&records, &|_| None)))
}

/// The test that fails most often, of those that are small enough.
fn most_reliable(
    workshop: &Workshop<'_>,
    code: &Code,
    candidates: &[Vec<Ordering>],
    roots: &BTreeMap<ThreadId, PointId>,
    runs: u32,
) -> Result<Option<Emitted>, Failure> {
    let mut tried = Vec::new();
    for orderings in candidates.iter().filter(|orderings| orderings.len() <= MOST_ORDERINGS) {
        let rewrites = code.rewrites(orderings, roots);
        workshop.build(&code.files, &rewrites, &["-DATOMFIX_TEST".into()], &[])?;
        let emitted =
            try_out(workshop, Emitted { diff: diff(&code.files, &rewrites), orderings: orderings.len(), runs, failed: 0, failure: None })?;
        if emitted.failed == runs {
            return Ok(Some(emitted));
        }
        tried.push(emitted);
    }
    Ok(tried.into_iter().min_by_key(|emitted| runs - emitted.failed))
}

fn hangs(kind: FailureKind) -> bool {
    kind.is_hang() || kind == FailureKind::StepLimit
}

/// Counts the failures of the new test. One of the schedule itself would prove nothing.
fn try_out(workshop: &Workshop<'_>, mut emitted: Emitted) -> Result<Emitted, Failure> {
    for run in 0..emitted.runs {
        (workshop.runs.observer)(Event::Profiling { runs: emitted.runs, passed: run - emitted.failed, failed: emitted.failed });
        let finished = workshop.run(&[])?;
        if let Some((_, error)) = finished.complaint.split_once(": atomfix: error: ") {
            let what = format!("the new schedule cannot be used: {}", error.trim_end());
            return Err(Failure::usage(what, "if the test already has a schedule, add the orderings that `atomfix replay` shows to it"));
        }
        if finished.ending != Ending::Passed {
            emitted.failed += 1;
            emitted.failure = Some(if finished.ending == Ending::TimedOut { "it hangs".to_owned() } else { finished.ending.to_string() });
        }
    }
    Ok(emitted)
}

impl Code {
    /// Finds the places for the sites of a trace.
    fn add(&mut self, workshop: &Workshop<'_>, trace: &[execution::Event]) -> Result<(), Failure> {
        let mut new: BTreeSet<SiteKey> =
            trace.iter().filter_map(|entry| entry.operation.site).filter(|site| !self.sites.contains_key(site)).collect();
        for node in workshop.modules.iter().flat_map(|module| &module.functions).flat_map(|function| &function.nodes) {
            let Some((key, position)) = node.site.filter(|site| new.remove(site)).zip(node.source.0.first()) else { continue };
            let Some(path) = workshop.paths.get(&position.file) else { continue };
            let file = self.files.iter().position(|file| file.path == *path).unwrap_or(self.files.len());
            if file == self.files.len() {
                self.files.push(File::read(path)?);
            }
            let operation = match &node.kind {
                NodeKind::Access(access) if access.rw == Rw::Write => Operation::Store,
                NodeKind::Call(_) => Operation::Call,
                _ => Operation::Other,
            };
            let (source, line, column) = (&self.files[file].source, position.line, position.column);
            let Some(function) = source.function_at(line, column) else { continue };
            let (place, is_test) = (source.place_before(line, column, operation), source.is_in_test(line, column));
            let (function, place) = (self.id((file, function)), place.map(|place| self.id((file, place))));
            self.tests.extend(is_test.then_some(function));
            self.sites.insert(key, Site { function, place, is_call: operation == Operation::Call });
        }
        Ok(())
    }

    fn id(&mut self, place: (usize, Place)) -> PointId {
        if !self.places.contains(&place) {
            self.places.push(place.clone());
        }
        (0..).zip(&self.places).find_map(|(id, known)| (*known == place).then_some(PointId(id))).expect("it was just added")
    }

    fn place(&self, id: PointId) -> &(usize, Place) {
        &self.places[id.0 as usize]
    }

    fn function(&self, entry: &execution::Event) -> Option<PointId> {
        Some(self.sites.get(&entry.operation.site?)?.function)
    }

    /// The first editable function of each thread of a trace.
    fn roots(
        &mut self,
        workshop: &Workshop<'_>,
        runner: &Runner<'_>,
        failing: &[execution::Event],
    ) -> Result<BTreeMap<ThreadId, PointId>, Failure> {
        let (mut roots, mut trace) = (BTreeMap::new(), failing.to_vec());
        for seed in 0.. {
            self.add(workshop, &trace)?;
            for (thread, function) in trace.iter().filter_map(|entry| Some((entry.operation.thread, self.function(entry)?))) {
                roots.entry(thread).or_insert(function);
            }
            if seed == SAMPLES || failing.iter().all(|entry| roots.contains_key(&entry.operation.thread)) {
                break;
            }
            trace = traced(runner, &Setup::new(Name::Random, seed, Machine::default()).times(1).unsimplified())?.1.events().to_vec();
        }
        Ok(roots)
    }

    /// The function that gets the schedule, and where it starts in the trace: the last test that ran, or else `main`.
    fn scope(&self, trace: &[execution::Event]) -> Option<(usize, PointId)> {
        let functions = || trace.iter().filter(|entry| entry.operation.thread == MAIN).filter_map(|entry| self.function(entry));
        let test = functions().rfind(|function| self.tests.contains(function));
        let scope = test.or_else(|| functions().find(|&function| self.place(function).1.function == "main"))?;
        Some((trace.iter().position(|entry| self.function(entry) == Some(scope))?, scope))
    }

    fn names(&self, orderings: &[Ordering], roots: &BTreeMap<ThreadId, PointId>) -> BTreeMap<(PointId, Mark), String> {
        let moments = orderings.iter().flatten();
        let threads = moments.clone().filter(|(thread, _)| *thread != MAIN).map(|(thread, _)| (roots[thread], Mark::Thread));
        let events = moments.filter_map(|(_, moment)| match moment {
            Moment::Reaches(visit) => Some((visit.place, Mark::Reached)),
            Moment::Leaves(visit) | Moment::Blocks(visit) => Some((visit.place, Mark::Left)),
            Moment::Starts | Moment::Ends => None,
        });
        let name = |(id, mark)| match (&self.place(id).1, mark) {
            (place, Mark::Thread) => place.function.clone(),
            (place, Mark::Reached) => format!("at_{}", place.word),
            (place, Mark::Left) => format!("do_{}", place.word),
        };
        unique_names(&self.files, threads.chain(events).map(|key| (key, name(key))).collect())
    }

    fn rewrites(&self, orderings: &[Ordering], roots: &BTreeMap<ThreadId, PointId>) -> Vec<Rewrite<'_>> {
        let names = self.names(orderings, roots);
        let thread = |thread: ThreadId| {
            let instance = roots.range(..=thread).filter(|(_, root)| **root == roots[&thread]).count();
            if thread == MAIN { "main".to_owned() } else { format!("{}.{instance}", names[&(roots[&thread], Mark::Thread)]) }
        };
        let term = |(id, moment)| match moment {
            Moment::Starts => format!("start@{}", thread(id)),
            Moment::Reaches(visit) => format!("{}@{}{}", names[&(visit.place, Mark::Reached)], thread(id), count(visit.number)),
            Moment::Leaves(visit) => format!("{}@{}{}", names[&(visit.place, Mark::Left)], thread(id), count(visit.number)),
            Moment::Blocks(visit) => format!("[{}@{}{}]", names[&(visit.place, Mark::Left)], thread(id), count(visit.number)),
            Moment::Ends => format!("end@{}", thread(id)),
        };
        let lines: Vec<String> = orderings.iter().map(|ordering| ordering.map(term).join(" -> ")).collect();
        let mut rewrites: Vec<_> = self.files.iter().map(|file| Rewrite::new(&file.source, "#include <atomfix/test.h>\n")).collect();
        let (file, scope) = self.place(roots[&MAIN]);
        rewrites[*file].code(scope, "#ifdef ATOMFIX_TEST".to_owned());
        rewrites[*file].schedule(scope, "ATOMFIX_TRY_SCHEDULE", &lines);
        rewrites[*file].code(scope, "#endif".to_owned());
        for (&(id, mark), name) in &names {
            let (file, place) = self.place(id);
            if mark == Mark::Thread { rewrites[*file].thread(place, name) } else { rewrites[*file].event(place, name) }
        }
        rewrites
    }
}
