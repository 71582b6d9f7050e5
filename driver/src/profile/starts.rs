//! Turns the recorder's notes of how processes started (`runtime-rt/record/src/output/start.rs`) into invocations that can be explored.
//!
//! A command often removes or replaces a process's files afterwards. So each invocation has a second way to start, with copies of the files that
//! its arguments named. Not kept: other files, input from a socket or from a pipe that stays open, and the children of `fork`.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::{fs, io};

use explorer::expectations::ENV_INPUT;
use model::abi::ENV_RECORD;
use model::ids::{SiteKey, fnv1a, fnv1a_from};
use profiler::observe::Process;

use crate::base::error::Failure;
use crate::base::wording::pasted;
use crate::project::Project;
use crate::project::invocations::{Invocation, Start};

/// The invocations of the runs so far, with the sites that conflicted in each.
pub(super) struct Starts<'a> {
    project: &'a Project,
    notes: PathBuf,
    found: BTreeMap<u64, (Noted, BTreeSet<SiteKey>)>,
    /// The invocations that ran code which no earlier one ran, and all that code.
    tests: Vec<u64>,
    executed: BTreeSet<SiteKey>,
}

impl<'a> Starts<'a> {
    /// Has the processes that record into this folder note their starts.
    pub(super) fn ask(project: &'a Project, recordings: &Path) -> Self {
        let notes = recordings.with_added_extension("starts");
        // Without the folder nothing is noted, and the run itself reports why it cannot be written.
        let _ = fs::create_dir(&notes);
        Self { project, notes, found: BTreeMap::new(), tests: Vec::new(), executed: BTreeSet::new() }
    }

    /// After a run.
    pub(super) fn add(&mut self, processes: &[Process]) {
        for process in processes {
            let executed = || process.observed.run.sites.keys().chain(process.observed.activity.keys());
            let is_new = executed().any(|site| !self.executed.contains(site));
            if !is_new && process.observed.run.met.is_empty() {
                continue;
            }
            let note = self.notes.join(format!("{:032x}.recording", process.id.0));
            let Ok(noted) = Noted::read(&note) else { continue };
            let hash = noted.hash();
            self.tests.extend((is_new && !self.found.contains_key(&hash)).then_some(hash));
            self.executed.extend(executed());
            let sites = process.observed.run.met.keys().flat_map(|&(one, other)| [one, other]);
            self.found.entry(hash).or_insert((noted, BTreeSet::new())).1.extend(sites);
        }
        let needed = BTreeSet::from_iter(self.found.values().map(|(noted, _)| &noted.note));
        let notes = fs::read_dir(&self.notes).into_iter().flatten().flatten().map(|note| note.path());
        // They lie in a folder that is removed as a whole.
        notes.filter(|note| !needed.contains(note)).for_each(|note| _ = fs::remove_dir_all(note));
    }

    /// Stores them, each after those that reach more conflicts that no earlier one reaches. Later runs note nothing.
    /// It looks which files the command leaves, so it comes after the real run.
    pub(super) fn store(self) -> Result<(), Failure> {
        let mut kept = BTreeMap::new();
        for (hash, (noted, sites)) in self.found {
            let copies = self.project.copies_of(hash)?;
            let failed = |error| Failure::usage(format!("{}: cannot write: {error}", copies.display()), "free some space");
            kept.insert(hash, (noted.keep(&copies).map_err(failed)?, sites));
        }
        let _ = fs::remove_dir_all(&self.notes);
        let tests = Vec::from_iter(self.tests.iter().map(|hash| kept[hash].0.clone()));
        let (mut left, mut reached, mut ordered) =
            (Vec::from_iter(kept.into_values().filter(|(_, sites)| !sites.is_empty())), BTreeSet::new(), Vec::new());
        while let Some(best) = (0..left.len()).max_by_key(|&at| left[at].1.difference(&reached).count()) {
            let (invocation, sites) = left.swap_remove(best);
            reached.extend(sites.into_iter().filter(|_| !invocation.starts.is_empty()));
            ordered.push(invocation);
        }
        self.project.store_invocations(&ordered, &tests)
    }
}

/// What an argument named when the process started.
enum Named {
    NoFile,
    /// Its copy in the note, and the hash of that.
    File(PathBuf, u64),
    LargeFile,
}

struct Noted {
    /// The folder that has the copies of its files.
    note: PathBuf,
    program: PathBuf,
    folder: PathBuf,
    arguments: Vec<(OsString, Named)>,
    variables: Vec<(OsString, OsString)>,
    /// The hash of its input, if that could be copied.
    input: Option<u64>,
}

fn hash_of(path: &Path) -> Option<u64> {
    fs::read(path).ok().map(|content| fnv1a(&content))
}

fn words(path: &Path) -> io::Result<Vec<OsString>> {
    let text = fs::read(path)?;
    Ok(text.split_inclusive(|&byte| byte == 0).map(|word| OsStr::from_bytes(word.strip_suffix(&[0]).unwrap_or(word)).into()).collect())
}

impl Noted {
    fn read(note: &Path) -> io::Result<Self> {
        let named = |index: usize| match note.join(format!("{index:07}")) {
            copy if copy.is_dir() => Named::LargeFile,
            copy => hash_of(&copy).map_or(Named::NoFile, |hash| Named::File(copy, hash)),
        };
        let variable = |entry: OsString| {
            let (name, value) = entry.as_bytes().split_at(entry.as_bytes().iter().position(|&byte| byte == b'=')?);
            let (name, value) = (OsStr::from_bytes(name), OsStr::from_bytes(&value[1..]));
            // The recorder's own settings are left out.
            let is_new = std::env::var_os(name).as_deref() != Some(value) && name != ENV_RECORD && name != "LD_PRELOAD";
            is_new.then(|| (name.to_owned(), value.to_owned()))
        };
        Ok(Self {
            note: note.to_owned(),
            program: fs::read_link(note.join("exe"))?,
            folder: fs::read_link(note.join("cwd"))?,
            arguments: words(&note.join("cmdline"))?.into_iter().enumerate().skip(1).map(|(index, word)| (word, named(index))).collect(),
            variables: words(&note.join("environ"))?.into_iter().filter_map(variable).collect(),
            input: hash_of(&note.join("input")),
        })
    }

    /// What tells it from others. Temporary files and folders have other names in each run, so only their contents count.
    fn hash(&self) -> u64 {
        let arguments =
            self.arguments.iter().map(|(word, named)| if let Named::File(_, hash) = named { *hash } else { fnv1a(word.as_bytes()) });
        let folder = Some(self.folder.as_os_str().as_bytes()).filter(|_| self.folder.is_dir());
        let variables = self.variables.iter().flat_map(|(name, value)| [name.as_bytes(), value.as_bytes()]);
        let parts = arguments.chain(folder.into_iter().chain(variables).map(fnv1a)).chain(self.input);
        parts.fold(fnv1a(self.program.as_os_str().as_bytes()), |hash, part| fnv1a_from(hash, &part.to_le_bytes()))
    }

    /// Writes its files into the folder `copies`.
    fn keep(mut self, copies: &Path) -> io::Result<Invocation> {
        let name = Path::new(self.program.file_name().unwrap_or_default());
        let shown = Vec::from_iter([name].into_iter().chain(self.arguments.iter().map(|(word, _)| Path::new(word))).map(pasted)).join(" ");
        let mut starts = Vec::new();
        if self.input.is_some() {
            fs::create_dir_all(copies)?;
            fs::write(copies.join("input"), fs::read(self.note.join("input"))?)?;
            self.variables.push((ENV_INPUT.into(), copies.join("input").into()));
            starts.extend(self.as_it_was().into_iter().chain([self.with_copies(copies)?]));
            starts.dedup();
        }
        Ok(Invocation { program: self.program.into(), starts, variables: self.variables, shown })
    }

    /// `None` if a file has changed since.
    fn as_it_was(&self) -> Option<Start> {
        let is_same = |(word, named): &(OsString, Named)| match named {
            Named::File(_, hash) => hash_of(&self.folder.join(word)) == Some(*hash),
            Named::NoFile | Named::LargeFile => true,
        };
        let arguments = self.arguments.iter().map(|(word, _)| word.clone()).collect();
        (self.folder.is_dir() && self.arguments.iter().all(is_same)).then(|| Start { folder: self.folder.clone().into(), arguments })
    }

    /// Each copy keeps its name, in a folder of its own. So does a file that the process was still to make.
    fn with_copies(&self, copies: &Path) -> io::Result<Start> {
        let argument = |(index, (word, named)): (usize, &(OsString, Named))| {
            let (path, folder) = (self.folder.join(word), copies.join(index.to_string()));
            let copy = folder.join(path.file_name().unwrap_or_default());
            let is_output = || path.is_file() || (Path::new(word).is_absolute() && !path.parent().is_some_and(Path::is_dir));
            match named {
                Named::File(noted, _) => {
                    fs::create_dir_all(&folder).and_then(|()| fs::write(&copy, fs::read(noted)?)).map(|()| copy.into())
                }
                Named::NoFile if is_output() => fs::create_dir_all(&folder).map(|()| copy.into()),
                Named::NoFile | Named::LargeFile => Ok(word.clone()),
            }
        };
        let arguments = self.arguments.iter().enumerate().map(argument).collect::<io::Result<_>>()?;
        Ok(Start { folder: if self.folder.is_dir() { &self.folder } else { copies }.into(), arguments })
    }
}
