//! Builds a type's *interpreter*, the program that runs its scenarios under the gate. Calls that do not compile or link are dropped.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use capture::cache::Cache;
use model::ids::fnv1a;
use model::program::Program;
use model::report::Build;
use scenarios::calls::{Api, Callee, Candidates, Examples, LeftOut, Operation, OperationId, Purpose, Role, candidates};
use scenarios::code::compiled::{add_endless_timeouts, add_reach, set_life_cycle_apart, started_makers, why_unfit};
use scenarios::code::interpreter::{PREFIX, RUNTIME, Source, function_name, interpreter, probe};
use scenarios::declarations::{Answer, Language, MODULE, Shape, Topic};
use scenarios::reach::CallGraph;
use scenarios::rules::Rules;
use scenarios::set_up::{SetUp, of_module, set_ups};

use super::compiler::{Compiler, folder};
use super::confinement;
use super::target::{Dialect, Read, Test, declaring};
use crate::base::error::Failure;
use crate::base::input;
use crate::build::gated::{Gated, Subject};
use crate::project::Project;

/// The interpreter is compiled at most so often. An error in a template is reported only for the first call that instantiates it.
const MOST_ROUNDS: usize = 12;
/// After so many rounds a function that does not compile gets no further try.
const PATIENT_ROUNDS: usize = 4;
/// The bytes of a file name.
const LONGEST_NAME: usize = 255;

/// A type with its interpreter.
pub(super) struct Prepared {
    pub(super) api: Api,
    pub(super) flags: Vec<String>,
    /// Where its files are.
    pub(super) folder: PathBuf,
    pub(super) subject: Subject,
    /// The interpreter's functions, and those of its libraries.
    pub(super) program: Program,
    pub(super) left_out: Vec<LeftOut>,
}

impl Prepared {
    /// Whether a call may use a lock, a thread or an atomic, if only behind a virtual method or another pointer.
    pub(super) fn may_synchronize(&self) -> bool {
        self.api.synchronizes() || {
            let graph = CallGraph::of(&self.program, PREFIX);
            self.api.numbered().any(|(id, own)| own.role == Role::Call && graph.may_synchronize(&function_name(id)))
        }
    }

    pub(super) fn gated(&self) -> Result<Gated, Failure> {
        self.subject.gated(Build::Original, &|_| ())
    }
}

/// The type gets a folder in `root`.
pub(super) fn prepare(
    read: &Read,
    purpose: Purpose,
    compiler: &Compiler,
    rules: &Rules,
    root: &Path,
    stop: fn() -> bool,
) -> Result<Prepared, Failure> {
    let Read { target, declared, details } = read;
    let clients: Vec<_> = target.tests.iter().filter_map(Test::client).collect();
    let mut set_ups = match (&*declared.spelling, purpose) {
        (MODULE, _) => clients.iter().filter_map(|client| of_module(client, target.dialect.language)).collect(),
        (_, Purpose::Search) => set_ups(&clients, &declared.subject, &target.headers, target.dialect.language),
        (_, Purpose::Comparison) => {
            let headers = declared.functions.iter().filter_map(|function| Some(declaring(function)?.display().to_string()));
            set_ups(&clients, &declared.subject, &headers.collect::<Vec<_>>(), target.dialect.language)
        }
    };
    // A comparison includes the test, with all its headers.
    set_ups.iter_mut().filter(|_| purpose == Purpose::Comparison).for_each(|set_up| set_up.headers.clear());
    // A set-up may need a header that conflicts with the type's, or a helper that only its test is linked with.
    let with = |set_ups: &[SetUp]| build(read, (set_ups, Examples::of(&clients, details)), purpose, compiler, rules, root, stop);
    with(&set_ups).or_else(|failure| if set_ups.is_empty() || stop() { Err(failure) } else { with(&[]) })
}

fn build(
    Read { target, declared, details }: &Read,
    (set_ups, mut examples): (&[SetUp], Examples),
    purpose: Purpose,
    compiler: &Compiler,
    rules: &Rules,
    root: &Path,
    stop: fn() -> bool,
) -> Result<Prepared, Failure> {
    let (dialect, name) = (&target.dialect, &target.name);
    let mut all = candidates(purpose, name, (declared, details), dialect.language, rules, set_ups);
    let (spelling, mut headers) = (declared.spelling.clone(), target.headers.clone());
    for header in set_ups.iter().flat_map(|set_up| &set_up.headers) {
        headers.extend((!headers.contains(header)).then(|| header.clone()));
    }
    let mut api = Api { name: name.clone(), spelling, language: dialect.language, headers, operations: Vec::new(), rules: rules.clone() };
    // A handle's type may have a private name.
    let flags = [&dialect.flags[..], &["-fno-access-control".to_owned()][..usize::from(api.language == Language::Cxx)]].concat();
    let checking = Dialect { flags: flags.clone(), ..dialect.clone() };
    resolve(&mut all, &api, &checking)?;
    let own = folder_of(api.title(), root)?;
    let (program, runtime) = (own.join("interpreter"), own.join("runtime.o"));
    let (file, object) = (program.with_extension(api.language.extension()), program.with_extension("o"));
    let (mut last, mut is_confined) = (String::new(), None);
    let mut procedures: &[String] = if purpose == Purpose::Search && api.language == Language::C { &details.procedures } else { &[] };
    for round in (0..MOST_ROUNDS).take_while(|_| !stop()) {
        api.operations = all.iter().filter_map(|one| one.ways.as_ref().ok()?.first()).cloned().collect();
        for resolved in api.operations.iter_mut().flat_map(|own| &mut own.resolved) {
            if purpose == Purpose::Comparison || matches!(resolved.result.shape, Shape::Pointer { is_const: true, .. }) {
                resolved.result = resolved.result.clone().by_contents();
            }
        }
        refuse_without_maker(&api, &all)?;
        // An example may be an address or a command.
        if confinement::is_confined(&api) {
            examples.give(&mut api.operations);
        }
        let source = interpreter(&api);
        input::write(&file, source.text.as_bytes())?;
        if let Err(said) = compiler.compile(&file, &flags, &object)? {
            last = said;
            if round < PATIENT_ROUNDS && resolve(&mut all, &api, &checking)? {
                continue;
            }
            let errors = first_errors(&source, &checking.ask(source.text.clone(), Topic::Calls)?);
            if round >= PATIENT_ROUNDS {
                all.iter_mut().flat_map(|one| &mut one.ways).for_each(|ways| ways.truncate(1));
            }
            if drop_ways(&mut all, |id| errors.get(&id).cloned()) { continue } else { break }
        }
        if is_confined.replace(confinement::is_confined(&api)) != is_confined {
            confinement::compile(&api, RUNTIME, &runtime)?;
        }
        let link = |more: &[&str]| {
            let own: Vec<&OsStr> = [object.as_os_str(), runtime.as_os_str()].into_iter().chain(more.iter().map(OsStr::new)).collect();
            compiler.link(api.language, &own, &dialect.flags, &program)
        };
        let linked = link(&[])?;
        let unlinked =
            |said: &str| Failure::usage(format!("{name}: its tests do not link{said}"), "name all its sources and libraries after `--`");
        if let Err(said) = &linked {
            link(&["-Wl,--unresolved-symbols=ignore-all"])?.map_err(|_| unlinked(said))?;
        }
        let subject = open(&program, root)?;
        let extracted = subject.extracted(&|_| ())?;
        let mut graph = CallGraph::of(&extracted, PREFIX);
        let visible = linked.is_err().then(|| visible(&subject, &extracted));
        match (drop_uncallable(&mut all, &api, &graph, visible.as_ref(), purpose), &linked) {
            (true, _) => continue,
            (false, Err(said)) => return Err(unlinked(said)),
            (false, Ok(())) => {}
        }
        add_reach(&mut api, &graph);
        let started = started_makers(&api, &graph, std::mem::take(&mut procedures), &extracted.constructors);
        if !started.is_empty() {
            all.splice(..0, started);
            continue;
        }
        if api.operations.iter().any(|own| own.reach.opens_files || own.reach.hazard.is_some()) {
            if examples.forget_paths(&api.operations) {
                continue;
            } else if confinement::is_enforced(&api) {
                graph = graph.confined();
                add_reach(&mut api, &graph);
            }
        }
        let mut left_out = left_out(&all);
        if api.is_module() && purpose == Purpose::Search {
            left_out.extend(set_life_cycle_apart(&mut api, &graph));
        }
        if purpose == Purpose::Search {
            add_endless_timeouts(&mut api, &graph);
        }
        return Ok(Prepared { api, flags, folder: own, subject, program: extracted, left_out });
    }
    Err(Failure::usage(
        format!("{name}: its generated calls do not compile{last}"),
        "give the flags that its header needs after `--`, or leave the function out with \"skip\" in the table [api] of atomfix.toml",
    ))
}

/// Drops the ways that the compiled code shows to be of no use. `visible` is given if the link lacks a symbol. Whether there was any.
fn drop_uncallable(all: &mut [Candidates], api: &Api, graph: &CallGraph<'_>, visible: Option<&BTreeSet<String>>, purpose: Purpose) -> bool {
    let is_missing = |name: &&String| visible.is_some_and(|visible| !visible.contains(*name));
    let unfit = Vec::from_iter(api.numbered().map(|(id, _)| (purpose == Purpose::Search).then(|| why_unfit(api, id, graph)).flatten()));
    // Other arguments would not change that.
    all.iter_mut().flat_map(|one| &mut one.ways).zip(&unfit).filter(|(_, why)| why.is_some()).for_each(|(ways, _)| ways.truncate(1));
    drop_ways(all, |id| {
        let symbol = api[id].resolved.as_ref().filter(|resolved| !resolved.is_virtual).and_then(|resolved| resolved.symbol.as_ref());
        let mut suppliers = api[id].arguments.iter().filter_map(|argument| argument.supplier.as_ref());
        Some(match symbol {
            Some(symbol) if !graph.defines(symbol) => "no code that atomfix built defines it".to_owned(),
            Some(symbol) if is_missing(&symbol) => "its library does not export it".to_owned(),
            _ if let Some(name) = suppliers.find(is_missing) => format!("{name}, which supplies one of its arguments, is not defined"),
            _ => unfit[id.0]?.to_owned(),
        })
    })
}

/// The functions that an interpreter can call. Those of its own unit may have been inlined.
fn visible(subject: &Subject, program: &Program) -> BTreeSet<String> {
    let unit = program.functions.iter().find(|own| own.name.starts_with(PREFIX)).map(|own| &own.module);
    let own = program.functions.iter().filter(|own| Some(&own.module) == unit).map(|own| own.name.clone());
    subject.linked.iter().flat_map(|linked| linked.capture.visible_symbols(&linked.path)).chain(own).collect()
}

/// Makes the folder of a type.
pub(super) fn folder_of(title: &str, root: &Path) -> Result<PathBuf, Failure> {
    let mut name = title.replace(|letter: char| !letter.is_alphanumeric() && letter != '_', "-").trim_matches('-').to_owned();
    if name.len() > LONGEST_NAME {
        name = format!("{}-{:016x}", &name[..name.floor_char_boundary(LONGEST_NAME / 2)], fnv1a(title.as_bytes()));
    }
    folder(&root.join(name))
}

/// Where all programs below `root` keep their units.
pub(super) fn shared_cache(root: &Path) -> Cache {
    Project::of(&root.join("shared")).cache()
}

/// All programs below `root` share their instrumented units.
pub(super) fn open(program: &Path, root: &Path) -> Result<Subject, Failure> {
    let mut subject = Subject::open(program, &[], &|_| ())?;
    subject.project.shared = Some(shared_cache(root));
    Ok(subject)
}

fn first_errors(source: &Source, answer: &Answer) -> BTreeMap<OperationId, String> {
    let errors = answer.errors.iter().rev();
    errors.filter_map(|error| Some((source.operation_at(error.line?)?, format!("no call of it compiles: {}", error.message)))).collect()
}

/// Keeps the ways that the probe has no error for, with what their calls resolve to. Whether it has any error.
fn resolve(all: &mut [Candidates], api: &Api, dialect: &Dialect) -> Result<bool, Failure> {
    let operations = all.iter().flat_map(|one| one.ways.iter().flatten()).cloned().collect();
    let api = Api { operations, ..api.clone() };
    let source = probe(&api);
    let answer = dialect.ask(source.text.clone(), Topic::Calls)?;
    let errors = first_errors(&source, &answer);
    let calls: BTreeMap<_, _> = answer.calls.iter().filter_map(|(line, call)| Some((source.operation_at(*line)?, call))).collect();
    let mut ids = (0..).map(OperationId);
    for one in all {
        let Ok(ways) = &mut one.ways else { continue };
        let resolved = |(way, id): (Operation, OperationId)| match (errors.get(&id), calls.get(&id)) {
            (Some(error), _) => Err(error.clone()),
            (None, Some(call)) if call.result.shape == Shape::Iterator => Err("it uses iterators".to_owned()),
            (None, call) => Ok(Operation {
                resolved: call.filter(|_| matches!(way.callee, Callee::Method(_) | Callee::Function(_))).map(|call| (*call).clone()),
                ..way
            }),
        };
        let (good, bad): (Vec<_>, Vec<_>) = ways.drain(..).zip(ids.by_ref()).map(resolved).partition(Result::is_ok);
        one.ways = if good.is_empty() { bad } else { good }.into_iter().collect();
    }
    Ok(errors.keys().any(|id| id.0 < api.operations.len()))
}

/// Drops the first way of each function for which there is a reason. Whether there was any.
fn drop_ways(all: &mut [Candidates], reason: impl Fn(OperationId) -> Option<String>) -> bool {
    let mut has_dropped = false;
    for (number, one) in all.iter_mut().filter(|one| one.ways.is_ok()).enumerate() {
        let (Some(why), Ok(ways)) = (reason(OperationId(number)), &mut one.ways) else { continue };
        ways.remove(0);
        if ways.is_empty() {
            one.ways = Err(why);
        }
        has_dropped = true;
    }
    has_dropped
}

/// The functions of which no overload can be called.
fn left_out(all: &[Candidates]) -> Vec<LeftOut> {
    let is_called =
        |name: &str| all.iter().any(|one| one.name == name && one.ways.iter().flatten().any(|way| way.role != Role::Initialize));
    all.iter()
        .filter(|one| one.is_declared && !is_called(&one.name))
        .filter_map(|one| Some(LeftOut { name: one.name.clone(), why: one.ways.clone().err()? }))
        .collect()
}

fn refuse_without_maker(api: &Api, all: &[Candidates]) -> Result<(), Failure> {
    let has = |roles: &[Role]| api.operations.iter().any(|operation| roles.contains(&operation.role));
    let left_out = left_out(all);
    let first =
        |is_fit: &dyn Fn(&LeftOut) -> bool| left_out.iter().find(|one| is_fit(one)).map(|one| format!("; {}: {}", one.name, one.why));
    if !all.iter().filter(|one| one.is_declared).flat_map(|one| one.ways.iter().flatten()).any(|way| way.role == Role::Call) {
        let what = format!("{}: none of its functions can be called{}", api.name, first(&|_| true).unwrap_or_default());
        return Err(Failure::usage(what, "name its sources after `--`, or its libraries as built with `atomfix cc`"));
    }
    if has(&[Role::Make, Role::Lend, Role::Initialize]) {
        Ok(())
    } else {
        Err(unconstructible(api, &first(&|one| one.name == api.name).unwrap_or_default()))
    }
}

/// `why` is empty, or starts with a semicolon.
pub(super) fn unconstructible(api: &Api, why: &str) -> Failure {
    let next = format!(
        "give an expression that points to a new one in the table [api] of atomfix.toml: \"{}\" = {{ factory = \"...\" }}; or name a build \
         directory with a test that makes one",
        api.name
    );
    Failure::usage(format!("{}: it cannot be constructed{why}", api.name), next)
}
