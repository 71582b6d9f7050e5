//! Makes repairs of the races in logs of ThreadSanitizer, and stores them as those of a load. The same logs may have collisions.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use inference::load::collided::Examined;
use inference::load::report::{Frame, Race, races};
use inference::load::reported::{Fitted, Lines, Misfit};
use inference::load::{Subject, unjudged};
use model::ids::{RunId, fnv1a};
use model::observation::Observations;
use model::operation::Effect;
use model::program::Program;

use super::candidate::test_functions;
use super::collisions::{Collisions, Logged};
use crate::base::error::Failure;
use crate::base::event::{Event, Observer, without_warnings};
use crate::base::input;
use crate::base::wording::counted;
use crate::build::extracted::extracted;
use crate::build::names::plain_name;
use crate::build::witnessed::is_outdated;
use crate::infer::collisions::fits;
use crate::infer::{self, Inputs};
use crate::overlap::reported::Stacks;
use crate::profile::experiments::overlapped::overlap_reported;
use crate::profile::experiments::witnesses::Finding;
use crate::project::Project;
use crate::project::linked::Linked;
use crate::project::load::as_passing;
use crate::project::profiles::owners;

const MOST_MEBIBYTES: u64 = 64;
const MOST_RACES: usize = 10_000;

/// The result of [`read_race_reports`].
#[derive(Clone, Debug, Default)]
pub struct Reported {
    /// The different reports of ThreadSanitizer in all logs.
    pub races: usize,
    /// Those that got a repair.
    pub repaired: usize,
    /// Why the others got none.
    pub reasons: BTreeSet<String>,
    /// What hardened programs have logged, if any log is theirs.
    pub collisions: Option<Collisions>,
    stacks: Stacks,
}

impl Reported {
    /// Overlaps the reported calls for this time, where profiled tests make them. A failure that the repair leaves widens it.
    pub fn overlap(
        &self,
        options: &infer::Options,
        time: Duration,
        stop: fn() -> bool,
        observer: Observer<'_>,
    ) -> Result<Vec<Finding>, Failure> {
        if self.stacks.is_empty() {
            return Ok(Vec::new());
        }
        let own = Project::open(&options.program, observer)?;
        let profiled = Vec::from_iter(owners(&own, &options.profiles).into_iter().chain([own]).filter(|own| own.profile_path().exists()));
        let time = time.div_f64(profiled.len().max(1) as f64);
        Ok(profiled.iter().flat_map(|project| overlap_reported(project, &self.stacks, (time, stop), observer).findings).collect())
    }
}

/// Stores a repair for the races and collisions of these logs that lie in a program or library. It is an error if a log of ThreadSanitizer
/// has none.
pub fn read_race_reports(options: &infer::Options, logs: &[PathBuf], observer: Observer<'_>) -> Result<Reported, Failure> {
    let mut logged = Logged::default();
    let read = logs.iter().map(|log| Ok((log.as_path(), read(log, &mut logged)?))).collect::<Result<Vec<_>, Failure>>()?;
    observer(Event::Reading);
    let project = Project::open(&options.program, observer)?;
    let linked = [Linked::open(&project.program)?];
    let program = extracted(&project, &linked, observer)?;
    let has_races = read.iter().any(|(_, races)| !races.is_empty());
    let mut done = if has_races { repair_races(&project, (&linked[..], &program), &read, observer)? } else { Reported::default() };
    if logged.log.is_of_runtime {
        logged.fit(&program);
        project.change_collisions(|known| {
            known.collisions.retain(|&old, _| fits(&program, old));
            known.collisions.extend(logged.log.collisions.clone());
        })?;
        let has_any = !logged.log.collisions.is_empty();
        let examined =
            if has_any { Inputs::read(&project, &linked[0], options, &without_warnings(observer))?.examined } else { Vec::new() };
        let fate = |one: &Examined| if one.open.is_none() { "" } else { "; no lock can cover it" };
        done.collisions = Some(logged.told(&examined, fate));
    }
    Ok(done)
}

fn repair_races(
    project: &Project,
    (linked, program): (&[Linked], &Program),
    logs: &[(&Path, Vec<Race>)],
    observer: Observer<'_>,
) -> Result<Reported, Failure> {
    let (lines, mut done, mut fitted) = (Lines::of(program), Reported::default(), Vec::new());
    for (log, races) in logs {
        let (before, mut reasons) = (fitted.len(), BTreeSet::new());
        for race in races {
            match lines.fit(race) {
                Ok(found) => fitted.push((race, found)),
                Err(Misfit::Elsewhere) => _ = reasons.insert(format!("{} is not in this file", place(race))),
                Err(Misfit::OtherVersion(frame)) => _ = reasons.insert(format!("{} has no access in this build", line(frame))),
            }
        }
        if let Some(reason) = reasons.first().filter(|_| fitted.len() == before) {
            let what = format!("{}: no report of its {} fits {}: {reason}", log.display(), races.len(), project.name());
            return Err(Failure::usage(what, "name the program or library that has this code, built from the same sources as for the log"));
        }
        done.races += races.len();
        done.reasons.extend(reasons);
    }

    observer(Event::Inferring);
    let id = |race: &Race| RunId(fnv1a(format!("{race:?}{}", linked[0].capture.build).as_bytes()).into());
    let seen = Observations { runs: fitted.iter().map(|(race, own)| (id(race), own.observed.clone())).collect(), ..Default::default() };
    let tests = &test_functions(project, linked, observer)?;
    let mut witnesses = unjudged(Subject { program, seen: &as_passing(seen.clone()), tests, plain_name });
    witnesses.iter_mut().for_each(|witness| witness.failure = "ThreadSanitizer reports a data race".to_owned());
    let covered = witnesses.iter().flat_map(|witness| witness.parties.iter().flat_map(|party| &party.sites).chain(&witness.data));
    let covered = BTreeSet::from_iter(covered.flat_map(|&site| Effect::ALL.map(|effect| effect.of(site))));
    for (race, Fitted { observed, stacks }) in fitted {
        match observed.run.met.keys().any(|(one, other)| covered.contains(one) && covered.contains(other)) {
            true => done.repaired += 1,
            false => _ = done.reasons.insert(format!("{} is part of no pair of accesses that a lock could keep together", place(race))),
        }
        done.stacks.insert(stacks.map(|stack| stack.into_iter().map(|function| plain_name(&function.name)).collect()));
    }
    project.add_to_load(seen)?;
    project.change_witnesses(|known| {
        known.retain(|old| !witnesses.contains(old) && !is_outdated(program, old));
        known.extend(witnesses);
    })?;
    Ok(done)
}

pub(crate) fn text_of(log: &Path) -> Result<String, Failure> {
    let refused = |error| Failure::usage(format!("{}: {error}", log.display()), "name a text file with only the reports");
    input::read_lossy(log, MOST_MEBIBYTES).map_err(refused)
}

fn read(log: &Path, logged: &mut Logged) -> Result<Vec<Race>, Failure> {
    let refused = |why: String, next| Failure::usage(format!("{}: {why}", log.display()), next);
    let text = text_of(log)?;
    let (found, is_of_runtime) = (races(&text), logged.add(&text, log)?);
    let wanted = "give the output of ThreadSanitizer, with both stacks of a report, or the log of a hardened program";
    match found.len() {
        0 if is_of_runtime => Ok(found),
        0 => Err(refused("it has no report of a data race".to_owned(), wanted)),
        many if many > MOST_RACES => Err(refused(format!("{}, and the limit is {MOST_RACES}", counted(many, "report")), "shorten it")),
        _ if found.iter().all(|race| first_line(race).is_none()) => {
            Err(refused("its stacks have no source lines".to_owned(), "make the log again, with -g and with llvm-symbolizer on PATH"))
        }
        _ => Ok(found),
    }
}

fn first_line(race: &Race) -> Option<&Frame> {
    race.iter().flat_map(|access| &access.stack).find(|frame| frame.line > 0 && !model::site::is_system_header(&frame.file))
}

fn place(race: &Race) -> String {
    first_line(race).map_or_else(|| "an access without a source line".to_owned(), line)
}

fn line(frame: &Frame) -> String {
    format!("{}:{}", frame.file, frame.line).replace(char::is_control, " ")
}
