//! Parses a build directory's units with libclang to list their types, until time runs out. Units most likely to have a bug come first.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::{Mutex, PoisonError};
use std::time::Instant;

use capture::Unit;
use capture::cache::Cache;
use model::program::Program;
use scenarios::declarations::{Language, Outlined, Synchronized};
use scenarios::details::Details;

use super::files::Files;
use super::ranking::Ranking;
use crate::api::clock::reading_time;
use crate::api::functions::{is_of_project, plain_name};
use crate::api::header::arguments;
use crate::api::options::Options;
use crate::api::source::Source;
use crate::api::target::{Dialect, Target, is_likely};
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::parallel::in_parallel;
use crate::build::units;
use crate::coverage;

/// So many units of the libraries are read, and so many of the programs.
const MOST_UNITS: [usize; 2] = [200, 24];
/// One unit of a program is read for so many of the libraries.
const FOR_EACH_PROGRAM: usize = 3;
/// So many units are read again, each with so many further headers.
const MOST_FURTHER: [usize; 2] = [4, 200];

/// What one unit sees.
pub(super) struct Outline<'a> {
    pub(super) source: Source<'a>,
    pub(super) is_library: bool,
    pub(super) dialect: Dialect,
    pub(super) types: Vec<Outlined>,
    pub(super) details: Details,
}

/// Those of the libraries come first. Reading goes on past its time until there is something to test.
pub(super) fn outlines<'a>(
    options: &Options,
    files: &'a Files,
    cache: &Cache,
    observer: Observer<'_>,
) -> Result<(Vec<Outline<'a>>, Ranking), Failure> {
    let [libraries, mut programs] = files.units();
    let (libraries, ranking) = ranked(&libraries, cache)?;
    // Only the order depends on it: the test of `queue.c` mostly has `queue` in its name.
    let stems = Vec::from_iter(libraries.iter().filter_map(|unit| Path::new(&unit.module).file_stem()?.to_str()));
    programs.sort_by_cached_key(|unit| stems.iter().position(|stem| unit.module.contains(stem)).unwrap_or(stems.len()));
    let of_libraries = libraries.iter().take(MOST_UNITS[0]).enumerate().map(|(at, unit)| (at / FOR_EACH_PROGRAM, true, *unit));
    let mut waiting =
        Vec::from_iter(of_libraries.chain(programs.iter().take(MOST_UNITS[1]).enumerate().map(|(at, unit)| (at, false, *unit))));
    waiting.sort_by_key(|(turn, ..)| *turn);
    // `None` stands for any type that is worth testing.
    let wishes = options.types.iter().map(Some).chain(options.types.is_empty().then_some(None));
    let (missing, flags, begin) = (Mutex::new(Vec::from_iter(wishes)), arguments(options).flags, Instant::now());
    let missing = || missing.lock().unwrap_or_else(PoisonError::into_inner);
    let read = in_parallel(&waiting, options.suite.jobs, |&(_, is_library, unit)| {
        if (options.suite.stop)() || (begin.elapsed() > reading_time(options) && missing().is_empty()) {
            return None;
        }
        let source = Source::of(&[unit], cache).ok()?.pop()?;
        let (dialect, types, details) = source.outline(&flags, &[])?;
        let is_wished = |own: &Outlined, wish: &String| Target::of(own, Vec::new(), dialect.clone()).named(wish).is_some();
        missing().retain(|wish| !types.iter().any(|own| wish.map_or_else(|| is_likely(own), |wish| is_wished(own, wish))));
        Some(Outline { source, is_library, dialect, types, details })
    });
    let mut read = Vec::from_iter(read.into_iter().flatten());
    read.sort_by_key(|outline| !outline.is_library);
    if read.len() < waiting.len() && options.types.is_empty() {
        let (count, all) = (read.len(), libraries.len() + programs.len());
        observer(Event::Warning(&format!(
            "types were read from only the {count} most suspect of {all} translation units; a longer --timeout reads more"
        )));
    }
    // A library of headers has its code in the programs.
    let ranking = if libraries.is_empty() { ranked(&Vec::from_iter(read.iter().map(|own| own.source.unit)), cache)?.1 } else { ranking };
    let further = in_parallel(&further_headers(&read), options.suite.jobs, |(source, headers)| {
        let (dialect, mut types, mut details) = source.outline(&flags, headers)?;
        // A header may be of another platform, or of a part that was not built.
        let has_code = |own: &Outlined| {
            ranking.weight(&details.members[&own.name]) > 0.0
                || (own.synchronized == Synchronized::Yes && (own.is_template || details.inline.contains(&own.name)))
        };
        types.retain(|own| own.files.iter().any(|file| headers.contains(file)) && has_code(own));
        details.modules.retain(|file, _| headers.contains(file));
        Some(Outline { source: source.clone(), is_library: true, dialect, types, details })
    });
    read.extend(further.into_iter().flatten());
    Ok((read, ranking))
}

/// The headers that no unit has shown, beside those of types to test. Each comes with a unit that reads its neighbors.
fn further_headers<'a>(read: &[Outline<'a>]) -> Vec<(Source<'a>, Vec<String>)> {
    let shown = read.iter().flat_map(|own| own.types.iter().flat_map(|outlined| &outlined.files).chain(own.details.modules.keys()));
    let (shown, mut listed): (BTreeSet<&String>, _) = (shown.collect(), BTreeSet::new());
    let mut further = Vec::new();
    for Outline { source, dialect, types, .. } in read {
        let folders = types.iter().filter(|own| is_likely(own)).flat_map(|own| &own.files).filter_map(|file| Path::new(file).parent());
        let entries = folders.filter(|folder| listed.insert(*folder)).flat_map(std::fs::read_dir).flatten().flatten();
        let extensions: &[&str] = if dialect.language == Language::C { &[".h"] } else { &[".h", ".hh", ".hpp", ".hxx"] };
        let is_new =
            |file: &String| extensions.iter().any(|end| file.ends_with(end)) && !shown.contains(file) && !file.contains(['"', '\n']);
        let headers = BTreeSet::from_iter(entries.map(|entry| entry.path().display().to_string()).filter(is_new));
        further.extend((!headers.is_empty()).then(|| (source.clone(), headers.into_iter().take(MOST_FURTHER[1]).collect())));
    }
    further.truncate(MOST_FURTHER[0]);
    further
}

/// The units, best first.
fn ranked<'a>(all: &[&'a Unit], cache: &Cache) -> Result<(Vec<&'a Unit>, Ranking), Failure> {
    let modules = units::extract(all, cache)?;
    let names = modules.iter().map(|module| module.functions.iter().filter(|own| is_of_project(own)).map(|own| plain_name(&own.name)));
    let names: Vec<BTreeSet<String>> = names.map(Iterator::collect).collect();
    let ranking = Ranking::of(&Program::link(modules), coverage::suspects(all, cache)?);
    let mut weighed = Vec::from_iter(names.iter().map(|names| ranking.weight(names)).zip(all));
    weighed.sort_by(|one, other| other.0.total_cmp(&one.0));
    Ok((weighed.into_iter().map(|(_, unit)| *unit).collect(), ranking))
}
