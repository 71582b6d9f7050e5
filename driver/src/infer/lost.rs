//! What has lost its protection, since its code has changed after it was profiled.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use inference::overlap::Rules;
use inference::witness::{StoredWitness, file_name};
use model::ids::{FunctionKey, SiteKey};
use model::program::Program;

use super::collisions::fits;
use super::{Inputs, Options};
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::wording::readable;
use crate::build::names::plain_name;
use crate::build::witnessed::{is_outdated, located};
use crate::project::linked::Linked;
use crate::project::promises::Promises;
use crate::project::{Project, layout, profiles};

/// The key of a site is a hash of its function's key and its number. So many numbers are tried.
const MOST_SITES: u32 = 1 << 15;

/// Fails if code of the program has changed, and so lost its protection.
pub fn refuse_changed(options: &Options) -> Result<(), Failure> {
    let (project, quiet) = (Project::open(&options.program, &|_| ())?, &|_: Event<'_>| ());
    let lost = Inputs::read(&project, &Linked::open(&project.program)?, options, quiet)?.infer()?.lost;
    if lost.is_empty() { Ok(()) } else { Err(lost_protection(&options.program, &lost)) }
}

pub(crate) fn lost_protection(file: &Path, lost: &[String]) -> Failure {
    let what = format!("{}: changed code has lost its protection: {}", file.display(), lost.join("; "));
    Failure::usage(what, "profile again, and export again if you use an export")
}

/// Fails if an edit has voided a repair that is stored for the program, or if repairs are `lost` already.
///
/// A repair that a search has found counts until the new code is profiled, which searches again. No profile makes up for the others.
/// It reads the project's files itself: for an installed file, the `inputs` are of copies, and the user is told of the originals.
pub(crate) fn refuse_lost_repairs(project: &Project, named: &[PathBuf], inputs: &Inputs, mut lost: Vec<String>) -> Result<(), Failure> {
    if inputs.paper {
        return Ok(());
    }
    let (program, exported) = (&inputs.program, layout::exported_as(project, named)?);
    let keys = BTreeSet::from_iter(program.functions.iter().map(|function| function.key));
    let sites = std::cell::LazyCell::new(|| program.sites());
    let mut add = |what: String, owner: &Project, file: &str, next: &str| {
        lost.push(format!("{what}, in {}: {next}", owner.folder.join(file).display()));
    };
    let mut had = BTreeSet::new();
    for own in exported.iter().chain([project]) {
        had.extend(own.sharing_functions()?);
        for witness in own.witnesses()?.iter().filter(|witness| is_outdated(program, witness)) {
            add(lock_of(witness), own, "witnesses.toml", "give the load or the race report again");
        }
        for (_, entry) in own.collisions()?.collisions.into_iter().filter(|(collision, _)| !fits(program, *collision)) {
            add(format!("the lock of {}", entry.lock), own, "collisions", "give a log of this build");
        }
        for entry in own.memory_orders()?.into_iter().filter(|entry| !keys.contains(&entry.function)) {
            add(entry.summary, own, "memory-orders.toml", "run `atomfix fix` again");
        }
    }
    // The entries of the others may be about code that this file never had.
    let changed = inputs.observations.functions.iter().filter(|(_, label)| inputs.changed.contains(&readable(label))).map(|(&key, _)| key);
    let edited = Vec::from_iter(changed.filter(|key| !keys.contains(key) && (had.is_empty() || had.contains(key))));
    let owners = profiles::owners(project, named).into_iter().chain([project.clone()]);
    let owners = owners.map(|owner| Ok((owner.constraints()?, owner.implicated(), owner))).collect::<Result<Vec<_>, Failure>>()?;
    let stored = owners.iter().flat_map(|(constraints, pairs, _)| {
        constraints
            .iter()
            .filter(|known| !known.precaution && !known.outdated)
            .flat_map(|known| known.enforce.sites())
            .chain(pairs.iter().flatten().copied())
    });
    let gone = sites_in(&edited, &stored.filter(|site| !edited.is_empty() && !sites.contains_key(site)).collect());
    let is_edited = |sites: &[SiteKey]| sites.iter().any(|site| gone.contains(site));
    let promises = Promises::of(&inputs.settings);
    let is_repair = |witness: &StoredWitness| {
        let functions = witness.functions.each_ref().map(String::as_str);
        !witness.is_of_load && !promises.forbid(functions) && (!witness.is_precaution || promises.allow(functions))
    };
    for (constraints, implicated, ref owner) in owners {
        let is_own = exported.iter().chain([project]).any(|own| own.folder == owner.folder);
        for known in constraints.into_iter().filter(|known| !known.precaution && !known.outdated) {
            let own = known.enforce.sites();
            if own.iter().any(|site| !sites.contains_key(site)) && (is_own || is_edited(&own)) {
                add(known.summary, owner, "constraints.toml", "profile again, or run `atomfix fix`");
            }
        }
        for [head, tail] in implicated.into_iter().filter(|pair| is_edited(pair)) {
            add("a pair of accesses that has failed".to_owned(), owner, &format!("implicated/{head}-{tail}"), "profile again");
        }
        for witness in voided(program, owner.witnesses()?).iter().filter(|witness| is_repair(witness)) {
            add(lock_of(witness), owner, "witnesses.toml", "profile again");
        }
    }
    // A file that the export knows by another name has all of that one's functions.
    for (_, other) in layout::exported_files(named)?.into_iter().filter(|_| exported.is_empty() && had.is_empty()) {
        let functions = other.sharing_functions()?;
        if layout::has_repairs(&other)? && !functions.is_empty() && functions.is_subset(&keys) {
            lost.push(format!("those in {}: copy its files to {}", other.folder.display(), project.folder.display()));
        }
    }
    if lost.is_empty() {
        return Ok(());
    }
    let lost = readable(&Vec::from_iter(BTreeSet::from_iter(lost)).join("\n  "));
    let what = format!("{}: it has changed, and would lose these repairs:\n  {lost}", project.name());
    Err(Failure::usage(what, "if the edit has fixed the bug, delete that entry; export again if you use an export"))
}

/// Those of some sites that these functions may have had.
fn sites_in(functions: &[FunctionKey], sites: &BTreeSet<SiteKey>) -> BTreeSet<SiteKey> {
    let possible = functions.iter().flat_map(|&function| (0..MOST_SITES).map(move |number| SiteKey::of(function, number)));
    possible.filter(|site| sites.contains(site)).take(sites.len()).collect()
}

/// The witnesses whose two functions the program has, though not all of their code at fault.
///
/// Code in headers is found by its source position, and a program may use only a part of it.
pub(crate) fn voided(program: &Program, mut all: Vec<StoredWitness>) -> Vec<StoredWitness> {
    let names = std::cell::LazyCell::new(|| BTreeSet::from_iter(program.functions.iter().map(|function| plain_name(&function.name))));
    all.retain(|witness| witness.positions.is_empty() && witness.functions.iter().all(|name| names.contains(name)));
    let sites = std::cell::LazyCell::new(|| program.sites());
    let files = BTreeSet::from_iter(program.functions.iter().map(file_name));
    all.retain(|witness| witness.faults_in(&files).any(|site| !sites.contains_key(&site)));
    all
}

fn lock_of(witness: &StoredWitness) -> String {
    format!("the lock of {}", Vec::from_iter(BTreeSet::from(witness.functions.clone())).join(" and "))
}

/// Warns of the [`voided`] witnesses, and names their locks.
pub(super) fn witnesses(project: &Project, named: &[PathBuf], program: &Program, observer: Observer<'_>) -> Result<Vec<String>, Failure> {
    let (mut all, mut found) = (project.witnesses()?, BTreeSet::new());
    for owner in profiles::owners(project, named) {
        all.extend(owner.witnesses()?);
    }
    for witness in &voided(program, all) {
        let lock = lock_of(witness);
        // Those of a load have a warning of their own.
        if found.insert(lock.clone()) && !witness.is_of_load {
            let part = if located(program, [witness]).is_empty() { "its" } else { "some of its" };
            observer(Event::Warning(&format!("code under {lock} has changed and lost {part} protection; profile again")));
        }
    }
    Ok(Vec::from_iter(found))
}
