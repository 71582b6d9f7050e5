//! Builds variants of captured programs and libraries: with a plan's locks in them, or hooks, or both, and the runtime that these call.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use capture::cache::Cache;
use capture::{Capture, Hardened, Relink, Unit, relink_cached};
use inference::limits::{locking_repairs, spans_library_mutex, uses_library_mutex};
use inference::overlap::boundary::Boundary;
use model::external::SETS_CANCEL_TYPE;
use model::ids::FunctionKey;
use model::pass::Hooks;
use model::plan::{Mechanism, Plan};
use model::program::{Callee, Function, Gap, Module, Place, Program, Uncovered};
use serde::{Deserialize, Serialize};

use super::monitors::{Monitors, Woven};
use super::objects::objects;
use super::runtime::Runtime;
use super::{sanitizers, shared_units, shipped_units, support, units};
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::input::scratch;
use crate::base::parallel::{in_parallel, processors};
use crate::project::Project;
use crate::project::linked::Linked;

const TABLE: &str = "the table of locks";

/// Builds a program or library for production at `out`, whole or not at all. Returns how many operations were inserted.
pub(crate) fn hardened(
    linked: &Linked,
    plan: &Plan,
    origin: Option<Hardened>,
    cache: &Cache,
    out: &Path,
    observer: Observer<'_>,
) -> Result<u64, Failure> {
    let scratch = scratch()?;
    let (request, operations) = if is_lock_free(plan) {
        let mut plan = plan.clone();
        // No thread has a hold to give up.
        (plan.blocking, plan.endings) = Default::default();
        let (request, operations) = with_locks(linked, &plan, cache, scratch.path(), out)?;
        (Relink { extra_bitcode: Vec::new(), archives: Vec::new(), link_args: Vec::new(), ..request }, operations)
    } else {
        with_locks(linked, plan, cache, scratch.path(), out)?
    };
    let changed = linked.capture.units.iter().zip(&request.bitcode).filter_map(|(unit, new)| Some((unit, new.as_deref()?)));
    compile(&Vec::from_iter(changed), cache, observer)?;
    relink_cached(&linked.capture, &Relink { hardened: origin, ..request }, Some(cache))?;
    Ok(operations)
}

/// Whether a plan has only atomic instructions and copies, and so needs no runtime.
fn is_lock_free(plan: &Plan) -> bool {
    let mut enabled = plan.locks.iter().filter(|lock| lock.enabled).peekable();
    (enabled.peek().is_some() || !plan.memory_orders.is_empty()) && enabled.all(|lock| lock.mechanism != Mechanism::Lock)
}

/// The same with monitors, and with the plan that they were woven with.
pub(crate) fn monitored(linked: &Linked, plan: Option<&Plan>, woven: Woven<'_>, origin: Hardened, out: &Path) -> Result<(), Failure> {
    let (scratch, cache) = (scratch()?, Project::of(&origin.original).cache());
    let mut request = match plan {
        Some(plan) => {
            // Woven units have no merged sections, so they need the table that assumes none.
            let table = units::transform(&[], Some(plan), None)?.1.map(|table| (TABLE.to_owned(), table));
            Relink { extra_bitcode: table.into_iter().collect(), ..with_locks(linked, plan, &cache, scratch.path(), out)?.0 }
        }
        None => Relink {
            bitcode: vec![None; linked.capture.units.len()],
            extra_bitcode: Vec::new(),
            archives: Vec::new(),
            link_args: Vec::new(),
            hardened: None,
            out: out.to_owned(),
        },
    };
    woven.add_to(&mut request, scratch.path())?;
    Ok(relink_cached(&linked.capture, &Relink { hardened: Some(origin), ..request }, Some(&cache))?)
}

/// The link that adds a plan's locks, and how many operations were inserted.
fn with_locks(linked: &Linked, plan: &Plan, cache: &Cache, scratch: &Path, out: &Path) -> Result<(Relink, u64), Failure> {
    let capture = &linked.capture;
    let runtime = Runtime::of_locks(linked);
    let planned = planned_units(capture, plan, cache)?;
    let (transformed, table) = shipped_units::harden([&planned, &announcing_units(capture, plan, cache)?], plan, cache)?;
    // A unit in which nothing was inserted keeps the object that the user's build made.
    let changed = capture.units.iter().map(|unit| transformed.get(&*unit.bitcode).filter(|done| done.operations > 0));
    let request = Relink {
        bitcode: changed.clone().map(|done| Some(done?.bitcode.clone())).collect(),
        extra_bitcode: vec![(TABLE.to_owned(), table)],
        archives: vec![runtime.unpack(scratch)?],
        link_args: Vec::new(),
        hardened: None,
        out: out.to_owned(),
    };
    Ok((request, changed.flatten().map(|done| done.operations).sum()))
}

/// The units with calls on libraries' mutexes, if a repair is held over any: the runtime then has to know their waiters and owners.
fn announcing_units<'c>(capture: &'c Capture, plan: &Plan, cache: &Cache) -> Result<Vec<&'c Unit>, Failure> {
    if locking_repairs(plan).next().is_none() {
        return Ok(Vec::new());
    }
    let modules = units::extract(&capture.units.iter().collect::<Vec<_>>(), cache)?;
    let using = capture.units.iter().zip(&modules).filter(|(_, module)| module.functions.iter().any(uses_library_mutex));
    let using: Vec<&Unit> = using.map(|(unit, _)| unit).collect();
    Ok(if !using.is_empty() && spans_library_mutex(&Program::link(modules), plan) { using } else { Vec::new() })
}

/// The units that a plan may change, and those that allow asynchronous cancellation, which the passes must know of.
pub(super) fn planned_units<'c>(capture: &'c Capture, plan: &Plan, cache: &Cache) -> Result<Vec<&'c Unit>, Failure> {
    let all: Vec<&Unit> = capture.units.iter().collect();
    if !plan.blocking.is_empty() || !plan.endings.is_empty() {
        return Ok(all);
    }
    let strengthened = plan.memory_orders.iter().map(|entry| entry.function);
    let functions: BTreeSet<FunctionKey> = plan.locks.iter().flat_map(|lock| lock.functions()).chain(strengthened).collect();
    let contents = units::cached(&all, cache, b"contents", |missing| {
        Ok(units::extract(missing, cache)?.into_iter().map(|module| Ok(Contents::of(module))).collect())
    })?;
    // Reservations make each call on a mutex dearer, unless the passes prove that they cannot reach it. They can only for a unit's own.
    let reserves = plan.locks.iter().any(|lock| lock.enabled && lock.by == model::plan::Key::Mutex);
    let copying = BTreeSet::from_iter(plan.locks.iter().flat_map(|lock| lock.copies()).filter_map(|name| Some(name.split_once('@')?.1)));
    let matters = |own: &Contents| {
        own.sets_cancel_type
            || (reserves && own.locks_own)
            || copying.contains(&*own.name)
            || own.functions.iter().any(|key| functions.contains(key))
    };
    Ok(contents.iter().zip(all).filter(|(own, _)| matters(own)).map(|(_, unit)| unit).collect())
}

/// What decides whether a plan concerns a unit. It is read in a small part of the time that the unit's functions take.
#[derive(Serialize, Deserialize)]
struct Contents {
    name: String,
    functions: Vec<FunctionKey>,
    sets_cancel_type: bool,
    /// Whether it locks a mutex that other units cannot name.
    locks_own: bool,
}

impl Contents {
    fn of(Module { name, functions, .. }: Module) -> Self {
        let calls = || functions.iter().flat_map(Function::calls).map(|(_, call)| call);
        let is_own = |place: &Place| matches!(place, Place::Global { name, .. } | Place::GlobalElement { name, .. } if name.contains('@'));
        Self {
            name,
            functions: functions.iter().map(|function| function.key).collect(),
            sets_cancel_type: calls().any(|call| matches!(&call.callee, Callee::Direct(name) if name == SETS_CANCEL_TYPE)),
            locks_own: calls().flat_map(|call| &call.sync).any(|(_, places)| places.iter().any(is_own)),
        }
    }
}

/// Compiles the new bitcode of units into the cache, on all cores.
fn compile(units: &[(&Unit, &[u8])], cache: &Cache, observer: Observer<'_>) -> Result<(), Failure> {
    Ok(capture::compile_ahead(units, cache, &|done, units| observer(Event::Compiling { done, units }))?)
}

/// Programs and libraries that get hooks together. The runtime and the table of locks are in the programs.
pub(crate) struct Instrumented<'a> {
    pub(crate) linked: &'a [Linked],
    /// Where each of them goes, as an absolute path.
    pub(crate) outs: &'a [PathBuf],
    pub(crate) plan: Option<&'a Plan>,
    pub(crate) hooks: Hooks,
    /// Whether they will take their originals' places. If not, they are linked to find each other where they are.
    pub(crate) in_place: bool,
}

impl Instrumented<'_> {
    /// Builds them, each whole or not at all. Returns the functions that got no hooks.
    pub(crate) fn build(&self, cache: &Cache, observer: Observer<'_>) -> Result<Vec<Uncovered>, Failure> {
        self.link(cache, observer, |units| shared_units::hooked(units, self.plan, self.hooks, cache))
    }

    /// The same, where the gate can repeat the test's calls into the code under test.
    pub(crate) fn build_wrapping(&self, program: &Program, cache: &Cache, observer: Observer<'_>) -> Result<Vec<Uncovered>, Failure> {
        let sites = Boundary::of(program, &objects(self.linked, cache)?).calls.into_keys().collect();
        let table = self.plan.map(|plan| units::transform(&[], Some(plan), None)).transpose()?.and_then(|(_, table)| table);
        self.link(cache, observer, |units| Ok((shared_units::wrapping(units, &sites, self.plan, cache)?, table)))
    }

    fn link<'u>(
        &'u self,
        cache: &Cache,
        observer: Observer<'_>,
        transform: impl FnOnce(&[&'u Unit]) -> Result<(units::ByOriginal<'u>, Option<Vec<u8>>), Failure>,
    ) -> Result<Vec<Uncovered>, Failure> {
        let runtime = if self.hooks == Hooks::Gate { Runtime::Gate } else { Runtime::Record };
        self.linked.iter().try_for_each(|linked| sanitizers::refuse_conflict(&linked.capture, runtime))?;
        let (transformed, table) = transform(&units::distinct(self.linked))?;
        // Monitors change the bitcode once more.
        let unwoven = self.linked.iter().filter(|linked| self.plan.is_none() || linked.capture.properties.is_none());
        let new = unwoven.flat_map(|linked| &linked.capture.units).map(|unit| (unit, &*transformed[&*unit.bitcode].bitcode));
        compile(&Vec::from_iter(new), cache, observer)?;
        let folder = scratch()?;
        let archive = runtime.unpack(folder.path())?;
        let uses_openmp = self.linked.iter().any(Linked::uses_openmp);
        let link = |&(linked, out): &(&Linked, &PathBuf)| -> Result<(), Failure> {
            let (is_program, scratch) = (!linked.is_library(), scratch()?);
            let mut request = Relink {
                bitcode: linked.capture.units.iter().map(|unit| Some(transformed[&*unit.bitcode].bitcode.clone())).collect(),
                extra_bitcode: table
                    .iter()
                    .filter(|_| is_program || self.outs.last() == Some(out))
                    .map(|table| (TABLE.to_owned(), table.clone()))
                    .collect(),
                archives: is_program.then(|| archive.clone()).into_iter().collect(),
                link_args: self.link_args(linked, out, uses_openmp, scratch.path())?,
                hardened: None,
                out: out.clone(),
            };
            if self.has_real_locks() {
                request.archives = vec![Runtime::of_locks(linked).unpack(scratch.path())?];
                request.link_args.extend(support::pauses(scratch.path())?);
            }
            // Without a plan it is the original that is built.
            if let Some(monitors) = Monitors::of(linked)?.filter(|_| self.plan.is_some()) {
                monitors.weave(linked, self.plan, Some(self.hooks), &units::distinct(self.linked))?.add_to(&mut request, scratch.path())?;
            }
            Ok(relink_cached(&redirected(linked, &Vec::from_iter(self.replaced())), &request, Some(cache))?)
        };
        // A library may need an earlier one.
        let (libraries, programs): (Vec<_>, Vec<_>) = self.linked.iter().zip(self.outs).partition(|(linked, _)| linked.is_library());
        libraries.iter().try_for_each(link)?;
        in_parallel(&programs, processors(), link).into_iter().collect::<Result<(), _>>()?;
        let refused: BTreeSet<(String, String)> = transformed.into_values().flat_map(|unit| unit.refused).collect();
        Ok(refused.into_iter().map(|(what, why)| Uncovered { what, why, gap: Gap::Function }).collect())
    }

    /// The gate models a plan's locks. A recording build has their runtime instead of its own, which has to be preloaded.
    fn has_real_locks(&self) -> bool {
        self.plan.is_some() && self.hooks != Hooks::Gate
    }

    /// The libraries, each with the file that stands in for it.
    pub(super) fn replaced(&self) -> impl Iterator<Item = [&Path; 2]> {
        let libraries = self.linked.iter().zip(self.outs).filter(|(linked, _)| linked.is_library() && !self.in_place);
        libraries.map(|(linked, out)| [&*linked.path, out])
    }

    fn link_args(&self, linked: &Linked, out: &Path, uses_openmp: bool, scratch: &Path) -> Result<Vec<String>, Failure> {
        let mut arguments = match (linked.is_library(), self.hooks) {
            // To export everything would keep dead code, whose symbols need not be defined.
            (false, Hooks::Gate) if linked.capture.record.arguments.iter().any(|word| word.ends_with("-gc-sections")) => {
                vec!["-Wl,-z,now".to_owned()]
            }
            (false, Hooks::Gate) => vec!["-Wl,--export-dynamic,-z,now".to_owned()],
            (is_library, _) if self.in_place && (is_library || self.has_real_locks()) => {
                let fallback = support::no_recorder(out.parent().unwrap_or(scratch))?;
                vec!["-Wl,--push-state,--no-as-needed".to_owned(), fallback.display().to_string(), "--pop-state".to_owned()]
            }
            _ => Vec::new(),
        };
        if self.replaced().next().is_some() && (!linked.is_library() || linked.opens_plugins()) {
            arguments.extend(support::plugins(self.replaced(), linked.is_library(), scratch)?);
        }
        // A library's version script may hide its own copy.
        if uses_openmp && (!linked.is_library() || linked.uses_openmp()) {
            arguments.extend(support::openmp(scratch)?);
        }
        Ok(arguments)
    }
}

/// A file's link, changed so that the result finds the libraries that replace its own, and what lay beside its original.
pub(super) fn redirected(linked: &Linked, replaced: &[[&Path; 2]]) -> Capture {
    let mut capture = linked.capture.clone();
    let (arguments, origin) = (&mut capture.record.arguments, linked.path.parent().unwrap_or(&linked.path).display().to_string());
    for argument in arguments.iter_mut() {
        *argument = argument.replace("${ORIGIN}", &origin).replace("$ORIGIN", &origin);
    }
    for (input, path) in linked.needed() {
        if let Some([_, out]) = replaced.iter().find(|[original, out]| *original == path && out.exists()) {
            arguments[input.argument] = out.display().to_string();
        }
    }
    if let Some(folder) = replaced.first().and_then(|[_, out]| out.parent()) {
        // First among the search paths, and of the old kind, which comes before LD_LIBRARY_PATH.
        arguments.insert(0, format!("-rpath={}", folder.display()));
        capture.record.inputs.iter_mut().for_each(|input| input.argument += 1);
        arguments.push("--disable-new-dtags".to_owned());
        arguments.extend(["-z", "undefs"].map(str::to_owned).into_iter().filter(|_| linked.is_library()));
    }
    capture
}
