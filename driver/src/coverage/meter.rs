//! Merges the coverage that the gate recorded in all programs of a run by source position, and joins it with the static analysis of the
//! code.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::SystemTime;

use capture::Unit;
use capture::cache::Cache;
use explorer::runner::watched_sites::Sites;
use judge::survey::State;
use model::ids::SiteKey;
use model::program::Module;
use report::coverage::{Coverage, CoveredFile};

use super::code::{Code, paths, unguarded};
use super::unlinked::{add_archives_below, archives_of};
use crate::base::error::Failure;
use crate::base::input;
use crate::build::gated::Subject;
use crate::project::Project;
use crate::project::linked::{Linked, paths_in_tree};

/// A larger source file is not shown.
const MOST_MEBIBYTES: u64 = 16;

/// The coverage of one command.
#[derive(Default)]
pub(crate) struct Meter(Mutex<Watched>);

/// The hash of a unit's bitcode.
type UnitId = [u8; 32];

#[derive(Default)]
struct Watched {
    code: Code,
    /// The project's functions in each unit. One that no test links has none here.
    units: BTreeMap<UnitId, Vec<Function>>,
    programs: Vec<(Sites, BTreeSet<UnitId>)>,
    linked: BTreeSet<PathBuf>,
    archives: BTreeSet<PathBuf>,
    cache: Option<Cache>,
}

struct Function {
    symbol: String,
    path: String,
    /// Each with its line and column. A function without hooks has none.
    sites: Vec<(SiteKey, [u32; 2])>,
}

impl Meter {
    /// The sites for the surroundings of a program's runs.
    pub(crate) fn watch(&self, subject: &Subject) -> Result<Sites, Failure> {
        let (cache, unseen) = (subject.project.cache(), subject.gated(subject.named(), &|_| ())?.unseen);
        let units: Vec<_> = subject.linked.iter().flat_map(units_of).collect();
        let ids: BTreeSet<UnitId> = units.iter().map(|(unit, _)| id(unit)).collect();
        let watched = &mut *self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let known = watched.code.modules.len();
        let new = watched.read(units, &cache)?;
        for (unit, module) in new.iter().zip(&watched.code.modules[known..]) {
            watched.units.insert(id(unit), functions(unit, module, &|name| unseen.iter().all(|own| own.what != name)));
        }
        let keys = ids.iter().flat_map(|id| &watched.units[id]).map(|function| function.sites.iter().map(|site| site.0).collect());
        let sites = Sites::new(&keys.collect::<BTreeSet<Vec<_>>>().into_iter().collect::<Vec<_>>()).ok_or_else(|| {
            Failure::usage(format!("{}: it has too much code to measure its coverage", subject.program.display()), "leave out --coverage")
        })?;
        watched.programs.push((sites.clone(), ids));
        watched.linked.extend(subject.linked.iter().map(|linked| linked.path.clone()));
        watched.archives.extend(subject.linked.iter().flat_map(archives_of));
        watched.cache = Some(cache);
        Ok(sites)
    }

    /// After all runs. If `target` is a build directory, all its programs and libraries count.
    pub(crate) fn finish(self, target: &Path) -> Result<Coverage, Failure> {
        let mut watched = self.0.into_inner().unwrap_or_else(PoisonError::into_inner);
        if let Some(cache) = target.is_dir().then(|| Project::of_tree(target).cache()).or(watched.cache.take()) {
            watched.read_unlinked(target, &cache)?;
        }
        let unguarded = unguarded(std::mem::take(&mut watched.code.modules));
        let mut states = BTreeMap::<&str, BTreeMap<[u32; 2], State>>::new();
        for (sites, units) in &watched.programs {
            for function in units.iter().flat_map(|id| &watched.units[id]) {
                let file = states.entry(&function.path).or_default();
                for &(site, position) in &function.sites {
                    let known = file.entry(position).or_insert(State::Never);
                    if sites.has_run(site) {
                        *known = if sites.has_met(site) { State::Concurrent } else { State::Alone.max(*known) };
                    }
                }
            }
        }
        let linked: BTreeSet<(&str, &str)> = watched.units.values().flatten().map(|own| (unqualified(&own.symbol), &*own.path)).collect();
        let runs = |symbol: &str, file: &str, position: [u32; 2]| {
            let state = states.get(file).and_then(|file| file.get(&position)).copied();
            state.or_else(|| (!linked.contains(&(unqualified(symbol), file))).then_some(State::Never))
        };
        let (survey, built) = (watched.code.survey(), watched.linked.iter().chain(&watched.archives).filter_map(|own| modified(own)).max());
        let file = |(path, points): (String, _)| {
            let text = input::read_text(path.as_ref(), MOST_MEBIBYTES).ok().filter(|_| modified(path.as_ref()) <= built);
            CoveredFile::new(path, points, text)
        };
        Ok(Coverage::new(survey.points(&runs).into_iter().map(file).collect(), survey.suspects(&unguarded, &runs)))
    }
}

impl Watched {
    /// Reads the code of those units that are new, and returns them.
    fn read<'u>(&mut self, mut units: Vec<(&'u Unit, bool)>, cache: &Cache) -> Result<Vec<&'u Unit>, Failure> {
        let mut new = BTreeMap::new();
        units.retain(|(unit, _)| !self.units.contains_key(&id(unit)) && new.insert(id(unit), Vec::new()).is_none());
        self.code.add(&units, cache)?;
        self.units.extend(new);
        Ok(units.into_iter().map(|(unit, _)| unit).collect())
    }

    fn read_unlinked(&mut self, tree: &Path, cache: &Cache) -> Result<(), Failure> {
        add_archives_below(tree, &mut self.archives);
        for archive in self.archives.clone() {
            self.read(Unit::of_archive(&archive).iter().map(|unit| (unit, true)).collect(), cache)?;
        }
        for path in paths_in_tree(tree).iter().flat_map(|path| path.canonicalize()) {
            // One whose objects have changed is no longer the project's code.
            if let Some(Ok(linked)) = self.linked.insert(path.clone()).then(|| Linked::open(&path)) {
                self.read(units_of(&linked).collect(), cache)?;
            }
        }
        Ok(())
    }
}

/// Each with whether it is part of a library.
fn units_of(linked: &Linked) -> impl Iterator<Item = (&Unit, bool)> {
    let archived: BTreeSet<&str> = linked.capture.archived().map(|unit| &*unit.origin).collect();
    linked.capture.units.iter().map(move |unit| (unit, linked.is_library() || archived.contains(&*unit.origin)))
}

fn functions(unit: &Unit, module: &Module, has_hooks: &dyn Fn(&str) -> bool) -> Vec<Function> {
    let mut path = paths(unit);
    let own = |function: &model::program::Function| {
        let file = &function.nodes.iter().find_map(|node| node.source.0.last().filter(|at| !at.file.is_empty()))?.file;
        let sites = function.nodes.iter().filter_map(|node| {
            Some((node.site?, node.source.0.last().filter(|at| at.file == *file).map_or([0; 2], |at| [at.line, at.column])))
        });
        Some(Function { path: path(file)?, symbol: function.name.clone(), sites: sites.filter(|_| has_hooks(&function.name)).collect() })
    };
    module.functions.iter().filter_map(own).collect()
}

/// A symbol without its unit.
fn unqualified(symbol: &str) -> &str {
    symbol.split_once('@').map_or(symbol, |(name, _)| name)
}

fn id(unit: &Unit) -> UnitId {
    blake3::hash(&unit.bitcode).into()
}

fn modified(path: &Path) -> Option<SystemTime> {
    path.metadata().and_then(|file| file.modified()).ok()
}
