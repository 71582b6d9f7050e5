//! A program's functions and accesses, kept in the project's `build` folder under a hash of all that went into them: to read the bitcode of
//! a large program takes longer than to profile a short run of it.
//!
//! What is kept is a convenience: where it cannot be written, or is damaged, it is made anew.

use std::fs;
use std::path::Path;

use model::ids::fnv1a;
use model::program::{Gap, Program, Uncovered};
use model::wire::{self, PROGRAM};

use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::input;
use crate::build::units::{self, own_version};
use crate::project::Project;
use crate::project::linked::Linked;

/// Extracts the program, unless that was done before.
pub(crate) fn extracted(project: &Project, linked: &[Linked], observer: Observer<'_>) -> Result<Program, Failure> {
    let inputs: Vec<_> = linked.iter().map(|linked| (&linked.capture.build, &linked.capture.uncovered)).collect();
    let made_from = format!("{inputs:?} {}", own_version());
    let path = project.folder.join("build").join(format!("program-{:016x}", fnv1a(made_from.as_bytes())));
    if let Some(program) = kept(&path, observer) {
        return Ok(program);
    }
    let program = extract(project, linked)?;
    keep(&path, &program);
    Ok(program)
}

/// The program's functions and accesses, from the bitcode of all its units.
fn extract(project: &Project, linked: &[Linked]) -> Result<Program, Failure> {
    let mut program = Program::link(units::extract(&units::distinct(linked), &project.cache())?);
    for uncovered in linked.iter().flat_map(|linked| &linked.capture.uncovered) {
        program.uncovered.extend((!program.uncovered.contains(uncovered)).then(|| uncovered.clone()));
    }
    if linked.iter().all(Linked::is_library) {
        let (what, why) = ("the callers of this library".to_owned(), "they are linked separately".to_owned());
        program.uncovered.push(Uncovered { what, why, gap: Gap::Code });
    }
    Ok(program)
}

fn kept(path: &Path, observer: Observer<'_>) -> Option<Program> {
    let bytes = fs::read(path).ok()?;
    let program = wire::unframe(PROGRAM, &bytes).ok().and_then(|body| postcard::from_bytes(body).ok());
    if program.is_none() {
        observer(Event::Warning(&format!("{}: damaged, so it was rebuilt", path.display())));
    }
    program
}

fn keep(path: &Path, program: &Program) {
    // Without it the next command takes longer; a folder that cannot be written is reported where something has to be.
    let Ok(body) = postcard::to_vec(program) else { return };
    if path.parent().is_some_and(|folder| fs::create_dir_all(folder).is_ok()) {
        let _ = input::replace(path, &wire::frame(PROGRAM, &body), 0o666);
    }
}
