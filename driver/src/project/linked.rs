//! Programs and the shared libraries that they load, as far as `atomfix cc` built them.

use std::env;
use std::ffi::OsString;
use std::path::{Path, PathBuf};

use capture::find::{linked_below, linked_by_others, record_of, run_path};
use capture::{Capture, InputKind, LinkRecord, OutputKind};

use super::captured::captured;
use super::settings::Settings;
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};

/// How many levels below a program's folder its plugins are looked for.
const PLUGIN_DEPTH: usize = 2;

/// One executable or shared library.
#[derive(Clone, Debug)]
pub(crate) struct Linked {
    /// Absolute, without symbolic links.
    pub(crate) path: PathBuf,
    pub(crate) capture: Capture,
}

impl Linked {
    pub(crate) fn open(path: &Path) -> Result<Self, Failure> {
        Settings::add_mutexes(path)?;
        Ok(Self { capture: captured(path)?, path: path.canonicalize().unwrap_or_else(|_| path.to_owned()) })
    }

    pub(crate) fn is_library(&self) -> bool {
        self.capture.record.output == OutputKind::Shared
    }

    /// Building on a monitored program would drop its properties.
    pub(crate) fn refuse_monitored(&self) -> Result<(), Failure> {
        let next = "start from its original: harden that first if you want locks, then name all properties in one `atomfix enforce`";
        self.capture
            .properties
            .as_ref()
            .map_or(Ok(()), |_| Err(Failure::usage(format!("{}: it already has monitors", self.path.display()), next)))
    }

    /// The name that the loader looks for.
    pub(crate) fn name(&self) -> &std::ffi::OsStr {
        self.capture.record.soname().map_or(&*self.path, Path::new).file_name().unwrap_or_default()
    }

    pub(crate) fn opens_plugins(&self) -> bool {
        self.capture.imports_any(&["dlopen", "dlmopen"])
    }

    pub(crate) fn uses_openmp(&self) -> bool {
        self.capture.imports_any(&["__kmpc_fork_call", "__kmpc_fork_teams"])
    }

    /// The libraries of `atomfix cc` that it was linked with: each input, and the file that the loader would take for it.
    pub(crate) fn needed(&self) -> Vec<(&capture::Input, PathBuf)> {
        let loaded = |input: &capture::Input| {
            let path = self.capture.record.absolute(&input.path);
            let record = record_of(&path)?;
            let name = record.soname().map(Path::new).or(path.file_name().map(Path::new))?;
            let preferred = search_path()
                .into_iter()
                .chain(run_path(&self.path))
                .map(|folder| folder.join(name))
                .find(|other| record_of(other).is_some());
            preferred.unwrap_or(path).canonicalize().ok()
        };
        let shared = self.capture.record.inputs.iter().filter(|input| input.kind == InputKind::Shared);
        shared.filter_map(|input| Some((input, loaded(input)?))).collect()
    }
}

fn search_path() -> Vec<PathBuf> {
    env::var_os("LD_LIBRARY_PATH").map(|paths| env::split_paths(&paths).collect()).unwrap_or_default()
}

/// A program with its libraries and plugins. A library comes before those that need it, and the program last.
pub(crate) fn with_libraries(program: Linked, arguments: &[OsString], observer: Observer<'_>) -> Vec<Linked> {
    let (mut found, mut visited) = (Vec::new(), vec![program.path.clone()]);
    for (_, path) in program.needed() {
        add(&path, &mut found, &mut visited, observer);
    }
    let values = arguments.iter().filter_map(|word| Some(word.to_str()?.split_once('=')?.1.into()));
    let mut plugins = Vec::from_iter(arguments.iter().map(PathBuf::from).chain(values).filter(|path| capture::find::is_library(path)));
    if found.iter().chain([&program]).any(Linked::opens_plugins) {
        plugins.extend(plugins_near(&program.path));
    } else if program.is_library() {
        // A program's prebuilt libraries may open its arguments. A library's arguments are those of its host.
        plugins.clear();
    }
    plugins.iter().for_each(|path| add(path, &mut found, &mut visited, observer));
    found.push(program);
    covering_each_other(found)
}

fn add(path: &Path, found: &mut Vec<Linked>, visited: &mut Vec<PathBuf>, observer: Observer<'_>) {
    let Some(path) = path.canonicalize().ok().filter(|path| !visited.contains(path)) else { return };
    visited.push(path.clone());
    if let Some(library) = opened_or_left(&path, observer) {
        library.needed().into_iter().for_each(|(_, path)| add(&path, found, visited, observer));
        if !found.iter().any(|other| other.name() == library.name() || other.capture.build == library.capture.build) {
            found.push(library);
        }
    }
}

fn opened_or_left(path: &Path, observer: Observer<'_>) -> Option<Linked> {
    Linked::open(path).inspect_err(|failure| observer(Event::Warning(&format!("{}; it is used as it is", failure.what)))).ok()
}

/// What a program may open, the likeliest first: the loader's search path, and what lies near it.
fn plugins_near(program: &Path) -> Vec<PathBuf> {
    let searched = search_path().into_iter().flat_map(|folder| linked_below(&folder, 0));
    let mut near = program.parent().map_or_else(Vec::new, |folder| linked_below(folder, PLUGIN_DEPTH));
    near.extend(linked_below(Path::new("."), 0));
    near.sort_by_key(|(path, record)| record.hardened.as_ref().is_some_and(|hardened| hardened.original != *path));
    searched.chain(near).filter(|(_, record)| record.output == OutputKind::Shared).map(|(path, _)| path).collect()
}

/// The files of a build tree that can be profiled.
pub(crate) fn paths_in_tree(tree: &Path) -> Vec<PathBuf> {
    let is_original = |record: &LinkRecord| record.hardened.is_none() && !record.is_static();
    linked_below(tree, usize::MAX).into_iter().filter(|(_, record)| is_original(record)).map(|(path, _)| path).collect()
}

/// Names those that cannot, although `atomfix cc` has compiled their code.
pub(crate) fn warn_of_uncovered(tree: &Path, observer: Observer<'_>) {
    let statics = linked_below(tree, usize::MAX).into_iter().filter(|(_, record)| record.is_static()).map(|(path, _)| path).collect();
    for (paths, why) in [(linked_by_others(tree), "another compiler; link with `atomfix cc` too"), (statics, "-static")] {
        if let [first, others @ ..] = &paths[..] {
            let more = if others.is_empty() { String::new() } else { format!(" and {} more", others.len()) };
            observer(Event::Warning(&format!("{}{more}: not recorded, and cannot be hardened: linked with {why}", first.display())));
        }
    }
}

/// Opens them.
pub(crate) fn all_of(paths: &[PathBuf], observer: Observer<'_>) -> Vec<Linked> {
    covering_each_other(paths.iter().filter_map(|path| opened_or_left(path, observer)).collect())
}

/// No longer counts the libraries of a set as not covered.
fn covering_each_other(mut all: Vec<Linked>) -> Vec<Linked> {
    let paths: Vec<PathBuf> = all.iter().map(|linked| linked.path.clone()).collect();
    for linked in &mut all {
        let covered = linked.needed().into_iter().filter(|(_, path)| paths.contains(path));
        let covered: Vec<String> = covered.map(|(input, _)| input.path.display().to_string()).collect();
        linked.capture.uncovered.retain(|uncovered| !covered.contains(&uncovered.what));
    }
    all
}
