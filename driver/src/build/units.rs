//! Sends units to `atomfix-passes`, the only process that loads LLVM, to be analyzed or transformed.
//!
//! It is a separate process because loading LLVM takes longer than most other work of `atomfix`, and so that a crash in LLVM becomes an
//! error message.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{Seek, Write};
use std::path::PathBuf;
use std::process::Stdio;

use capture::Unit;
use capture::cache::{Cache, Entry};
use model::external::mutexes::added;
use model::ids::FunctionKey;
use model::pass::{Answer, Hooks, MECHANISMS, Order, PassError, Transformed, Unlowered, Work};
use model::plan::{Lock, Plan};
use model::program::Module;
use model::weave;
use rayon::prelude::*;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_bytes::Bytes;

use crate::base::error::Failure;
use crate::project::linked::Linked;
use crate::project::plan_text;

/// The name of the executable that runs the LLVM passes.
pub const PASSES: &str = "atomfix-passes";
/// The exit code of the dynamic loader.
const LOADER_FAILED: i32 = 127;

/// Where [`PASSES`] is: at `ATOMFIX_PASSES_BIN` if that is set, otherwise beside the running executable.
pub fn passes() -> PathBuf {
    if let Some(path) = std::env::var_os("ATOMFIX_PASSES_BIN").filter(|path| !path.is_empty()) {
        return path.into();
    }
    std::env::current_exe().map_or_else(|_| PASSES.into(), |own| own.with_file_name(PASSES))
}

/// What tells this build of atomfix, with the mutexes that the user has added, from others.
pub(crate) fn own_version() -> String {
    let version = |path: PathBuf| {
        let file = std::fs::metadata(path).ok()?;
        Some(format!("{:?} {}", file.modified().ok(), file.len()))
    };
    let both = [std::env::current_exe().ok(), Some(passes())];
    both.into_iter().flatten().filter_map(version).collect::<Vec<_>>().join(" ") + &added::text()
}

/// The units of some programs and libraries. One that several of them link comes once.
pub(super) fn distinct(linked: &[Linked]) -> Vec<&Unit> {
    let mut seen = BTreeSet::new();
    linked.iter().flat_map(|linked| &linked.capture.units).filter(|unit| seen.insert(&unit.bitcode)).collect()
}

/// What is in units, one after the other. Only those that the cache does not have are read.
pub(crate) fn extract(units: &[&Unit], cache: &Cache) -> Result<Vec<Module>, Failure> {
    cached(units, cache, &[], |missing| match ask(missing, None, Work::Extract)? {
        Answer::Extracted(read) => Ok(read),
        Answer::Transformed(..) => Err(of_another_build()),
    })
}

/// The functions of each of some programs and libraries.
pub(crate) fn functions_of(linked: &[Linked], cache: &Cache) -> Result<Vec<BTreeSet<FunctionKey>>, Failure> {
    let units = distinct(linked);
    let modules = BTreeMap::from_iter(units.iter().map(|unit| &unit.bitcode).zip(extract(&units, cache)?));
    let keys = |unit: &Unit| modules[&unit.bitcode].functions.iter().map(|function| function.key);
    Ok(linked.iter().map(|linked| linked.capture.units.iter().flat_map(keys).collect()).collect())
}

/// What `read` says of each unit. It is asked about those that the cache does not have under this `kind`.
pub(super) fn cached<T: Serialize + DeserializeOwned + Send>(
    units: &[&Unit],
    cache: &Cache,
    kind: &[u8],
    read: impl FnOnce(&[&Unit]) -> Result<Vec<Result<T, PassError>>, Failure>,
) -> Result<Vec<T>, Failure> {
    let version = own_version();
    let entries: Vec<_> = units.par_iter().map(|unit| cache.entry(&[version.as_bytes(), kind, &unit.bitcode])).collect();
    cached_in(units, &entries, |missing| in_units(missing, read(missing)?))
}

/// A result for each item: from its entry, or else from one call of `make` for all that are missing.
pub(super) fn cached_in<I: Copy, T: Serialize + DeserializeOwned + Send>(
    items: &[I],
    entries: &[Entry],
    make: impl FnOnce(&[I]) -> Result<Vec<T>, Failure>,
) -> Result<Vec<T>, Failure> {
    let mut results: Vec<Option<T>> = entries.par_iter().map(|entry| postcard::from_bytes(&entry.read()?).ok()).collect();
    let missing: Vec<usize> = (0..items.len()).filter(|&n| results[n].is_none()).collect();
    if !missing.is_empty() {
        for (&n, result) in missing.iter().zip(make(&missing.iter().map(|&n| items[n]).collect::<Vec<_>>())?) {
            entries[n].write(&postcard::to_vec(results[n].insert(result)).expect("an answer has a binary form"));
        }
    }
    results.into_iter().collect::<Option<_>>().ok_or_else(of_another_build)
}

/// What the passes must know of a program if they get only some of its units. It follows the order.
#[derive(Serialize)]
pub(super) struct Whole {
    /// The names of its functions.
    pub(super) defined: BTreeSet<String>,
    pub(super) sets_cancel_type: bool,
}

/// Transformed units, by their original bitcode.
pub(super) type ByOriginal<'u> = BTreeMap<&'u [u8], Transformed>;

/// Units with a plan's locks in them, or hooks, or both; and what defines the locks.
pub(super) fn transform<'u>(
    units: &[&'u Unit],
    plan: Option<&Plan>,
    hooks: Option<Hooks>,
) -> Result<(ByOriginal<'u>, Option<Vec<u8>>), Failure> {
    transform_within(units, None, plan, hooks)
}

/// The same for some units of a `whole` program.
pub(super) fn transform_within<'u>(
    units: &[&'u Unit],
    whole: Option<&Whole>,
    plan: Option<&Plan>,
    hooks: Option<Hooks>,
) -> Result<(ByOriginal<'u>, Option<Vec<u8>>), Failure> {
    let answer = ask(units, whole, Work::Transform { plan: plan.map(plan_text), hooks })?;
    let Answer::Transformed(done, table) = answer else { return Err(of_another_build()) };
    if done.len() != units.len() || table.is_some() != plan.is_some() {
        return Err(of_another_build());
    }
    let done =
        units.iter().zip(done).map(|(&unit, done)| done.map(|done| (&*unit.bitcode, done)).map_err(|error| in_unit(error, &unit.origin)));
    Ok((done.collect::<Result<_, _>>()?, table.transpose()?.map(serde_bytes::ByteBuf::into_vec)))
}

/// The text of a plan without what only people read. An edit changes its build and its line numbers, which would void every cached unit.
pub(super) fn for_passes(plan: &Plan) -> String {
    let mut plan = plan.clone();
    (plan.build, plan.refused, plan.shares, plan.savings, plan.baseline_ns, plan.fixed_ns) = Default::default();
    // Inference asks about addresses with a lock for each, and to write those as one document takes quadratic time.
    let text_of = |mut lock: Lock| {
        lock.predicted_ns = 0;
        lock.pairs.iter_mut().for_each(|pair| (pair.from, pair.to) = Default::default());
        lock.operations.iter_mut().for_each(|operation| operation.source.clear());
        lock.order.iter_mut().for_each(|point| point.source.clear());
        toml::to_string(&BTreeMap::from([("lock", [lock])])).expect("a lock has a TOML form")
    };
    let locks: String = std::mem::take(&mut plan.locks).into_par_iter().map(text_of).collect();
    plan_text(&plan).replace("\nlock = []\n", "\n") + &locks
}

/// The plan's locks that one of these units cannot give their mechanism.
pub(super) fn unlowered(units: &[&Unit], plan: &Plan, cache: &Cache) -> Result<Unlowered, Failure> {
    let text = for_passes(plan);
    let work = || Work::Transform { plan: Some(text.clone()), hooks: None };
    let ask = |units: &[&Unit]| exchange(order(MECHANISMS, &Order { work: work(), units: bitcode_of(units) }));
    let each: Vec<Unlowered> = cached(units, cache, blake3::hash(text.as_bytes()).as_bytes(), ask)?;
    Ok(each.into_iter().flatten().collect())
}

/// Where the user's code names memory orders that could be stronger, each site once.
pub(crate) fn order_sites(linked: &[Linked]) -> Result<Vec<model::memory::OrderSite>, Failure> {
    let units = distinct(linked);
    let each: Vec<Vec<model::memory::OrderSite>> = in_units(&units, exchange(order(model::memory::ORDER_SITES, &bitcode_of(&units)))?)?;
    let mut seen = BTreeSet::new();
    Ok(each.into_iter().flatten().filter(|site| seen.insert(site.site)).collect())
}

/// The error, with the unit that it is about.
pub(super) fn in_unit(error: PassError, origin: &str) -> Failure {
    let failure = Failure::from(error);
    Failure { what: format!("{origin}: {}", failure.what), ..failure }
}

/// The answer about each unit, or the first error.
pub(super) fn in_units<T>(units: &[&Unit], answers: Vec<Result<T, PassError>>) -> Result<Vec<T>, Failure> {
    if answers.len() != units.len() {
        return Err(of_another_build());
    }
    units.iter().zip(answers).map(|(unit, answer)| answer.map_err(|error| in_unit(error, &unit.origin))).collect()
}

fn ask(units: &[&Unit], whole: Option<&Whole>, work: Work) -> Result<Answer, Failure> {
    exchange(order(&[], &(Order { work, units: bitcode_of(units) }, whole)))
}

pub(super) fn bitcode_of<'u>(units: &[&'u Unit]) -> Vec<&'u Bytes> {
    units.iter().map(|unit| Bytes::new(&unit.bitcode)).collect()
}

pub(super) fn order(tag: &[u8], content: &impl Serialize) -> Vec<u8> {
    let mut order = tag.to_vec();
    postcard::to_extend(content, &mut order).expect("an order has a binary form");
    order
}

/// Units with the events of properties in them.
pub(super) fn weave(order: &weave::Order) -> Result<weave::Answer, Failure> {
    exchange(self::order(weave::TAG, order))
}

pub(super) fn exchange<A: DeserializeOwned>(order: Vec<u8>) -> Result<A, Failure> {
    // In a file: a pipe to a process that has died would end this one without a word.
    let file = tempfile::tempfile().and_then(|mut file| file.write_all(&order).and_then(|()| file.rewind()).map(|()| file));
    let file = file.map_err(|error| {
        let folder = std::env::temp_dir();
        Failure::usage(format!("{}: {error}", folder.display()), "free some space, or set TMPDIR to a writable folder")
    })?;
    drop(order);
    let path = passes();
    let mut command = capture::toolchain::with_llvm_library(&path);
    let output = command.env(added::VARIABLE, added::text()).stdin(file).stdout(Stdio::piped()).stderr(Stdio::inherit()).output().map_err(
        |error| {
            let help = "it must be in the same folder as `atomfix`; `make install` installs both";
            Failure::toolchain(format!("{}: cannot start: {error}", path.display()), help)
        },
    )?;
    if output.status.code() == Some(LOADER_FAILED) {
        let what = format!("{}: its shared libraries cannot be loaded", path.display());
        return Err(Failure::toolchain(what, "`atomfix doctor` says how to install LLVM"));
    }
    if !output.status.success() {
        let what = format!("{}: ended with {}", path.display(), output.status);
        return Err(Failure::internal(what));
    }
    postcard::from_bytes(&output.stdout).map_err(|_| of_another_build())
}

pub(super) fn of_another_build() -> Failure {
    Failure::toolchain(format!("{}: its version does not match this `atomfix`", passes().display()), "`make install` reinstalls both")
}
