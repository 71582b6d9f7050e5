//! The folder `APP.atomfix` beside a program: where everything that atomfix knows about it lies.
//!
//! | file | what it is |
//! |---|---|
//! | `profile` | `model::observation::Observations`, or a `Profile` if all runs were made with `--paper`; framed, postcard |
//! | `plan.toml`, `plan.refused.toml` | `model::plan::Plan` (`plans`) |
//! | `certificate.json`, `certificate.txt` | what the checker established about the plan (`certificate`) |
//! | `constraints.toml` | what `fix` added (`constraints`) |
//! | `schedules/` | failing schedules that `check` found |
//! | `recordings/` | what runs are recording at this moment |
//! | `swap.journal`, `swap.lock`, `original` | a swap by `profile --swap` in effect: see `profiler::swap` |
//! | `build/` | instrumented builds, and the program's extract, named by what they were made from; safe to delete |
//!
//! Damaged, foreign or stale files are errors that name the file and the offset; nothing is ever ignored in silence.

use std::ffi::OsStr;
use std::fs;
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use capture::cache::Cache;
use profiler::swap::Recovery;

use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::input;

/// A program and its folder.
#[derive(Clone, Debug)]
pub(crate) struct Project {
    /// The program, as the user named it.
    pub(crate) program: PathBuf,
    /// `PROGRAM.atomfix`.
    pub(crate) folder: PathBuf,
    /// A cache of units that it has in common with the other programs of a build tree.
    pub(crate) shared: Option<Cache>,
}

/// In a build tree's folder: the files that `profile --project` swaps, each ended by a zero byte.
const SWAPPED: &str = "swapped";

impl Project {
    /// The project of a program that must exist. Nothing is created yet.
    ///
    /// A swap that a killed `profile --swap` left is undone first.
    pub(crate) fn open(program: &Path, observer: Observer<'_>) -> Result<Self, Failure> {
        let around = std::path::absolute(program).unwrap_or_default();
        around.ancestors().skip(1).try_for_each(|tree| Self::of_tree(tree).undo_swaps_of_tree(observer))?;
        let program = &capture::find::real_file(program);
        undo_swap(&Self::of(program), observer)?;
        if !program.is_file() {
            let what = if program.exists() { "not a regular file" } else { "there is no such program" };
            return Err(Failure::usage(format!("{}: {what}", program.display()), "name a program built with `atomfix cc`"));
        }
        Ok(Self::of(program))
    }

    /// The project of a program, whether or not it exists.
    pub(crate) fn of(program: &Path) -> Self {
        let mut folder = program.as_os_str().to_owned();
        folder.push(".atomfix");
        Self { program: program.to_owned(), folder: folder.into(), shared: None }
    }

    /// The project of a whole build tree.
    pub(crate) fn of_tree(tree: &Path) -> Self {
        Self { program: tree.to_owned(), folder: tree.join("build-tree.atomfix"), shared: None }
    }

    /// The program, for messages.
    pub(crate) fn name(&self) -> std::path::Display<'_> {
        self.program.display()
    }

    pub(crate) fn profile_path(&self) -> PathBuf {
        self.folder.join("profile")
    }

    pub(crate) fn plan_path(&self) -> PathBuf {
        self.folder.join("plan.toml")
    }

    /// A folder inside the project's, made if need be. See `private` for who can enter it.
    pub(crate) fn subfolder(&self, name: &str) -> Result<PathBuf, Failure> {
        let path = self.folder.join(name);
        fs::create_dir_all(&path).map_err(|error| cannot_write(&path, &error))?;
        self.close_to_others();
        Ok(path)
    }

    /// Extracted and compiled units.
    pub(crate) fn cache(&self) -> Cache {
        self.shared.clone().unwrap_or_else(|| Cache::open(self.folder.join("build/units")))
    }

    /// For a build tree: notes what is about to be swapped. A recording build has no link record by which to find it.
    pub(crate) fn list_swaps_of_tree<'p>(&self, files: impl Iterator<Item = &'p Path>) -> Result<(), Failure> {
        self.store(&self.folder.join(SWAPPED), &files.flat_map(|file| [file.as_os_str().as_bytes(), &[0]].concat()).collect::<Vec<u8>>())
    }

    /// For a build tree: undoes the swaps that a crash of the machine left.
    pub(crate) fn undo_swaps_of_tree(&self, observer: Observer<'_>) -> Result<(), Failure> {
        let listed = fs::read(self.folder.join(SWAPPED)).unwrap_or_default();
        let mut files = listed.split(|&byte| byte == 0).filter(|file| !file.is_empty());
        files.try_for_each(|file| undo_swap(&Self::of(Path::new(OsStr::from_bytes(file))), observer))
    }

    /// Keeps other commands waiting here until the result is dropped.
    pub(crate) fn lock(&self) -> Result<fs::File, Failure> {
        fs::File::open(&self.folder).and_then(|folder| folder.lock().map(|()| folder)).map_err(|error| cannot_write(&self.folder, &error))
    }

    /// Stores a text.
    pub(crate) fn store_text(&self, name: &str, text: &str) -> Result<PathBuf, Failure> {
        let path = self.folder.join(name);
        self.store(&path, text.as_bytes())?;
        Ok(path)
    }

    pub(super) fn store(&self, path: &Path, bytes: &[u8]) -> Result<(), Failure> {
        fs::create_dir_all(&self.folder).map_err(|error| cannot_write(&self.folder, &error))?;
        input::replace(path, bytes, self.mode_of(path)).map_err(|error| cannot_write(path, &error))
    }
}

fn undo_swap(project: &Project, observer: Observer<'_>) -> Result<(), Failure> {
    match profiler::swap::recover(&project.program, &project.folder) {
        Ok(Recovery::Nothing) => {}
        Ok(Recovery::Undone) => {
            observer(Event::Warning(&format!("{}: the original was restored after a killed `profile --swap`", project.name())))
        }
        Ok(Recovery::Replaced) => {
            observer(Event::Warning(&format!("{}: rebuilt since a killed `profile --swap`; the new one stays", project.name())));
        }
        Err(error) => return Err(Failure::usage(error.to_string(), "wait for the other command, or check that the file is intact")),
    }
    Ok(())
}

pub(crate) fn cannot_write(path: &Path, error: &io::Error) -> Failure {
    Failure::usage(format!("{}: cannot write: {error}", path.display()), "make the folder writable, or free some space, and run this again")
}
