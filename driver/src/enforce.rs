//! Builds the program with monitors that enforce properties, or report their violations. A hardened program keeps its locks.

use std::collections::BTreeSet;
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};

use model::plan::{LISTING_SCHEMA, Mechanism, Plan};
use model::weave::{Found, Operation};
pub use monitors::specification::Mode;
use properties::{Compiled, Declaration, Error, File, suggestion};

use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::input;
use crate::build::extracted::extracted;
use crate::build::mechanisms::{settle_addresses, settle_copies};
use crate::build::monitors::Monitors;
use crate::build::variant;
use crate::harden::refuse_output;
use crate::project::linked::Linked;
use crate::project::{self, Project};

const MOST_MEBIBYTES: u64 = 1;

/// The options of [`enforce`].
#[derive(Clone, Debug)]
pub struct Options {
    /// A program or shared library, original or hardened.
    pub program: PathBuf,
    /// The property files, which apply together.
    pub properties: Vec<PathBuf>,
    /// Where to write the monitored program.
    pub output: PathBuf,
    /// Whether violations are prevented or reported.
    pub mode: Mode,
    /// Arguments of clang for the C code in the property files.
    pub c_flags: Vec<OsString>,
}

/// The result of [`enforce`].
#[derive(Clone, Debug)]
pub struct Enforced {
    /// In the order of their files.
    pub properties: Vec<Monitored>,
    /// How many injected locks the program has as well.
    pub locks: usize,
    /// Whether the result is a shared library.
    pub is_library: bool,
}

/// One property in a program.
#[derive(Clone, Debug)]
pub struct Monitored {
    /// Its name.
    pub name: String,
    /// Its parameters.
    pub parameters: Vec<String>,
    /// Its events, each with the functions and variables that it matched.
    pub events: Vec<(String, BTreeSet<String>)>,
}

/// Injects the monitors of some property files. Every pattern must match something.
pub fn enforce(options: &Options, observer: Observer<'_>) -> Result<Enforced, Failure> {
    let project = Project::open(&options.program, observer)?;
    refuse_output(&project, &options.output)?;
    let mut linked = Linked::open(&project.program)?;
    linked.refuse_monitored()?;
    let monitors = read(options)?;
    let origin = origin(&linked);
    let name = format!("{}: its plan", project.name());
    let mut plan = project::parse_plan(&origin.plan, &name, &linked.capture.build)?;
    if plan.locks.iter().any(|lock| lock.mechanism == Mechanism::Copies) {
        let program = extracted(&project, std::slice::from_ref(&linked), observer)?;
        settle_copies((&linked, &program), &mut plan, &project.cache(), (&name, observer))?;
    }
    settle_addresses((&project, &linked), &mut plan, (&name, observer))?;
    let plan = linked.capture.record.hardened.is_some().then_some(plan);
    observer(Event::Building);
    let woven = monitors.weave(&linked, plan.as_ref(), None, &[])?;
    judge(&monitors.compiled.declarations, &woven.found, observer)?;
    let properties = monitored(&monitors.compiled, &woven.found);
    linked.capture.properties = Some(monitors.to_bytes());
    variant::monitored(&linked, plan.as_ref(), woven, origin, &options.output).map_err(explain_link)?;
    let locks = plan.iter().flat_map(|plan| &plan.locks).filter(|lock| lock.enabled).count();
    Ok(Enforced { properties, locks, is_library: linked.is_library() })
}

/// The original linked, so a missing symbol is one that the C code of a property uses.
fn explain_link(failure: Failure) -> Failure {
    let missing =
        ["undefined reference to ", "undefined symbol: "].iter().find_map(|words| failure.what.split_once(words)?.1.lines().next());
    let Some(symbol) = missing.map(|quoted| quoted.trim_matches(['`', '\''])).filter(|symbol| !symbol.starts_with("__")) else {
        return failure;
    };
    let what = format!("the C code of a property uses `{symbol}`, which the program does not provide");
    Failure::usage(what, "it can use functions and variables that have C linkage and are not `static`")
}

fn read(options: &Options) -> Result<Monitors, Failure> {
    let refused = |path: &Path, why: &dyn std::fmt::Display| {
        Failure::usage(format!("{}: {why}", path.display()), "name a property file; `atomfix enforce --help` shows an example")
    };
    let (mut files, mut flags) = (Vec::new(), options.c_flags.iter().map(OsString::as_os_str).collect::<Vec<_>>());
    for path in &options.properties {
        let text = input::read_text(path, MOST_MEBIBYTES).map_err(|error| refused(path, &error))?;
        files.push(File { name: path.display().to_string(), text });
        flags.extend([
            OsStr::new("-iquote"),
            path.parent().map(Path::as_os_str).filter(|folder| !folder.is_empty()).unwrap_or(".".as_ref()),
        ]);
    }
    let monitors = Monitors::compile(files, options.mode, &flags)?;
    match options.properties.first() {
        Some(path) if monitors.compiled.declarations.is_empty() => Err(refused(path, &"it has no property")),
        _ => Ok(monitors),
    }
}

/// To the other commands a monitored program is a hardened one, with no locks unless it had some.
fn origin(Linked { path, capture }: &Linked) -> capture::Hardened {
    capture.record.hardened.clone().unwrap_or_else(|| capture::Hardened {
        original: path.clone(),
        original_hash: capture.build.clone(),
        plan: project::plan_text(&Plan { schema: LISTING_SCHEMA, build: capture.build.clone(), ..Plan::default() }),
        certificate: None,
    })
}

/// Refuses patterns that match nothing, or something that lacks a value to bind.
fn judge(declarations: &[Declaration], found: &Found, observer: Observer<'_>) -> Result<(), Error> {
    for (index, declaration) in declarations.iter().enumerate() {
        if let Some(pattern) = (0..declaration.positions.len()).find(|&pattern| !found.matches.contains_key(&(index, pattern))) {
            return Err(unmatched(declaration, pattern, found));
        }
    }
    if let Some((index, message)) = found.errors.first() {
        let help = "bind other values, narrow the pattern, or add `except \"NAME\"`".to_owned();
        return Err(Error { position: declarations[*index].positions[0].clone(), message: message.clone(), help });
    }
    for (index, warning) in &found.warnings {
        observer(Event::Warning(&format!("{}: {warning}", declarations[*index].positions[0])));
    }
    Ok(())
}

fn unmatched(Declaration { pointcut, positions }: &Declaration, pattern: usize, found: &Found) -> Error {
    const FIELDS: &str = "write `Type.field` or the name of a global; fields have names only in code compiled with -g";
    let (what, known, otherwise) = match pointcut.operation {
        Operation::Call => {
            ("function that the program defines or calls", &found.functions, "`nm -C` lists names; macros and built-ins have none")
        }
        Operation::Read => ("field or global that the program reads", &found.variables, FIELDS),
        Operation::Write => ("field or global that the program writes", &found.variables, FIELDS),
    };
    let text = &pointcut.patterns[pattern];
    let help = match known.contains(text) {
        true if pointcut.except.is_empty() => Some("the name exists, but has no access of this kind".to_owned()),
        true => Some("check that `except` does not exclude it".to_owned()),
        false => suggestion(text.split('(').next().unwrap_or(text), known.iter().map(String::as_str)),
    };
    Error {
        position: positions[pattern].clone(),
        message: format!("\"{text:.200}\" matches no {what}"),
        help: help.unwrap_or_else(|| otherwise.to_owned()),
    }
}

fn monitored(Compiled { specification, .. }: &Compiled, found: &Found) -> Vec<Monitored> {
    let unmatched = specification.properties.iter().map(|property| Monitored {
        name: property.name.clone(),
        parameters: property.parameters.clone(),
        events: property.events.iter().map(|event| (event.clone(), BTreeSet::new())).collect(),
    });
    let mut all: Vec<Monitored> = unmatched.collect();
    for ((pointcut, _), names) in &found.matches {
        let trigger = &specification.triggers[*pointcut];
        if let Some(event) = trigger.event {
            all[trigger.property].events[event.0].1.extend(names.iter().cloned());
        }
    }
    all
}
