//! Makes repairs of the reports and backtraces in logs, and stores them as those of a load. The same logs may have collisions.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use inference::load::collided::Examined;
use inference::load::reported::{Shown, Sign, shown};
use inference::load::{Subject, unjudged};
use inference::witness::StoredWitness;
use model::ids::{RunId, fnv1a};
use model::observation::{Observations, Observed};
use model::operation::Effect;
use model::program::Program;
use profiler::reports::{Frame, Lines, Misfit, Report, reports};

use super::candidate::test_functions;
use super::collisions::{Collisions, Logged};
use crate::base::error::Failure;
use crate::base::event::{Event, Observer, without_warnings};
use crate::base::input;
use crate::base::wording::{counted, readable};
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
const MOST_REPORTS: usize = 10_000;

/// The result of [`read_race_reports`].
#[derive(Clone, Debug, Default)]
pub struct Reported {
    /// The different reports of races, crashes and deadlocks in all logs.
    pub races: usize,
    /// Those that got a repair.
    pub repaired: usize,
    /// The causes that the code suggests where a report names none, each with how sure it is.
    pub causes: BTreeSet<String>,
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

/// Stores a repair for the reports and collisions of these logs that lie in a program or library. It is an error if a log with reports has none.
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
    logs: &[(&Path, Vec<Report>)],
    observer: Observer<'_>,
) -> Result<Reported, Failure> {
    observer(Event::Inferring);
    let (lines, tests) = (Lines::of(program, plain_name), &test_functions(project, linked, observer)?);
    let subject = Subject { program, seen: &Observations::default(), tests, plain_name };
    let signs = Vec::from_iter(logs.iter().flat_map(|(_, reports)| reports).map(|report| sign(&lines, report)));
    let mut each = shown(subject, &Vec::from_iter(signs.iter().flatten().cloned())).into_iter();
    let mut each = signs.into_iter().map(|sign| sign.and_then(|_| each.next().expect("each sign has a result")));
    let (mut done, mut fitted) = (Reported::default(), Vec::new());
    for (log, reports) in logs {
        let (before, mut reasons) = (fitted.len(), BTreeSet::new());
        for (report, found) in reports.iter().zip(each.by_ref()) {
            found.map_or_else(|reason| _ = reasons.insert(readable(&reason)), |found| fitted.push((place(report), found)));
        }
        if let Some(reason) = reasons.first().filter(|_| fitted.len() == before) {
            let what = format!("{}: no report of its {} fits {}: {reason}", log.display(), reports.len(), project.name());
            let next = "name the file that has this code, built from the same sources; for a hang give `thread apply all bt`, \
                        and if a load shows the bug, give that to `atomfix fix`";
            return Err(Failure::usage(what, next));
        }
        done.races += reports.len();
        done.reasons.extend(reasons);
    }
    store_repairs(project, subject, fitted, &mut done).map(|()| done)
}

/// Each sign comes with its place.
pub(super) fn store_repairs(
    project: &Project,
    subject: Subject<'_>,
    fitted: Vec<(String, Shown)>,
    done: &mut Reported,
) -> Result<(), Failure> {
    let run = |own: &Observed| (RunId(fnv1a(format!("{own:?}").as_bytes()).into()), own.clone());
    let seen = Observations { runs: fitted.iter().map(|(_, own)| run(&own.observed)).collect(), ..Default::default() };
    let mut witnesses = unjudged(Subject { seen: &as_passing(seen.clone()), ..subject });
    witnesses.iter_mut().for_each(|witness| witness.failure = "a log reports a data race or a crash".to_owned());
    let covered = witnesses.iter().flat_map(|witness| witness.parties.iter().flat_map(|party| &party.sites).chain(&witness.data));
    let covered = BTreeSet::from_iter(covered.flat_map(|&site| Effect::ALL.map(|effect| effect.of(site))));
    for (place, Shown { observed, gate, calls, reasoning }) in fitted {
        if gate.is_some() || observed.run.met.keys().any(|(one, other)| covered.contains(one) && covered.contains(other)) {
            done.repaired += 1;
            done.causes.extend(reasoning.as_deref().map(readable));
        } else {
            done.reasons.insert(format!("{place} is part of no pair of accesses that a lock could keep together"));
        }
        witnesses.extend(gate.map(|gate| StoredWitness { failure: "a log reports a deadlock".to_owned(), ..gate }));
        done.stacks.extend(calls);
    }
    project.add_to_load(seen)?;
    project.change_witnesses(|known| {
        known.retain(|old| !witnesses.contains(old) && !is_outdated(subject.program, old));
        known.extend(witnesses);
    })
}

/// A report in the program, or why it is not there.
fn sign(lines: &Lines<'_>, report: &Report) -> Result<Sign, String> {
    let sign = match report {
        Report::Race(stacks, global) => {
            lines.race(stacks, global.as_deref()).map(|[one, other]| Sign::Race([(one, stacks[0].writes), (other, stacks[1].writes)]))
        }
        Report::Threads(crashed, others) => {
            let others = Vec::from_iter(others.iter().flat_map(|stack| lines.thread(stack)));
            match crashed.as_ref().map(|stack| lines.thread(stack)) {
                Some(Ok(own)) => Ok(Sign::Threads(Some(own), others)),
                Some(Err(misfit)) if others.is_empty() || matches!(misfit, Misfit::OtherVersion(_)) => Err(misfit),
                _ if others.is_empty() => Err(Misfit::Elsewhere),
                _ => Ok(Sign::Threads(None, others)),
            }
        }
    };
    sign.map_err(|misfit| match misfit {
        Misfit::Elsewhere => format!("{} is not in this file", place(report)),
        Misfit::OtherVersion(frame) => format!("{} has no access in this build", line(frame)),
    })
}

pub(crate) fn text_of(log: &Path) -> Result<String, Failure> {
    let refused = |error| Failure::usage(format!("{}: {error}", log.display()), "name a text file with only the reports");
    input::read_lossy(log, MOST_MEBIBYTES).map_err(refused)
}

fn read(log: &Path, logged: &mut Logged) -> Result<Vec<Report>, Failure> {
    let refused = |why: String, next| Failure::usage(format!("{}: {why}", log.display()), next);
    let text = text_of(log)?;
    let (mut found, is_of_runtime) = (reports(&text), logged.add(&text, log)?);
    // A hardened program shares its log with whatever else production prints.
    found.retain(|report| !is_of_runtime || matches!(report, Report::Race(..)));
    let wanted = "give the output of ThreadSanitizer, AddressSanitizer or Helgrind, gdb's backtraces, or the log of a hardened program";
    match found.len() {
        0 if is_of_runtime => Ok(found),
        0 => Err(refused("it has no report of a data race, a crash or a deadlock".to_owned(), wanted)),
        many if many > MOST_REPORTS => Err(refused(format!("{}, and the limit is {MOST_REPORTS}", counted(many, "report")), "shorten it")),
        _ if found.iter().flat_map(Report::frames).all(|frame| frame.function.is_empty()) => {
            Err(refused("its stacks name no functions".to_owned(), "make the log again, with -g and with llvm-symbolizer on PATH"))
        }
        _ => Ok(found),
    }
}

/// Its first frame with a line outside the system's headers, or else with a name.
fn place(report: &Report) -> String {
    let with_line = report.frames().find(|frame| frame.line > 0 && !model::site::is_system_header(&frame.file));
    with_line.or_else(|| report.frames().find(|frame| !frame.function.is_empty())).map_or_else(|| "a stack without names".to_owned(), line)
}

fn line(Frame { function, file, line, .. }: &Frame) -> String {
    if file.is_empty() { function.clone() } else { format!("{file}:{line}") }.replace(char::is_control, " ")
}
