//! Repairs a workload that passes by itself, but has failed in every run of `profile`. It is a load under the recorder.

use std::path::PathBuf;

use super::outcome::Hotfix;
use super::recognized::{Load, Start};
use super::search::repair;
use crate::base::error::Failure;
use crate::base::event::{Observer, without_warnings};
use crate::fix;
use crate::profile::{Options, Profiled, to_fix};
use crate::project::Project;

/// Stores the repair, and also returns the files that now have one. `None` if a plain run fails too, or no lock helps.
pub fn repair_unprofiled(
    options: &Options,
    profiled: &Profiled,
    observer: Observer<'_>,
) -> Result<Option<(Hotfix, Vec<PathBuf>)>, Failure> {
    let is_due = profiled.stored.is_err() && options.forces && !options.paper && options.duration.is_none();
    let Some(file) = profiled.conflicting.as_ref().filter(|_| is_due) else { return Ok(None) };
    let ((named, swap), quiet) = (to_fix(options, file), &without_warnings(observer));
    let start = if swap { Start::ByCommand } else { Start::Direct };
    let defaults = fix::Options::new(named, Project::of(named).subfolder("build")?.join("fixed"));
    let fixing = fix::Options { arguments: options.arguments.clone(), interrupt: options.interrupt.clone(), ..defaults };
    let Some(mut load) = Load::open(&fixing, start, quiet)? else { return Ok(None) };
    if !load.runner.passes(&Vec::new(), &mut load.original, options.timeout.unwrap_or(load.runner.share), observer)? {
        return Ok(None);
    }
    let Some(mut load) = load.under_recorder(0, observer)? else { return Ok(None) };
    let hotfix = repair(&mut load, quiet)?;
    let repaired = load.files.iter().filter(|file| file.project.witnesses().is_ok_and(|all| !all.is_empty()));
    Ok(hotfix.written.is_some().then(|| (hotfix, repaired.map(|file| file.project.program.clone()).collect())))
}
