//! Maps stored witnesses (calls that failed when they were overlapped) to sites of the file that is being hardened.
//!
//! A site in a header has a different key in each template instantiation, so such sites are matched by source position.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use inference::overlap::Rules;
use inference::overlap::boundary::{Boundary, Objects, positions};
use inference::witness::StoredWitness;
use inference::witness::{Party, Witness};
use model::ids::{FunctionId, SiteKey};
use model::pointer::Flow;
use model::program::{Function, Node, Program};

use super::names::plain_name;
use crate::base::error::Failure;
use crate::project::linked::Linked;
use crate::project::promises::Promises;
use crate::project::settings::Settings;
use crate::project::{Project, profiles};

/// Those of some witnesses that have a party at fault in this program, each in the program's own keys.
pub(crate) fn located<'w>(program: &Program, stored: impl IntoIterator<Item = &'w StoredWitness>) -> Vec<Witness> {
    let own = std::cell::LazyCell::new(|| program.sites());
    let instances = std::cell::LazyCell::new(|| {
        let mut found: BTreeMap<String, Vec<SiteKey>> = BTreeMap::new();
        program
            .functions
            .iter()
            .flat_map(|function| positions(function, plain_name))
            .for_each(|(position, site)| found.entry(position).or_default().push(site));
        found
    });
    let locate = |stored: &'w StoredWitness| {
        let find = |site: &SiteKey| match stored.positions.iter().find(|(_, sites)| sites.contains(site)) {
            Some((position, _)) => instances.get(position).cloned().unwrap_or_default(),
            None => Vec::from_iter(own.contains_key(site).then_some(*site)),
        };
        let parties = stored.parties.iter().map(|party| Party {
            sites: party.sites.iter().flat_map(find).collect(),
            // A stack holds for one instance only.
            callers: party.callers.iter().map_while(|site| <[SiteKey; 1]>::try_from(find(site)).ok()).flatten().collect(),
            lock: party.lock.iter().flat_map(find).collect(),
            writes: party.writes,
            is_at_fault: party.at_fault,
            is_sibling: party.is_sibling,
            iterations: party.iterations,
        });
        let parties: Vec<Party> = parties.filter(|party| !party.sites.is_empty()).collect();
        let data = stored.data.iter().flat_map(find).collect();
        // If copies are not proven safe, the lock must reach the functions that the witness has not run.
        let is_known = |name: &String| {
            users(program, name).all(|user| user.nodes.iter().any(|node| node.site.is_some_and(|site| stored.data.contains(&site))))
        };
        let is_same = stored.scratch.iter().all(|name| is_known(name) && users(program, name).next().is_some());
        let scratch = if is_same { stored.scratch.clone() } else { Vec::new() };
        let &StoredWitness { needs_lock, ends_at_callbacks, is_first_use, is_precaution, .. } = stored;
        let is_found = parties.iter().any(|party| party.is_at_fault);
        is_found.then_some(Witness {
            parties,
            data,
            needs_lock,
            ends_at_callbacks,
            is_first_use,
            is_precaution,
            is_of_load: stored.is_of_load,
            scratch,
            excluded: Vec::new(),
        })
    };
    stored.into_iter().filter_map(locate).collect()
}

/// Whether it is that of a load, and one of its parties is not in this program.
pub(crate) fn is_outdated(program: &Program, witness: &StoredWitness) -> bool {
    witness.is_of_load && located(program, [witness]).first().is_none_or(|found| found.parties.len() < witness.parties.len())
}

/// The functions that access a global or take its address.
pub(super) fn users<'p>(program: &'p Program, wanted: &'p String) -> impl Iterator<Item = &'p Function> {
    program.functions.iter().filter(move |function| {
        function.nodes.iter().flat_map(Node::accesses).any(|access| access.place.global() == Some(wanted))
            || function.pointers.flows.iter().any(|flow| matches!(flow, Flow::Symbol { name, .. } if name == wanted))
    })
}

pub(crate) fn program_name(linked: &Linked) -> String {
    linked.path.file_name().unwrap_or_default().display().to_string()
}

/// The witnesses of a file's profiles that its plan must repair. An executable needs none in code that only `main` calls.
pub(crate) fn applying(
    project: &Project,
    named: &[PathBuf],
    (program, linked): (&Program, &Linked),
    settings: &Settings,
) -> Result<Vec<Witness>, Failure> {
    let (mut stored, promises) = (project.witnesses()?, Promises::of(settings));
    for other in profiles::owners(project, named) {
        stored.extend(other.witnesses()?);
    }
    let own = std::cell::LazyCell::new(|| program.sites());
    stored.retain(|witness| witness.test_program != Some(program_name(linked)) && witness.test.is_none_or(|call| !own.contains_key(&call)));
    stored.iter_mut().for_each(|own| own.is_precaution &= !promises.allow(own.functions.each_ref().map(String::as_str)));
    let mut found = located(program, stored.iter().filter(|own| !promises.forbid(own.functions.each_ref().map(String::as_str))));
    let is_excluded = |function: &FunctionId| {
        let name = plain_name(&program.function(*function).name);
        stored.iter().flat_map(|own| &own.functions).all(|other| promises.forbid([&name, other]))
    };
    let excluded = std::cell::LazyCell::new(|| Vec::from_iter((0..program.functions.len()).map(FunctionId::new).filter(is_excluded)));
    found.iter_mut().for_each(|witness| witness.excluded.clone_from(&excluded));
    if !found.is_empty() && !linked.is_library() {
        let functions = Boundary::of(program, &Objects::default()).beyond_main(program).into_iter();
        let sites: BTreeSet<SiteKey> =
            functions.flat_map(|function| &program.functions[function].nodes).filter_map(|node| node.site).collect();
        found.retain(|witness| witness.parties.iter().flat_map(|party| &party.sites).any(|site| sites.contains(site)));
    }
    Ok(found)
}
