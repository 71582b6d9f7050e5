//! Redirects all inputs of one link, and fits the lock runtime to them.
//!
//! A name that the program or one of its libraries defines is not libc's, and may mean anything: it is neither redirected nor interposed.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use object::{Object as _, ObjectSymbol};

use super::elf::Object;
use super::interpose::{self, Callers, NEXT};
use super::prune::prune;
use super::redirect::{Extent, STAND_IN, redirect};
use crate::files::{archive, fresh, members_of, read, store, unpack};
use crate::members::Member;
use crate::open::is_of_the_language;
use crate::{CaptureError, OutputKind};

/// How the files of sanitizer runtimes begin.
pub(crate) const SANITIZER: &str = "libclang_rt.";

/// An object or a static archive of the program.
struct Static {
    is_archive: bool,
    members: Vec<Member>,
}

/// The files with which to link an executable from objects that call the lock runtime's hooks themselves, and that runtime's archive.
/// They are made in `folder`. [`crate::relink`] does the same for a captured program.
pub fn with_lock_runtime(objects: &[PathBuf], archive: &Path, folder: &Path) -> Result<Vec<PathBuf>, CaptureError> {
    let mut runtime = unpack(&[archive.to_owned()], &BTreeSet::new(), folder)?;
    let changed = lead(objects, &mut runtime, OutputKind::Executable, folder)?;
    Ok(objects.iter().map(|object| changed.get(object).unwrap_or(object).clone()).chain(runtime).collect())
}

/// If one of the `runtime` objects has stand-ins: changes those objects in place, replaces their interposers, and returns the files that replace
/// some of the `inputs`.
pub(crate) fn lead(
    inputs: &[PathBuf],
    runtime: &mut Vec<PathBuf>,
    output: OutputKind,
    folder: &Path,
) -> Result<BTreeMap<PathBuf, PathBuf>, CaptureError> {
    let mut ours = Vec::new();
    for path in runtime.iter() {
        ours.extend(Object::parse(&read(path)?).map(|object| (path.clone(), object)));
    }
    let stand_ins = |object: &Object| object.exports().filter_map(|(_, name)| Some(name.strip_prefix(STAND_IN)?.to_owned())).collect();
    let found = ours.iter().map(|(_, object)| stand_ins(object)).enumerate().find(|(_, names): &(_, BTreeSet<_>)| !names.is_empty());
    let Some((index, mut names)) = found else { return Ok(BTreeMap::new()) };
    let (path, mut lock) = ours.swap_remove(index);
    // The archive is made to be linked by hand. Its interposers go, and its stand-ins call their originals themselves.
    for (interposers, _) in ours.extract_if(.., |(_, object)| object.exports().any(|(_, name)| name.starts_with(NEXT))) {
        runtime.retain(|path| *path != interposers);
    }
    lock.shorten_imports(NEXT);
    lock.hide("__atomfix_");

    let Survey { statics, mut callers, sanitized } = survey(inputs, &mut names)?;
    let (mut wanted, mut changed) = (callers.imports.clone(), BTreeMap::new());
    for (number, (input, mut file)) in statics.into_iter().enumerate() {
        let mut is_changed = false;
        for member in &mut file.members {
            let Some(mut object) = Object::parse(&member.content) else { continue };
            let done = redirect(&mut object, &names, STAND_IN, Extent::Calls);
            if !done.targets.is_empty() {
                (member.content, is_changed) = (object.into_bytes(), true);
            }
            wanted.extend(done.targets);
            callers.addresses.extend(done.addresses);
        }
        if is_changed {
            changed.insert(input.clone(), write(input, &file, &folder.join(format!("calls{number}")))?);
        }
    }
    for (path, mut object) in ours {
        wanted.extend(redirect(&mut object, &names, STAND_IN, Extent::All).targets);
        store(&path, &object.into_bytes())?;
    }
    let mut interposed = callers.interposed(&names);
    interposed.retain(|name| !sanitized.contains(name));
    if output == OutputKind::Executable && (callers.has_libraries() || !interposed.is_empty()) {
        let (object, called) = interpose::compile(&interposed, &callers, folder)?;
        redirect(&mut lock, &interposed, NEXT, Extent::All);
        wanted.extend(called);
        runtime.insert(0, object);
    }
    prune(&mut lock, &wanted);
    store(&path, &lock.into_bytes())?;
    Ok(changed)
}

/// What the inputs of a link hold.
#[derive(Default)]
struct Survey<'i> {
    statics: BTreeMap<&'i PathBuf, Static>,
    callers: Callers,
    /// What a sanitizer interposes. Stand-ins call its functions.
    sanitized: BTreeSet<String>,
}

/// Reads the inputs, and removes from `names` what they define.
fn survey<'i>(inputs: &'i [PathBuf], names: &mut BTreeSet<String>) -> Result<Survey<'i>, CaptureError> {
    let mut survey = Survey::default();
    for input in inputs.iter().collect::<BTreeSet<_>>() {
        let name = input.file_name().unwrap_or_default().to_string_lossy();
        if is_of_the_language(&name) {
            continue;
        }
        let content = read(input)?;
        let is_archive = content.starts_with(b"!<");
        if let Some(library) = object::File::parse(&*content).ok().filter(|file| file.kind() == object::ObjectKind::Dynamic) {
            for (is_import, name) in library.dynamic_symbols().filter_map(|symbol| Some((symbol.is_undefined(), symbol.name().ok()?))) {
                if is_import {
                    survey.callers.of_libraries.insert(name.to_owned());
                } else {
                    yield_name(names, name);
                }
            }
            continue;
        }
        let members = if is_archive { members_of(input, &content)? } else { vec![Member { name: name.to_string(), content }] };
        let objects = members.iter().filter_map(|member| Object::parse(&member.content));
        if name.starts_with(SANITIZER) {
            objects.for_each(|object| survey.sanitized.extend(object.exports().map(|(_, name)| name.to_owned())));
            continue;
        }
        for object in objects {
            object.exports().for_each(|(_, name)| yield_name(names, name));
            survey.callers.imports.extend(object.imports().map(|(_, name)| name.to_owned()));
        }
        survey.statics.insert(input, Static { is_archive, members });
    }
    Ok(survey)
}

/// Leaves a name to the file that defines or wraps it. Those of the C++ library mean the same, whichever file has them.
fn yield_name(names: &mut BTreeSet<String>, name: &str) {
    if !name.starts_with("_Z") && !name.starts_with("__cxa_") {
        names.remove(name.strip_prefix("__wrap_").unwrap_or(name));
    }
}

/// Writes the changed form of an input, under its name.
fn write(input: &Path, changed: &Static, folder: &Path) -> Result<PathBuf, CaptureError> {
    let mut files = Vec::new();
    for (number, member) in changed.members.iter().enumerate() {
        let path = fresh(folder, &number.to_string(), &member.name)?;
        store(&path, &member.content)?;
        if !changed.is_archive {
            return Ok(path);
        }
        files.push(path);
    }
    let path = fresh(folder, "archive", &input.to_string_lossy())?;
    archive(&path, &files, &input.display().to_string())?;
    Ok(path)
}
