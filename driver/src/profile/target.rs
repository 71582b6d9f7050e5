//! What is profiled: a program with its libraries, one library in any host, or everything in a build tree.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use model::ids::SiteKey;
use model::observation::Observations;
use model::program::Program;

use super::options::Options;
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::wording::pasted;
use crate::build::extracted::extracted;
use crate::build::units::functions_of;
use crate::project::command::ProfiledCommand;
use crate::project::linked::{self, Linked};
use crate::project::load::has_conflicts;
use crate::project::{Project, profiles};

/// How the recording builds get to run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Shape {
    /// The program is started directly.
    Direct,
    /// It is in the original's place while a command runs.
    Swapped,
    /// So are all programs and libraries of a build tree, and each process is judged by itself.
    Tree,
    /// The same for one library.
    Library,
}

pub(super) struct Target {
    /// Where builds and recordings are kept.
    pub(super) project: Project,
    pub(super) linked: Vec<Linked>,
    pub(super) shape: Shape,
}

impl Target {
    pub(super) fn open(options: &Options, observer: Observer<'_>) -> Result<Self, Failure> {
        if options.tree {
            return Self::of_tree(options, observer);
        }
        let project = Project::open(&options.program, observer)?;
        let named = Linked::open(&project.program)?;
        if let Some(hardened) = &named.capture.record.hardened {
            let next = match options.fuzzing {
                Some(_) => format!("real threads can be paused only in its original, {}", pasted(&hardened.original)),
                None => format!("profile its original: atomfix profile {}", pasted(&hardened.original)),
            };
            return Err(Failure::usage(format!("{}: this is a hardened program", project.name()), next));
        }
        if named.is_library() && (options.arguments.is_empty() || options.paper) {
            let next = format!("give a command that loads it, and no --paper: atomfix profile {} -- COMMAND", pasted(&options.program));
            return Err(Failure::usage(format!("{}: a shared library, which cannot run by itself", project.name()), next));
        }
        let shape = match options.swap {
            _ if named.is_library() => Shape::Library,
            true => Shape::Swapped,
            false => Shape::Direct,
        };
        let is_alone = options.paper || named.is_library();
        let linked = if is_alone { vec![named] } else { linked::with_libraries(named, &options.arguments, observer) };
        Ok(Self { project, linked, shape })
    }

    fn of_tree(options: &Options, observer: Observer<'_>) -> Result<Self, Failure> {
        let project = Project::of_tree(&options.program);
        project.undo_swaps_of_tree(observer)?;
        let linked = linked::all_of(&linked::paths_in_tree(&options.program), observer);
        linked::warn_of_uncovered(&options.program, observer);
        if linked.is_empty() {
            let what = format!("--project {}: no program or library in this folder was built with `atomfix cc`", project.name());
            return Err(Failure::usage(what, "name the build folder, and build it first with CC=atomfix-cc CXX=atomfix-c++"));
        }
        project.list_swaps_of_tree(linked.iter().map(|linked| &*linked.path))?;
        Ok(Self { project, linked, shape: Shape::Tree })
    }

    pub(super) fn is_in_place(&self) -> bool {
        matches!(self.shape, Shape::Tree | Shape::Library)
    }

    /// The files whose places the recording `builds` take.
    pub(super) fn places(&self, builds: &[PathBuf]) -> Vec<(Project, PathBuf)> {
        if self.is_in_place() {
            return self.linked.iter().map(|linked| Project::of(&linked.path)).zip(builds.iter().cloned()).collect();
        }
        Vec::from_iter(builds.last().map(|build| (self.project.clone(), build.clone())))
    }

    /// Keeps the conflicts of failing runs for `fix`, beside the file that has them. Returns the first such file.
    pub(super) fn store_load(&self, runs: &Observations, observer: Observer<'_>) -> Option<PathBuf> {
        let stored = self.linked.iter().filter(|_| has_conflicts(runs)).filter_map(|linked| {
            let own = profiles::about(runs.clone(), &self.part(linked, observer).ok()?.1);
            (has_conflicts(&own) && Project::of(&linked.path).add_to_load(own).is_ok()).then(|| linked.path.clone())
        });
        Vec::from_iter(stored).into_iter().next()
    }

    /// The frontiers that failures have implicated.
    pub(super) fn implicated(&self) -> BTreeSet<[SiteKey; 2]> {
        let libraries = self.linked.iter().filter(|linked| linked.is_library()).flat_map(|linked| Project::of(&linked.path).implicated());
        libraries.chain(self.project.implicated()).collect()
    }

    /// Whether all goes into one profile. Otherwise a program and each of its libraries have their own.
    fn has_one_profile(&self) -> bool {
        self.is_in_place() || self.linked.len() == 1
    }

    /// The folder that has the profile of one of its files, and the code that this profile is about.
    fn part(&self, linked: &Linked, observer: Observer<'_>) -> Result<(Project, Program), Failure> {
        let project = if linked.is_library() { Project::of(&linked.path) } else { self.project.clone() };
        Ok((project, extracted(&self.project, std::slice::from_ref(linked), observer)?))
    }

    /// Stores more implicated frontiers, each beside the profile of its code.
    pub(super) fn implicate(&self, frontiers: &BTreeSet<[SiteKey; 2]>, observer: Observer<'_>) -> Result<(), Failure> {
        if self.has_one_profile() {
            return self.project.implicate(frontiers.clone());
        }
        for linked in &self.linked {
            let (project, code) = self.part(linked, observer)?;
            let sites = code.sites();
            let own: BTreeSet<[SiteKey; 2]> = frontiers.iter().copied().filter(|[head, _]| sites.contains_key(head)).collect();
            if !own.is_empty() {
                project.implicate(own)?;
            }
        }
        Ok(())
    }

    /// Stores the command beside each profile. A server that atomfix shuts down has clients which it does not know.
    pub(super) fn store_command(&self, options: &Options, time: Duration) -> Result<(), Failure> {
        let Some(folder) = std::env::current_dir().ok().filter(|_| options.duration.is_none()) else { return Ok(()) };
        let program = (self.shape == Shape::Direct).then(|| Path::new(".").join(&options.program).into());
        let command =
            ProfiledCommand { folder: folder.into(), words: program.into_iter().chain(options.arguments.clone()).collect(), time };
        let libraries = self.linked.iter().filter(|linked| linked.is_library() && !self.has_one_profile());
        // An installed library's folder may not be ours to write.
        libraries.map(|linked| Project::of(&linked.path)).filter(Project::is_profiled).for_each(|own| drop(own.store_command(&command)));
        self.project.store_command(&command)
    }

    /// Notes beside each file which of the functions that shared memory in these runs it has, and which constraints are outdated.
    pub(super) fn note_functions(&self, runs: &Observations, program: &Program) -> Result<(), Failure> {
        for (linked, own) in self.linked.iter().zip(functions_of(&self.linked, &self.project.cache())?) {
            let project = if self.is_in_place() || linked.is_library() { Project::of(&linked.path) } else { self.project.clone() };
            let noted = project.note_functions(&runs.functions, &own).and_then(|()| project.note_outdated(program));
            // An installed library's folder may not be ours to write, which `store` has said.
            if self.is_in_place() || !linked.is_library() {
                noted?;
            }
        }
        Ok(())
    }

    /// Adds runs to the stored profiles. Returns the largest number of processes.
    pub(super) fn store(&self, runs: &Observations, observer: Observer<'_>) -> Result<usize, Failure> {
        if self.has_one_profile() {
            return self.project.add_to_profile(runs);
        }
        let mut most = 0;
        for linked in &self.linked {
            let (project, code) = self.part(linked, observer)?;
            let own = profiles::about(runs.clone(), &code);
            if linked.is_library() && own.runs.is_empty() {
                continue;
            }
            match project.add_to_profile(&own) {
                Ok(processes) => most = most.max(processes),
                // An installed library's folder may not be ours to write.
                Err(failure) if linked.is_library() => observer(Event::Warning(&failure.what)),
                Err(failure) => return Err(failure),
            }
        }
        Ok(most)
    }
}
