//! Builds and runs a program with edited copies of its source files. The originals are never written.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use capture::Relink;
use explorer::runner::surroundings::Surroundings;
use model::program::Module;
use profiler::run::{Ending, Execution, Finished, Output, Statuses, Stop, execute};
use profiler::signals::Interrupt;
use report::events::{Rewrite, Source};
use tempfile::TempDir;

use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::input;
use crate::build::gated::Subject;
use crate::build::source_files::SourceFiles;
use crate::build::units;

macro_rules! headers {
    ($($name:literal)*) => { &[$((concat!("atomfix/", $name), include_str!(concat!("../../../include/atomfix/", $name)))),*] };
}

const HEADERS: &[(&str, &str)] = headers!(
    "test.h" "test/base.h" "test/events.h" "test/frameworks.h" "test/gate.h" "test/hold.h" "test/monitor.h" "test/names.h"
    "test/parse.h" "test/schedule.h" "test/scope.h" "test/threads.h" "test/validate.h"
);

/// Changes to source files.
#[derive(Clone, Debug)]
pub struct Diff {
    /// For `patch -p1`.
    pub text: String,
    /// The folder to apply it in.
    pub root: PathBuf,
}

/// A source file of the program.
pub(super) struct File {
    pub(super) path: PathBuf,
    pub(super) source: Source,
}

/// How the program is run.
pub(super) struct Runs<'a> {
    pub(super) arguments: &'a [OsString],
    pub(super) limit: Duration,
    pub(super) interrupt: &'a Interrupt,
    pub(super) observer: Observer<'a>,
}

pub(super) struct Workshop<'a> {
    subject: &'a Subject,
    pub(super) runs: Runs<'a>,
    /// One for each unit of the executable.
    pub(super) modules: Vec<Module>,
    /// The files that can be edited, by the names that the compiler knew.
    pub(super) paths: BTreeMap<String, PathBuf>,
    /// Holds the headers.
    pub(super) scratch: TempDir,
}

impl File {
    pub(super) fn read(path: &Path) -> Result<Self, Failure> {
        let text = fs::read_to_string(path)
            .map_err(|error| Failure::usage(format!("{}: {error}", path.display()), "source files must be readable UTF-8 text"))?;
        Ok(Self { path: path.to_owned(), source: Source::of(text) })
    }
}

/// The files that a unit has code from.
fn file_names(module: &Module) -> BTreeSet<&str> {
    let positions = module.functions.iter().flat_map(|function| &function.nodes).flat_map(|node| &node.source.0);
    positions.map(|position| &*position.file).chain([&*module.name]).collect()
}

impl<'a> Workshop<'a> {
    pub(super) fn open(subject: &'a Subject, runs: Runs<'a>) -> Result<Self, Failure> {
        (runs.observer)(Event::Reading);
        let modules = units::extract(&subject.own().capture.units.iter().collect::<Vec<_>>(), &subject.project.cache())?;
        let files = SourceFiles::of(&subject.project.program, &subject.linked);
        let is_users = |path: &PathBuf| !model::site::is_system_header(&path.to_string_lossy());
        let names: BTreeSet<&str> = modules.iter().flat_map(file_names).collect();
        let paths = names.into_iter().filter_map(|name| Some((name.to_owned(), files.find(name).filter(is_users)?))).collect();
        let scratch = input::scratch()?;
        // If this fails, so does the first write.
        let _ = fs::create_dir_all(scratch.path().join("atomfix/test"));
        HEADERS.iter().try_for_each(|(name, text)| input::write(&scratch.path().join(name), text.as_bytes()))?;
        Ok(Self { subject, runs, modules, paths, scratch })
    }

    /// The error for a program in whose sources something was not found.
    pub(super) fn lacks(&self, what: &str, next: &str) -> Failure {
        match self.modules.iter().find(|module| !self.paths.contains_key(&module.name)) {
            Some(module) => Failure::usage(format!("{}: it is missing, or newer than the program", module.name), "rebuild the program"),
            None => Failure::usage(format!("{}: {what}", self.subject.program.display()), next),
        }
    }

    /// Has the original's name, in a folder of its own.
    fn program(&self) -> PathBuf {
        self.scratch.path().join("atomfix/test").join(self.subject.own().name())
    }

    /// Builds the program with one rewrite for each file, more compiler arguments and more objects.
    pub(super) fn build(&self, files: &[File], rewrites: &[Rewrite<'_>], more: &[OsString], objects: &[PathBuf]) -> Result<(), Failure> {
        (self.runs.observer)(Event::Building);
        let (scratch, own) = (self.scratch.path(), self.subject.own());
        let (mut arguments, mut edited) = ([more, &["-I".into(), scratch.into()]].concat(), BTreeSet::new());
        for (file, text) in files.iter().zip(rewrites.iter().map(Rewrite::text)).filter(|(file, text)| file.source.text() != text) {
            let copy = scratch.join(format!("edited{}", edited.len()));
            input::write(&copy, text.as_bytes())?;
            arguments.extend(["-remap-file".into(), [file.path.as_os_str(), copy.as_os_str()].join(";".as_ref())]);
            edited.insert(&file.path);
        }
        let compile = |(unit, module): (_, &Module)| {
            let is_edited = file_names(module).iter().any(|&name| self.paths.get(name).is_some_and(|path| edited.contains(path)));
            is_edited.then(|| capture::recompile(unit, &unit.source_path(&module.name), &arguments, scratch)).transpose()
        };
        let request = Relink {
            bitcode: own.capture.units.iter().zip(&self.modules).map(compile).collect::<Result<_, _>>()?,
            extra_bitcode: Vec::new(),
            archives: Vec::new(),
            link_args: objects.iter().map(|object| object.display().to_string()).collect(),
            hardened: None,
            out: self.program(),
        };
        let (mut capture, origin) = (own.capture.clone(), own.path.parent().unwrap_or(&own.path).display().to_string());
        capture.record.arguments.iter_mut().for_each(|word| *word = word.replace("${ORIGIN}", &origin).replace("$ORIGIN", &origin));
        Ok(capture::relink(&capture, &request)?)
    }

    /// Runs what was built last.
    pub(super) fn run(&self, environment: &[(&str, OsString)]) -> Result<Finished, Failure> {
        let execution = Execution {
            program: &self.program(),
            arguments: self.runs.arguments,
            environment,
            limit: Some(self.runs.limit),
            statuses: Statuses::Judged,
            output: Output::Keep { folder: self.scratch.path(), expected: None },
            interrupt: self.runs.interrupt,
        };
        let surroundings = Surroundings::default().keeping(self.scratch.path());
        let finished = execute(&execution, Stdio::null(), Stop::Kill, None, |command| surroundings.prepare(command))?.finished;
        let is_interrupted = finished.ending == Ending::Interrupted || self.runs.interrupt.requested();
        if is_interrupted { Err(Failure::usage("interrupted", "")) } else { Ok(finished) }
    }
}

/// Paths are relative to the nearest folder, from the current one up, that holds all the files.
pub(super) fn diff(files: &[File], rewrites: &[Rewrite<'_>]) -> Diff {
    let here = std::env::current_dir().unwrap_or_default();
    let edited: Vec<_> = files.iter().zip(rewrites).filter(|(file, rewrite)| file.source.text() != rewrite.text()).collect();
    let root = here.ancestors().find(|folder| edited.iter().all(|(file, _)| file.path.starts_with(folder))).unwrap_or(&here);
    let text = edited.iter().map(|(file, rewrite)| rewrite.diff(&file.path.strip_prefix(root).unwrap_or(&file.path).to_string_lossy()));
    Diff { text: text.collect(), root: root.to_owned() }
}

/// Gives each key a name like the one that it asks for, but unlike the others and unlike the events and threads that the files have.
pub(super) fn unique_names<K: Ord>(files: &[File], wanted: BTreeMap<K, String>) -> BTreeMap<K, String> {
    let mut taken = BTreeSet::from(["main".to_owned()]);
    let is_in_use = |name: &str| {
        let uses = ["EVENT", "EVENT_AFTER", "THREAD"].map(|kind| format!("ATOMFIX_{kind}(\"{name}\""));
        files.iter().any(|file| uses.iter().any(|text| file.source.text().contains(text)))
    };
    let unique = |(key, base): (K, String)| {
        let mut names = std::iter::once(base.clone()).chain((2_u32..).map(|number| format!("{base}_{number}")));
        (key, names.find(|name| !is_in_use(name) && taken.insert(name.clone())).unwrap_or_default())
    };
    wanted.into_iter().map(unique).collect()
}

/// `#2` and so on; the first occurrence needs no count.
pub(super) fn count(number: usize) -> String {
    if number == 1 { String::new() } else { format!("#{number}") }
}
