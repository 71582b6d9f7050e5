//! Redirects the library calls in all inputs of one link to the lock runtime, and edits the runtime to keep only what those inputs need.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use model::abi::{self, Hook};
use model::budget::METERED;
use model::external::{Attribute, SyncOp, has, mutex_operation};

use super::elf::Object;
use super::interpose::{self, NEXT};
use super::prune::prune;
use super::redirect::{Extent, STAND_IN, redirect};
use super::survey::{Static, Survey};
use crate::files::{archive, fresh, read, store, unpack};
use crate::{CaptureError, OutputKind};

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
    lock.shorten_imports(NEXT, &BTreeSet::new());
    lock.hide("__atomfix_");

    let mut survey = Survey::of(inputs, &mut names)?;
    // What is interposed does not depend on the plan: `bypass` predicts it.
    for mut object in survey.statics.values().flat_map(|file| &file.members).filter_map(|member| Object::parse(&member.content)) {
        survey.callers.addresses.extend(redirect(&mut object, &names, STAND_IN, Extent::Calls).addresses);
    }
    let interposed = if output == OutputKind::Executable { survey.interposed(&names) } else { BTreeSet::new() };
    let redirected = without_needless(&names, &survey.callers.imports);
    let (mut wanted, mut changed) = (survey.callers.imports.clone(), BTreeMap::new());
    for (number, (input, mut file)) in std::mem::take(&mut survey.statics).into_iter().enumerate() {
        let mut is_changed = false;
        for member in &mut file.members {
            let Some(mut object) = Object::parse(&member.content) else { continue };
            let done = redirect(&mut object, &redirected, STAND_IN, Extent::Calls);
            // A call that no lock needs to see names the original. Its plain name would lead to an interposer, if there is one.
            if !done.targets.is_empty() || object.imports().any(|(_, name)| name.starts_with(NEXT)) {
                object.shorten_imports(NEXT, &interposed);
                (member.content, is_changed) = (object.into_bytes(), true);
            }
            wanted.extend(done.targets);
        }
        if is_changed {
            changed.insert(input.clone(), write(input, &file, &folder.join(format!("calls{number}")))?);
        }
    }
    for (path, mut object) in ours {
        wanted.extend(redirect(&mut object, &names, STAND_IN, Extent::All).targets);
        store(&path, &object.into_bytes())?;
    }
    if output == OutputKind::Executable && (survey.callers.has_libraries() || !interposed.is_empty()) {
        let (object, called) = interpose::compile(&interposed, &survey.callers, folder)?;
        redirect(&mut lock, &interposed, NEXT, Extent::All);
        wanted.extend(called);
        runtime.insert(0, object);
    }
    prune(&mut lock, &wanted);
    store(&path, &lock.into_bytes())?;
    Ok(changed)
}

/// The functions whose calls are redirected in a file with these imports. Only a reservation needs the calls on a mutex that cannot wait.
fn without_needless(names: &BTreeSet<String>, imports: &BTreeSet<String>) -> BTreeSet<String> {
    let never_waits = |name: &str| matches!(mutex_operation(name), Some(SyncOp::Unlock | SyncOp::TryLock)) && !has(name, Attribute::Timed);
    let calls =
        |hook: Hook| imports.contains(hook.name) || METERED.iter().any(|(plain, metered)| *plain == hook && imports.contains(metered.name));
    let reserves = calls(abi::SCOPE_OPEN) && (calls(abi::SCOPE_PIN) || calls(abi::SCOPE_TAKE));
    names.iter().filter(|name| reserves || !never_waits(name)).cloned().collect()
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
