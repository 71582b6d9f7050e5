//! Builds and judges a scenario that a person has written.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::{Duration, Instant};

use scenarios::calls::{Api, OperationId};
use scenarios::code::interpreter::{PREFIX, RUNTIME, function_name, interpreter};
use scenarios::code::written::{STEPS_NAME, Written};
use scenarios::code::{SUPPORT_NAME, support};
use scenarios::declarations::Topic;
use scenarios::reach::CallGraph;
use scenarios::rules::{Mark, Rule};
use scenarios::scenario::Scenario;
use scenarios::search::{Engine, Finding, Mode, Pace, Verdict, judge};

use super::clock::Clock;
use super::compiler::{Compiler, language_of};
use super::conclusion::{Context, conclude};
use super::options::Options;
use super::outcome::TestedType;
use super::prepare::{Prepared, folder_of, open, shared_cache};
use super::search::Searched;
use super::source::Source;
use super::target::Dialect;
use super::tree::Files;
use super::worker::Worker;
use super::{confinement, header, reached};
use crate::base::error::Failure;
use crate::base::input;
use crate::suite::Status;

/// The flags of so many units are tried.
const MOST_DIALECTS: usize = 8;

/// What scenarios are linked with, and the lists of flags that they may compile with.
pub(super) fn library(options: &Options, root: &Path) -> Result<(Compiler, Vec<Vec<String>>), Failure> {
    let (target, given) = (&options.suite.target, header::arguments(options).flags);
    let with_folder_of =
        |file: &Path, flags: Vec<String>| [flags, vec![format!("-idirafter{}", file.with_file_name(".").display())]].concat();
    if !target.is_dir() {
        return Ok((header::compiler(options, root)?, vec![with_folder_of(target, given)]));
    }
    let (files, mut seen) = (Files::open(options)?, BTreeSet::new());
    let flags = |unit| Source { unit, path: Default::default(), functions: Vec::new() }.dialect(&given).flags;
    let units = Vec::from_iter(files.units().into_iter().flatten().filter(|unit| seen.insert(flags(unit))).take(MOST_DIALECTS));
    let lists = Source::of(&units, &shared_cache(root))?.iter().map(|source| with_folder_of(&source.path, flags(source.unit))).collect();
    Ok((files.compiler, lists))
}

/// `waiting` scenarios share the rest of the time.
pub(super) fn test(
    context: Context<'_>,
    file: &Path,
    flags: &[Vec<String>],
    clock: &mut Clock,
    waiting: usize,
) -> Result<TestedType, Failure> {
    let (written, dialect) = read(file, flags)?;
    let mut prepared = build(context, &written, written.api(file.display().to_string(), dialect.language, context.rules.clone()), dialect)?;
    let notes = add_reach(&written, &mut prepared);
    prepared.gated()?;
    let share = clock.share(waiting).end;
    let searched = match search(context, &prepared, &written.scenario(), share)? {
        Ok(searched) => Searched { notes, ..searched },
        Err(why) => return Ok(TestedType::untested(&prepared.api.name, Status::Inconclusive, &why)),
    };
    clock.searched(searched.time, share);
    conclude(context, &prepared, searched, &|finding, title| Some(written.plain_test(&prepared.api, finding, title)), clock)
}

/// With the first flags that it compiles with.
fn read(file: &Path, flags: &[Vec<String>]) -> Result<(Written, Dialect), Failure> {
    let unfit = |why: &dyn std::fmt::Display| Failure::usage(format!("{}: {why}", file.display()), "name a scenario's .c or .cpp file");
    let text = input::read_at_most(file, 1).map_err(|error| unfit(&error))?;
    let language = language_of(file).ok_or_else(|| unfit(&"it is not a C or C++ source file"))?;
    let (home, mut errors) = (file.canonicalize().map_err(|error| unfit(&error))?.display().to_string(), Vec::new());
    for flags in flags {
        let dialect = Dialect { language, flags: flags.clone(), home: home.clone() };
        let (answer, details) = dialect.ask_of_home(Topic::Client)?;
        if answer.errors.is_empty() {
            return Ok((Written::read(&home, text, &details.bodies).map_err(|error| Failure::usage(error.what, error.next))?, dialect));
        }
        errors.extend(answer.errors.into_iter().next());
    }
    // The flags that got furthest are the likeliest.
    let furthest = errors.iter().rev().max_by_key(|error| error.place.strip_prefix(&home).and_then(|rest| rest[1..].parse::<u32>().ok()));
    let what = furthest.map(|error| format!("{}: {}", if error.place.is_empty() { &home } else { &error.place }, error.message));
    Err(Failure::usage(what.unwrap_or_default(), "correct the scenario, or give the flags that it needs after `--`"))
}

fn build(context: Context<'_>, written: &Written, api: Api, Dialect { mut flags, home, .. }: Dialect) -> Result<Prepared, Failure> {
    // Its text is compiled in another folder.
    flags.splice(..0, ["-iquote".to_owned(), Path::new(&home).with_file_name(".").display().to_string()]);
    let short = Path::new(&api.name).strip_prefix(context.root).unwrap_or(api.name.as_ref());
    let folder = folder_of(&short.to_string_lossy(), context.root)?;
    let (path, runtime) = (folder.join("interpreter"), folder.join("runtime.o"));
    let (source, object) = (path.with_extension(api.language.extension()), path.with_extension("o"));
    input::write(&folder.join(SUPPORT_NAME), support(&written.printing(&api)).as_bytes())?;
    input::write(&folder.join(STEPS_NAME), written.copies(&api).as_bytes())?;
    input::write(&source, interpreter(&written.interpreted(&api)).text.as_bytes())?;
    confinement::compile(&api, RUNTIME, &runtime)?;
    let failed = |what: &str, said: String, next: &str| Failure::usage(format!("{}: {what}{said}", api.name), next);
    let compiled = context.compiler.compile(&source, &flags, &object)?;
    compiled.map_err(|said| failed("its results cannot be printed", said, "cast that statement to `void`"))?;
    let linked = context.compiler.link(api.language, &[object.as_os_str(), runtime.as_os_str()], &flags, &path)?;
    linked.map_err(|said| failed("it does not link", said, "name all its sources and libraries after `--`"))?;
    let subject = open(&path, context.root)?;
    Ok(Prepared { api, flags, folder, program: subject.extracted(&|_| ())?, subject, left_out: Vec::new() })
}

/// Says what each step may do. One that makes several calls need not be atomic; the notes name those.
fn add_reach(written: &Written, Prepared { api, program, .. }: &mut Prepared) -> Vec<String> {
    let (graph, mut notes) = (CallGraph::of(program, PREFIX), Vec::new());
    let reach = |names: Vec<String>| graph.reach(&Vec::from_iter(names.iter().map(String::as_str)));
    let of = |symbols: &[&String]| {
        reach(program.functions.iter().filter(|own| symbols.contains(&&own.name)).map(|own| own.call_name()).collect())
    };
    api.operations[0].reach = reach(vec![function_name(OperationId(0))]);
    for step in written.steps() {
        let symbols = Vec::from_iter(step.parts.iter().flat_map(|part| &part.callees).map(|(_, symbol)| symbol));
        let operation = &mut api.operations[step.id.0];
        operation.reach = of(&symbols);
        if symbols.iter().filter(|symbol| !graph.defines(symbol) || of(&[symbol]).synchronizes).count() > 1 {
            notes.push(format!("{}: this statement makes several calls, so no results are compared", operation.place));
            api.rules.0.push((operation.name.clone(), Rule { mark: Some(Mark::NotAtomic), ..Rule::default() }));
        }
    }
    notes
}

/// Explores with one seed after the other, until a search fails or is complete. The inner error says why the scenario is a misuse.
fn search(context: Context<'_>, prepared: &Prepared, scenario: &Scenario, time: Duration) -> Result<Result<Searched, String>, Failure> {
    let (api, options, sites) = (&prepared.api, context.options, context.meter.watch(&prepared.subject)?);
    let (program, mut suite) = (prepared.subject.process(&prepared.gated()?, &[]), options.suite.clone());
    let (mut searched, begin) = (Searched { scenarios: 1, ..Searched::default() }, Instant::now());
    for round in 0..options.max_scenarios.unwrap_or(u64::MAX) {
        suite.seed = options.suite.seed.wrapping_add(round << 32);
        let mut worker = Worker::new(api, &program, &suite)?;
        (worker.is_thorough, worker.sites) = (true, Some(sites.clone()));
        let verdict = judge(api, scenario, Mode::Concurrent, &mut worker);
        worker.failure.take().map_or(Ok(()), Err)?;
        searched.schedules += worker.schedules;
        if (suite.stop)() {
            return Ok(Err("interrupted".to_owned()));
        } else if verdict == Verdict::Illegal {
            return Ok(Err(misuse(api, scenario, &mut worker)));
        }
        searched.findings.extend(Finding::of(api, scenario.clone(), verdict));
        if !searched.findings.is_empty() || worker.was_complete || begin.elapsed() > time {
            break;
        }
    }
    let called = scenario.concurrent().map(|call| call.operation).collect();
    (searched.idle, searched.is_vacuous) = reached::idle(prepared, &sites, &called);
    searched.is_vacuous &= !searched.idle.is_empty();
    searched.passed.extend(searched.findings.is_empty().then(|| scenario.clone()));
    Ok(Ok(Searched { time: begin.elapsed(), ..searched }))
}

/// What goes wrong in which sequential order.
fn misuse(api: &Api, scenario: &Scenario, worker: &mut Worker<'_>) -> String {
    let Some(plan) = scenario.plan(api) else { return "atomfix.toml restricts its calls to one thread".to_owned() };
    let wrong = scenario.orders().into_iter().find_map(|order| {
        let run = worker.run(&plan, Mode::Ordered(&order, Pace::Settled));
        let (what, open) = match run.fault {
            Some(fault) => (format!("fails ({})", fault.kind), fault.open),
            None => (run.is_stuck.then(|| "does not end".to_owned())?, run.blocked),
        };
        let turns = Vec::from_iter(order.iter().map(|thread| (thread + 1).to_string())).join(", ");
        Some(match open.first().and_then(|at| api.operations.get(*at)) {
            Some(step) if step.place.is_empty() => format!("{} {what}", step.name),
            step => format!(
                "{} {what} without concurrency, when the threads make their calls in the order {turns}",
                step.map_or("it", |step| &step.place)
            ),
        })
    });
    wrong.unwrap_or_else(|| "it exits early, or relies on the speed of the library's own threads".to_owned())
}
