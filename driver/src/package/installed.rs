//! Hardens the programs and libraries that a build has installed into a folder.
//!
//! The work is done in `BUILD/build-tree.atomfix/installed`, which gets a copy of the export, and keeps each plan and each unstripped file.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use capture::find::{Image, build_id, image, record_of};
use capture::installed::{finish, run_path};
use model::plan::Plan;
use model::program::Program;

use super::export;
use super::replace::{Replacement, remove_leftovers, replace};
use crate::base::error::Failure;
use crate::base::event::Observer;
use crate::infer::{self, Inputs};
use crate::project::linked::Linked;
use crate::project::{Project, cannot_write, layout, profiles};

/// The result of [`harden_installed`].
#[derive(Clone, Debug, Default)]
pub struct Installed {
    /// The programs and shared libraries of the build.
    pub files: Vec<InstalledFile>,
    /// The build's static libraries, which cannot be hardened.
    pub archives: Vec<PathBuf>,
    /// Its static executables, which cannot either.
    pub static_programs: Vec<PathBuf>,
    /// The programs and shared libraries that were hardened before.
    pub hardened_before: Vec<PathBuf>,
    /// Those that did not come from the build, or not from `atomfix cc`.
    pub foreign: Vec<PathBuf>,
}

/// One program or shared library.
#[derive(Clone, Debug)]
pub struct InstalledFile {
    /// Its path within the installed tree.
    pub path: PathBuf,
    /// Its locks; `None` if no profile has any of its code.
    pub plan: Option<Plan>,
    /// The form that `check` and `report` can read, if it got a lock.
    pub unstripped: Option<PathBuf>,
    /// What has changed since it was profiled, and so lost its protection.
    pub lost: Vec<String>,
}

/// A build folder, and what is known about it.
struct Tree<'a> {
    build: PathBuf,
    files: Vec<(PathBuf, Option<Image>)>,
    work: PathBuf,
    /// The export's folders of the files that this build does not have.
    orphans: Vec<Project>,
    options: &'a infer::Options,
}

/// Replaces each program and library of the folder `build` that lies in the folder `options.program`, or none.
///
/// If `options.profiles` names an export, nothing is run. It is an error if no file is in a profile, or if one has lost a repair; with
/// `must_be_unchanged` also if it has lost other protection.
pub fn harden_installed(
    build: &Path,
    options: &infer::Options,
    must_be_unchanged: bool,
    observer: Observer<'_>,
) -> Result<Installed, Failure> {
    let root = options.program.canonicalize().ok().filter(|root| root.is_dir()).ok_or_else(|| {
        let what = format!("{}: there is no such folder", options.program.display());
        Failure::usage(what, "with --project, name the folder that the build was installed into, as DESTDIR does")
    })?;
    if build.canonicalize().is_ok_and(|build| build.starts_with(&root)) {
        let what = format!("{}: this folder has the build itself, which needs its original files", options.program.display());
        return Err(Failure::usage(what, "install into another folder, as DESTDIR does, and name that"));
    }
    let tree = Tree::open(build, &root, options, observer)?;
    let mut by_file = BTreeMap::<_, Vec<PathBuf>>::new();
    for path in files_below(&root)? {
        fs::metadata(&path).into_iter().for_each(|file| by_file.entry((file.dev(), file.ino())).or_default().push(path.clone()));
    }
    let mut all = Vec::from_iter(by_file.into_values());
    all.sort();
    let (mut done, mut replacements) = (Installed::default(), Vec::new());
    for names in all {
        let (installed, path) = (&names[0], names[0].strip_prefix(&root).unwrap_or(&names[0]).to_owned());
        let mut source = installed.clone();
        match image(installed) {
            None if finish::is_own_archive(installed) => done.archives.push(path),
            None => continue,
            Some(_) if capture::is_hardened(installed) => {
                done.hardened_before.push(path);
                continue;
            }
            Some(_) if record_of(installed).is_some_and(|record| record.is_static()) => done.static_programs.push(path),
            Some(image) => {
                let Some(origin) = tree.origin(installed, &image) else {
                    done.foreign.push(path);
                    continue;
                };
                // A package's folder has copies of what was installed into another one.
                let file = match done.files.iter().find(|file| has_same_bytes(&root.join(&file.path), installed)) {
                    Some(copied) => InstalledFile { path, ..copied.clone() },
                    None => tree.harden(origin, (installed, path), must_be_unchanged, observer)?,
                };
                source = file.unstripped.clone().unwrap_or(source);
                done.files.push(file);
            }
        }
        let content = tree.work.join(format!("finished-{}", replacements.len()));
        finish::finish(&source, installed, &content)?;
        replacements.push(Replacement { content, names });
    }
    if done.files.is_empty() && done.hardened_before.is_empty() {
        let what = format!("{}: it has no program or shared library of {}", options.program.display(), build.display());
        return Err(Failure::usage(what, "install this build there first, and do not build again in between"));
    }
    if done.hardened_before.is_empty() && done.files.iter().all(|file| file.plan.is_none()) {
        let what = format!("{}: nothing can be hardened, since no profile has any code of its files", options.program.display());
        return Err(Failure::usage(what, "profile tests that run this code, compiled with the same options and paths"));
    }
    let replaced = replace(&replacements, &tree.work);
    replacements.iter().for_each(|one| _ = fs::remove_file(&one.content));
    replaced.map(|()| done)
}

/// The regular files in a folder and below, sorted. Symbolic links are not followed, and what a killed command has left is removed.
fn files_below(folder: &Path) -> Result<Vec<PathBuf>, Failure> {
    let mut found = Vec::new();
    for path in layout::entries(folder)?.into_iter().map(|name| folder.join(name)).filter(|path| !path.is_symlink()) {
        if path.is_file() {
            found.push(path);
        } else if path.is_dir() {
            remove_leftovers(&path);
            found.extend(files_below(&path)?);
        }
    }
    Ok(found)
}

fn has_same_bytes(one: &Path, other: &Path) -> bool {
    let length = |file: &Path| fs::metadata(file).map(|file| file.len()).ok();
    length(one) == length(other) && fs::read(one).is_ok_and(|bytes| fs::read(other).is_ok_and(|others| bytes == others))
}

impl<'a> Tree<'a> {
    fn open(build: &Path, root: &Path, options: &'a infer::Options, observer: Observer<'_>) -> Result<Self, Failure> {
        let (build, files) = export::tree(build, Some(root))?;
        let project = Project::of_tree(&build);
        project.undo_swaps_of_tree(observer)?;
        let work = project.folder.join("installed");
        work.exists().then(|| fs::remove_dir_all(&work)).transpose().map_err(|error| cannot_write(&work, &error))?;
        let mut orphans = Vec::new();
        let (profile, known) = match &options.profiles[..] {
            [] => {
                export::repair_stored(&files, observer)?;
                export::gather(&build, &files)?
            }
            [folder] if layout::is_export(folder)? => {
                let exported = layout::exported_files(&options.profiles)?.into_iter();
                orphans.extend(exported.filter(|(path, _)| !files.contains(&build.join(path))).map(|(_, own)| own));
                (profiles::read(&folder.join(layout::PROFILE))?, export::collect([folder, folder], (&build, &files))?)
            }
            [first, ..] => {
                let what = format!("--profile {}: with --project this takes one export", first.display());
                return Err(Failure::usage(what, "write one with `atomfix export BUILD -o FOLDER`"));
            }
        };
        project.subfolder("installed")?;
        known.iter().try_for_each(|(path, content)| export::write(&work.join(path), content))?;
        export::write(&work.join(layout::PROFILE), &profiler::stored::encode(&profile))?;
        Ok(Self { files: files.into_iter().map(|file| (file.clone(), image(&file))).collect(), build, work, orphans, options })
    }

    /// The file with the link record of an installed one, and the one that was profiled for it. They differ if libtool has linked it again.
    fn origin<'p>(&'p self, installed: &'p Path, image: &Image) -> Option<[&'p Path; 2]> {
        let same = self.files.iter().filter(|(_, own)| own.as_ref() == Some(image)).map(|(file, _)| &**file);
        let is_namesake = |file: &&Path| file.file_name() == installed.file_name();
        let recorded = same.min_by_key(|file| (build_id(file) != build_id(installed), !is_namesake(file)));
        let recorded = recorded.or_else(|| capture::find::edited_from(&self.files, installed, image)).unwrap_or(installed);
        let folder =
            record_of(recorded).map(|record| record.folder).filter(|folder| recorded != installed || folder.starts_with(&self.build))?;
        let mut namesakes = [recorded].into_iter().filter(|file| *file != installed).chain(self.files.iter().map(|(file, _)| &**file));
        Some([
            recorded,
            namesakes.find(|file| is_namesake(file) && record_of(file).is_some_and(|own| own.folder == folder)).unwrap_or(recorded),
        ])
    }

    /// The repairs that the export has for a program's code, but under the name of another file, as after a library's version has changed.
    fn orphaned(&self, program: &Program) -> Result<Vec<String>, Failure> {
        let mut lost = Vec::new();
        for orphan in &self.orphans {
            let had = orphan.sharing_functions()?;
            if layout::has_repairs(orphan)? && program.functions.iter().any(|function| had.contains(&function.key)) {
                lost.push(format!("the repairs in {}", orphan.folder.display()));
            }
        }
        Ok(lost)
    }

    fn harden(
        &self,
        [recorded, profiled]: [&Path; 2],
        (installed, path): (&Path, PathBuf),
        must_be_unchanged: bool,
        observer: Observer<'_>,
    ) -> Result<InstalledFile, Failure> {
        let output = self.work.join(profiled.strip_prefix(&self.build).unwrap_or(&path));
        let shared = Some(Project::of_tree(&self.build).cache());
        let project = Project { program: profiled.to_owned(), shared, ..Project::of(&output) };
        let mut linked = Linked::open(recorded)?;
        run_path::take_from(&mut linked.capture.record, installed);
        let options = infer::Options { program: profiled.to_owned(), profiles: vec![self.work.clone()], ..self.options.clone() };
        let is_new = !project.folder.exists();
        let (inputs, is_known) = Inputs::read_any(&project, &linked, &options, observer)?;
        let orphaned = if is_new { self.orphaned(&inputs.program)? } else { Vec::new() };
        let decision = is_known.then(|| inputs.infer()).transpose()?;
        let lost = Vec::from_iter(orphaned.iter().chain(decision.iter().flat_map(|decision| &decision.lost)).cloned());
        if must_be_unchanged && !lost.is_empty() {
            return Err(infer::lost_protection(&path, &lost));
        }
        // The user is told of the entries that were copied, and not of their copies.
        let (home, named) = match self.options.profiles.first() {
            Some(export) => (export.join(profiled.strip_prefix(&self.build).unwrap_or(&path)), export.join(layout::PROFILE)),
            None => (profiled.to_owned(), Project::of_tree(&self.build).folder),
        };
        infer::refuse_lost_repairs(&Project { program: path.clone(), ..Project::of(&home) }, &[named], &inputs, orphaned)?;
        let Some(decision) = decision else { return Ok(InstalledFile { path, plan: None, unstripped: None, lost }) };
        let plan = decision.plan.clone();
        let is_needed = plan.locks.iter().any(|lock| lock.enabled) || !plan.memory_orders.is_empty();
        if is_needed {
            crate::harden::apply(&project, &linked, decision, &output, observer)?;
            if run_path::written(&output) != run_path::written(installed) {
                let what = format!("{}: its hardened form would have another run path", installed.display());
                return Err(Failure::usage(what, "set the run path with -Wl,-rpath rather than with -R or LD_RUN_PATH"));
            }
        }
        Ok(InstalledFile { path, plan: Some(plan), unstripped: is_needed.then_some(output), lost })
    }
}
