//! What has lost its protection, since its code has changed after it was profiled.

use std::collections::BTreeSet;
use std::path::Path;

use inference::witness::file_name;
use model::program::Program;

use super::{Inputs, Options};
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::build::names::plain_name;
use crate::build::witnessed::located;
use crate::project::linked::Linked;
use crate::project::{Project, profiles};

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

/// Warns of the witnesses whose two functions the program has, though not all of their code at fault. Returns those functions.
///
/// Code in headers is found by its source position, and a program may use only a part of it.
pub(super) fn witnesses(
    project: &Project,
    named: &[std::path::PathBuf],
    program: &Program,
    observer: Observer<'_>,
) -> Result<Vec<String>, Failure> {
    let names = std::cell::LazyCell::new(|| BTreeSet::from_iter(program.functions.iter().map(|function| plain_name(&function.name))));
    let (mut all, mut found) = (project.witnesses()?, BTreeSet::new());
    for owner in profiles::owners(project, named) {
        all.extend(owner.witnesses()?);
    }
    all.retain(|witness| witness.positions.is_empty() && witness.functions.iter().all(|name| names.contains(name)));
    let sites = if all.is_empty() { std::collections::BTreeMap::new() } else { program.sites() };
    let files = BTreeSet::from_iter(program.functions.iter().map(file_name));
    for witness in all.iter().filter(|witness| witness.faults_in(&files).any(|site| !sites.contains_key(&site))) {
        let functions = Vec::from_iter(BTreeSet::from(witness.functions.clone())).join(" and ");
        // Those of a load have a warning of their own.
        if found.insert(format!("the lock of {functions}")) && !witness.is_of_load {
            let part = if located(program, [witness]).is_empty() { "its" } else { "some of its" };
            observer(Event::Warning(&format!("code under the lock of {functions} has changed and lost {part} protection; profile again")));
        }
    }
    Ok(Vec::from_iter(found))
}
