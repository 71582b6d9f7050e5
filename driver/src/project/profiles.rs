//! Stored profiles, and what they say about one build. A profile belongs to code: whatever links the same functions can use it.

pub(crate) mod layout;
pub(crate) mod load;

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::fs::File;
use std::io::{BufReader, Read, Write};
use std::path::{Path, PathBuf};

use lzma_rust2::{LzipOptions, LzipReader, LzipWriter};
use model::ids::{FunctionKey, SiteKey};
use model::observation::Observations;
use model::operation::{Effect, entry_of, is_standard_library};
use model::profile::Profile;
use model::program::{Function, Program};
use profiler::stored;

use self::load::{as_passing, has_conflicts};
use super::Project;
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::wording::{counted, pasted, readable};

const WANTED: &str = "name a folder PROGRAM.atomfix, or a build folder that was profiled with --project";

/// Why a program has no profile to use.
pub(crate) struct Unusable {
    pub(crate) failure: Failure,
    /// If no file is damaged, and none has code of the program: the `Observations::functions` of the others.
    pub(crate) others: Option<BTreeMap<FunctionKey, String>>,
}

impl From<Failure> for Unusable {
    fn from(failure: Failure) -> Self {
        Self { failure, others: None }
    }
}

impl Project {
    /// The passing runs of its own profile, or else of its build tree's.
    pub(crate) fn profile(&self) -> Result<Profile, Failure> {
        let path = Some(self.profile_path()).filter(|own| own.exists()).or_else(|| self.tree_profile());
        Ok(read(&path.ok_or_else(|| self.no_profile())?)?.profile())
    }

    /// Whether it, or its build tree, has been profiled.
    pub(crate) fn is_profiled(&self) -> bool {
        self.profile_path().exists() || self.tree_profile().is_some()
    }

    /// Whether its own profile shows two accesses that conflict.
    pub(crate) fn has_conflicts(&self) -> bool {
        read(&self.profile_path()).is_ok_and(|profile| has_conflicts(&profile))
    }

    /// The nearest folder around the program that `profile --project` has recorded.
    fn tree(&self) -> Option<Self> {
        self.program.canonicalize().ok()?.ancestors().skip(1).map(Self::of_tree).find(|tree| tree.profile_path().is_file())
    }

    pub(super) fn tree_profile(&self) -> Option<PathBuf> {
        self.tree().map(|tree| tree.profile_path())
    }

    fn no_profile(&self) -> Failure {
        let next = format!("run `atomfix profile {} -- ARGS` with arguments for which the program passes", pasted(&self.program));
        Failure::usage(format!("{}: there is no profile of this program", self.name()), next)
    }

    /// Its own profile, which may be empty. One that mostly belongs to other code is an error.
    pub(crate) fn own_profile(&self, program: &Program, observer: Observer<'_>) -> Result<Observations, Failure> {
        let path = self.profile_path();
        if path.try_exists().is_ok_and(|exists| !exists) {
            return Ok(Observations::default());
        }
        let (profile, known) = (read(&path)?, keys(program));
        let sites: HashSet<&SiteKey> = profile.passing().flat_map(|(_, run)| run.sites.keys()).collect();
        let (matching, all) = (sites.iter().filter(|site| known.contains(site)).count(), sites.len());
        if matching * 2 < all {
            let (path, name) = (path.display(), self.name());
            let what = format!("{path}: this is a profile of another build of {name}: only {matching} of its {all} sites are in this one");
            return Err(Failure::usage(what, format!("delete it and profile again: `rm {path}`")));
        }
        if matching < all {
            let share = (matching * 1000 / all) as f64 / 10.0;
            let rest = "the rest belongs to functions that changed since, and is left out";
            observer(Event::Warning(&format!("profile matches {share:.1} % of its sites; {rest}")));
        }
        Ok(profile)
    }

    /// All that is known about a program: from its own profile, and from those `named` or else its build tree's.
    /// Beside `witnesses` they need share no code with it, since those also hold for other instances of a template.
    pub(crate) fn profiles(
        &self,
        program: &Program,
        named: &[PathBuf],
        witnesses: &[inference::witness::Witness],
        observer: Observer<'_>,
    ) -> Result<Observations, Unusable> {
        let mut all = self.own_profile(program, observer)?;
        let mut paths: Vec<PathBuf> = named.iter().map(|place| profile_in(place)).collect::<Result<_, _>>()?;
        paths.extend(self.tree_profile().filter(|_| named.is_empty()));
        if witnesses.iter().any(|witness| witness.is_of_load) {
            for owner in owners(self, named).iter().chain([self]) {
                all.merge(as_passing(about(owner.load()?, program)));
            }
        } else if paths.is_empty() && !self.profile_path().exists() {
            return Err(Unusable { failure: self.no_profile(), others: Some(BTreeMap::new()) });
        }
        for path in paths {
            // A file that the user names may be anything, so no advice deletes it.
            let whole = read(&path).map_err(|own| if named.contains(&path) { Failure::usage(own.what, WANTED) } else { own })?;
            let part = about(if path.ends_with(load::NAME) { as_passing(whole) } else { whole }, program);
            if witnesses.is_empty() && part.passing().next().is_none() && (!named.is_empty() || all.passing().next().is_none()) {
                let what = format!("{}: this profile has no code in common with {}", path.display(), self.name());
                let failure = Failure::usage(what, "profile tests that link the same sources, compiled with the same options and paths");
                return Err(Unusable { failure, others: Some(part.functions) });
            }
            all.merge(part);
        }
        Ok(all)
    }

    /// Adds runs to the profile file, under a lock, since other commands may do the same. Returns how many passing processes it has.
    pub(crate) fn add_to_profile(&self, more: &Observations) -> Result<usize, Failure> {
        self.subfolder("")?;
        let (_locked, path) = (self.lock()?, self.profile_path());
        let mut merged = path.exists().then(|| read(&path)).transpose()?;
        merged.iter_mut().for_each(|merged| merged.merge(more.clone()));
        let all = merged.as_ref().unwrap_or(more);
        self.store(&path, &stored::encode(all))?;
        Ok(all.passing().count())
    }

    /// Changes the profile file, under the same lock.
    pub(crate) fn change_profile(&self, change: impl FnOnce(&mut Observations)) -> Result<(), Failure> {
        let (_locked, path) = (self.lock()?, self.profile_path());
        let mut profile = read(&path)?;
        change(&mut profile);
        self.store(&path, &stored::encode(&profile))
    }
}

/// The other projects whose profiles count for one: those that a user names, with an export's folder of this file, or else its build tree.
pub(crate) fn owners(project: &Project, named: &[PathBuf]) -> Vec<Project> {
    if named.is_empty() {
        return project.tree().into_iter().collect();
    }
    let folders = named.iter().filter_map(|place| Some(profile_in(place).ok()?.parent()?.to_owned()));
    // Inference refuses an export that cannot be read.
    let exported = layout::exported_as(project, named).unwrap_or_default();
    folders.map(|folder| Project { program: folder.with_extension(""), folder, shared: None }).chain(exported).collect()
}

/// The profile file that a user means by a build tree, a program's folder, a program or the file itself. What a load or a report has
/// shown stands in for a missing one.
fn profile_in(place: &Path) -> Result<PathBuf, Failure> {
    let folders = [Project::of_tree(place).folder, place.to_owned(), Project::of(place).folder];
    let mut places =
        ["profile", load::NAME].into_iter().flat_map(|name| folders.iter().map(move |own| own.join(name))).chain([place.into()]);
    places.find(|path| path.is_file()).ok_or_else(|| Failure::usage(format!("--profile {}: there is no profile", place.display()), WANTED))
}

/// The bytes of a profile as an export has them.
pub(crate) fn compressed(bytes: Vec<u8>) -> Vec<u8> {
    let mut writer = LzipWriter::new(Vec::new(), LzipOptions::with_preset(3));
    writer.write_all(&bytes).and_then(|()| writer.finish()).unwrap_or(bytes)
}

fn read_bytes(path: &Path) -> std::io::Result<Vec<u8>> {
    /// A longer one is cut off, and so counts as damaged.
    const MOST_BYTES: u64 = 1 << 30;
    let mut bytes = crate::base::input::read_framed(path)?;
    if bytes.starts_with(b"LZIP") {
        bytes.clear();
        LzipReader::new(BufReader::new(File::open(path)?)).take(MOST_BYTES).read_to_end(&mut bytes)?;
    }
    Ok(bytes)
}

pub(crate) fn read(path: &Path) -> Result<Observations, Failure> {
    let bytes = read_bytes(path).map_err(|error| {
        let next = format!("make it readable, or move it away and profile again; see `ls -ld {}`", pasted(path.parent().unwrap_or(path)));
        Failure::usage(format!("{}: cannot read: {error}", path.display()), next)
    })?;
    stored::decode(&bytes).map_err(|error| {
        Failure::usage(format!("{}: {error}", path.display()), format!("delete it and profile again: `rm {}`", pasted(path)))
    })
}

/// The keys under which a function's code is recorded.
fn keys_of(function: &Function) -> impl Iterator<Item = SiteKey> {
    let sites = function.nodes.iter().filter_map(|node| node.site);
    sites.flat_map(|site| Effect::ALL.map(|effect| effect.of(site))).chain([entry_of(function.key)])
}

fn keys(program: &Program) -> HashSet<SiteKey> {
    program.functions.iter().flat_map(keys_of).collect()
}

/// The part of a profile that is about a program.
pub(crate) fn about(mut profile: Observations, program: &Program) -> Observations {
    let known = keys(program);
    profile.restrict(|site| known.contains(site));
    profile
}

fn label(function: &Function) -> String {
    format!("{} ({})", function.name, Path::new(&function.module).file_name().unwrap_or_default().display())
}

/// The functions with a conflicting access, or a pair of them, for `Observations::functions`. Their namesakes in files of the same
/// name come too, so that those do not look changed later.
pub(crate) fn sharing(profile: &Observations, program: &Program, conflicting: &BTreeSet<SiteKey>) -> BTreeMap<FunctionKey, String> {
    let pairs = profile.runs.values().flat_map(|observed| observed.run.pairs.keys()).filter(|pair| conflicting.contains(&pair.first));
    let sites: HashSet<SiteKey> = pairs.map(|pair| pair.head).chain(conflicting.iter().copied()).collect();
    let functions = program.functions.iter().filter(|function| !is_standard_library(&function.name));
    let labels = BTreeSet::from_iter(functions.clone().filter(|function| keys_of(function).any(|site| sites.contains(&site))).map(label));
    functions.map(|function| (function.key, label(function))).filter(|(_, label)| labels.contains(label)).collect()
}

/// Names the functions that shared memory when they were profiled, and have not run since they changed. Those that the program `had` then
/// count also if it no longer has them, since they may live on under another name or in another file.
pub(crate) fn warn_of_changes(
    profile: &Observations,
    program: &Program,
    mut had: BTreeSet<FunctionKey>,
    observer: Observer<'_>,
) -> Vec<String> {
    let labels: BTreeSet<&String> = profile.functions.values().collect();
    let ran = |function: &Function| profile.runs.values().any(|observed| observed.activity.contains_key(&entry_of(function.key)));
    let changed = program.functions.iter().filter(|function| !profile.functions.contains_key(&function.key));
    let changed = changed.filter(|function| labels.contains(&label(function)) && !ran(function)).map(label);
    program.functions.iter().for_each(|function| _ = had.remove(&function.key));
    let present = std::cell::LazyCell::new(|| BTreeSet::from_iter(program.functions.iter().map(label)));
    let gone = BTreeSet::from_iter(had.iter().filter_map(|key| profile.functions.get(key)).filter(|label| !present.contains(*label)));
    let changed: Vec<String> = changed.chain(gone.into_iter().cloned()).map(|label| readable(&label)).collect();
    if !changed.is_empty() {
        let functions = counted(changed.len(), "function");
        observer(Event::Warning(&format!(
            "{functions} changed since profiling and lost protection; profile again: {}",
            changed.join(", ")
        )));
    }
    changed
}
