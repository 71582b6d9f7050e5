//! `migrate`: observes a test, replaces its sleeps by orderings, and keeps the replacements with which it still passes.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::path::PathBuf;
use std::time::Duration;

use inference::schedules::log::PointId;
use inference::schedules::sleeps::{self, Event, Kept, MOST_REPEATS, Ordering, Term};
use profiler::run::Ending;
use profiler::signals::Interrupt;
use report::events::{Point, Reach, Rewrite, Role};

use super::probes::observe;
use super::workshop::{Diff, File, Runs, Workshop, count, diff, unique_names};
use crate::base::error::Failure;
use crate::base::event::{self, Observer};
use crate::build::gated::Subject;

/// A migrated test is wrong without its schedule, so it turns schedules on itself.
const PREAMBLE: &str = "#define ATOMFIX_TEST 1\n#include <atomfix/test.h>\n";

/// The options of [`migrate`].
#[derive(Clone, Debug)]
pub struct Options {
    /// A test program built with `atomfix cc`.
    pub program: PathBuf,
    /// Its arguments.
    pub arguments: Vec<OsString>,
    /// The files to edit. If empty: those with a sleep that define `main` or a test, or have `test` in their name.
    pub sources: Vec<PathBuf>,
    /// Functions that only sleep, besides the well-known ones.
    pub sleeps: Vec<String>,
    /// Passing runs to learn from.
    pub runs: u32,
    /// Runs that the migrated test must pass.
    pub verify_runs: u32,
    /// The time limit of one run.
    pub timeout: Duration,
    /// Ends the work early.
    pub interrupt: Interrupt,
}

/// The result of [`migrate`].
#[derive(Clone, Debug)]
pub struct Migrated {
    /// Empty if no sleep can be replaced.
    pub diff: Diff,
    /// Every sleep of the edited files.
    pub sleeps: Vec<Sleep>,
}

/// What became of a sleep.
#[derive(Clone, Debug)]
pub struct Sleep {
    /// `FILE:LINE`.
    pub location: String,
    /// Why it stays; `None` if it is replaced.
    pub kept: Option<String>,
}

struct Migration<'a> {
    workshop: &'a Workshop<'a>,
    files: &'a [File],
    /// By id, each with the index of its file.
    points: &'a [(usize, Point)],
    orderings: &'a [Ordering],
    verify_runs: u32,
}

/// Infers events and schedules that replace the sleeps of a test.
pub fn migrate(options: &Options, observer: Observer<'_>) -> Result<Migrated, Failure> {
    let subject = Subject::open(&options.program, &options.arguments, observer)?;
    let runs = Runs { arguments: &options.arguments, limit: options.timeout, interrupt: &options.interrupt, observer };
    let workshop = Workshop::open(&subject, runs)?;
    let (files, points): (Vec<_>, Vec<_>) = test_files(&workshop, options)?.into_iter().unzip();
    let points: Vec<_> =
        points.into_iter().enumerate().flat_map(|(file, points)| points.into_iter().map(move |point| (file, point))).collect();
    if !points.iter().any(|(_, point)| is_sleep(point)) {
        return Err(workshop.lacks("its tests have no sleep", "name the files with --source, or your own sleep function with --sleep"));
    }
    let inferred = sleeps::infer(&observe(&workshop, &files, &points, options.runs)?);
    let migration =
        Migration { workshop: &workshop, files: &files, points: &points, orderings: &inferred.orderings, verify_runs: options.verify_runs };
    let candidates: BTreeSet<PointId> = inferred.orderings.iter().map(|ordering| ordering.sleep).collect();
    let replaced = migration.extend(Vec::new(), &Vec::from_iter(candidates.iter().copied()))?;
    let sleep = |(id, (file, point)): (PointId, &(usize, Point))| {
        let why = match (point.role, inferred.kept.get(&id)) {
            (Role::Poll, _) => "it is the body of a polling loop".to_owned(),
            (Role::Entangled, _) => "its result is used, or its arguments have side effects".to_owned(),
            (_, Some(&kept)) => explain(kept),
            _ if candidates.contains(&id) => "the test fails without it; it may wait for a timer, or for code in another file".to_owned(),
            _ => "it never ran to its end".to_owned(),
        };
        Sleep { location: format!("{}:{}", files[*file].path.display(), point.place.line), kept: (!replaced.contains(&id)).then_some(why) }
    };
    let sleeps = (0..).map(PointId).zip(&points).filter(|(_, (_, point))| is_sleep(point)).map(sleep).collect();
    Ok(Migrated { diff: diff(&files, &migration.rewrites(&replaced)), sleeps })
}

fn is_sleep(point: &Point) -> bool {
    matches!(point.role, Role::Wake | Role::Poll | Role::Entangled)
}

fn explain(kept: Kept) -> String {
    match kept {
        Kept::NothingHappens => {
            "no other thread advances in the test's files; it may wait for a timer, or for code in another file".to_owned()
        }
        Kept::Unstable => "where the other threads are when the sleep ends differs from run to run".to_owned(),
        Kept::Shared => "several threads sleep there at once".to_owned(),
        Kept::Repeated => format!("the sleep runs more than {MOST_REPEATS} times, or not equally often in all runs"),
        Kept::OutsideTests => "it runs outside the body of a test".to_owned(),
    }
}

fn test_files(workshop: &Workshop<'_>, options: &Options) -> Result<Vec<(File, Vec<Point>)>, Failure> {
    let all: BTreeSet<&PathBuf> = workshop.paths.values().collect();
    let outlined = |path: &PathBuf| {
        let file = File::read(path)?;
        let points = file.source.points(&options.sleeps);
        Ok((file, points))
    };
    if options.sources.is_empty() {
        let is_test = |(file, points): &(File, Vec<Point>)| {
            let name = file.path.file_stem().unwrap_or_default().to_string_lossy().to_lowercase();
            let is_named_so = name.starts_with("test") || ["_test", "-test", "tests", "unittest"].iter().any(|end| name.ends_with(end));
            points.iter().any(is_sleep)
                && (is_named_so || points.iter().any(|point| point.role == Role::Test || point.place.function == "main"))
        };
        let warn = |failure: &Failure| (workshop.runs.observer)(event::Event::Warning(&format!("{}; it is left out", failure.what)));
        return Ok(all.into_iter().filter_map(|path| outlined(path).inspect_err(warn).ok()).filter(is_test).collect());
    }
    let known = |named: &PathBuf| {
        let found = named.canonicalize().ok().filter(|path| all.contains(path));
        found.ok_or_else(|| workshop.lacks(&format!("it has no code from {}", named.display()), "name a source file of the executable"))
    };
    options.sources.iter().map(known).collect::<Result<BTreeSet<_>, _>>()?.iter().map(outlined).collect()
}

impl Migration<'_> {
    /// Adds as many of `more` to the replaced sleeps as the test passes with, by bisection.
    fn extend(&self, replaced: Vec<PointId>, more: &[PointId]) -> Result<Vec<PointId>, Failure> {
        let all = [&replaced, more].concat();
        if more.is_empty() || self.passes(&all)? {
            return Ok(all);
        }
        let (first, second) = more.split_at(more.len() / 2);
        if first.is_empty() { Ok(replaced) } else { self.extend(self.extend(replaced, first)?, second) }
    }

    fn passes(&self, replaced: &[PointId]) -> Result<bool, Failure> {
        self.workshop.build(self.files, &self.rewrites(replaced), &[], &[])?;
        for passed in 0..self.verify_runs {
            (self.workshop.runs.observer)(event::Event::Profiling { runs: self.verify_runs, passed, failed: 0 });
            if self.workshop.run(&[])?.ending != Ending::Passed {
                return Ok(false);
            }
        }
        Ok(true)
    }

    fn rewrites(&self, replaced: &[PointId]) -> Vec<Rewrite<'_>> {
        let orderings: Vec<&Ordering> = self.orderings.iter().filter(|ordering| replaced.contains(&ordering.sleep)).collect();
        let awaited = orderings.iter().flat_map(|ordering| ordering.condition.iter().flatten()).map(|term| term.event);
        let wanted = awaited.chain(replaced.iter().copied().map(Event::At)).map(|event| match event {
            Event::At(id) => (event, self.points[id.0 as usize].1.name.clone()),
            Event::End(id) => (event, self.points[id.0 as usize].1.place.function.clone()),
        });
        let names = unique_names(self.files, wanted.collect());
        let mut rewrites: Vec<_> = self.files.iter().map(|file| Rewrite::new(&file.source, PREAMBLE)).collect();
        for (index, (file, rewrite)) in self.files.iter().zip(&mut rewrites).enumerate() {
            let sleeps = replaced.iter().map(|id| &self.points[id.0 as usize]).filter(|(own, _)| *own == index);
            let is_main_file = self.workshop.modules.iter().any(|module| self.workshop.paths.get(&module.name) == Some(&file.path));
            let reach = if is_main_file { Reach::File } else { Reach::Functions };
            rewrite.remove_with_unused(&sleeps.map(|(_, point)| &point.place).collect::<Vec<_>>(), reach);
        }
        for (id, (file, Point { place, role, .. })) in (0..).map(PointId).zip(self.points) {
            let rewrite = &mut rewrites[*file];
            let own: Vec<&Ordering> = orderings.iter().copied().filter(|ordering| ordering.scope == id).collect();
            if !own.is_empty() {
                rewrite.schedule(place, "ATOMFIX_SCHEDULE", &lines(&own, &names));
            }
            if let Some(name) = names.get(&Event::End(id)) {
                rewrite.thread(place, name);
            }
            let Some(name) = names.get(&Event::At(id)) else { continue };
            if *role == Role::Wake && !replaced.contains(&id) {
                rewrite.pass(place);
            }
            rewrite.event(place, name);
        }
        rewrites
    }
}

/// A sleep that always waits for the same condition takes one line.
fn lines(orderings: &[&Ordering], names: &BTreeMap<Event, String>) -> Vec<String> {
    let line = |ordering: &&Ordering| {
        let mut repeats = orderings.iter().filter(|other| other.sleep == ordering.sleep);
        let is_uniform = repeats.clone().count() > 1 && repeats.all(|other| other.condition == ordering.condition);
        let count = if is_uniform { (ordering.number == 1).then(|| "#n".to_owned())? } else { count(ordering.number) };
        Some(format!("{} -> {}{count}", condition(ordering, names), names[&Event::At(ordering.sleep)]))
    };
    orderings.iter().filter_map(line).collect()
}

fn condition(ordering: &Ordering, names: &BTreeMap<Event, String>) -> String {
    let term = |&Term { event, number, blocked }: &Term| match event {
        Event::End(_) => format!("end@{}{}", names[&event], count(number)),
        Event::At(_) if blocked => format!("[{}{}]", names[&event], count(number)),
        Event::At(_) => format!("{}{}", names[&event], count(number)),
    };
    let clause = |terms: &Vec<Term>| {
        let any = terms.iter().map(term).collect::<Vec<_>>().join(" || ");
        if terms.len() > 1 { format!("({any})") } else { any }
    };
    ordering.condition.iter().map(clause).collect::<Vec<_>>().join(" && ")
}
