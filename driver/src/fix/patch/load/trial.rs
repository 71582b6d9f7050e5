//! Judges one version of the sources under a load. The cheapest check runs first.

use std::collections::BTreeSet;
use std::sync::Arc;

use judge::{Judge, Line, Refusal, Rule};
use model::conflict::Conflict;
use model::ids::{SiteKey, ThreadId};
use model::program::Program;
use model::report::Build;
use model::trace::Record;
use profiler::run::Ending;
use report::bugs::{Client, ClientKind, Shown};

use super::evidence::{joined, witness};
use crate::base::error::Failure;
use crate::base::event::{Event, Observer, without_warnings};
use crate::base::parallel::processors;
use crate::base::wording::{counted, readable};
use crate::build::gated::{Subject, Temporary};
use crate::fix::load::{Load, Runs};
use crate::fix::patch::lines::Lines;
use crate::fix::patch::objections::other_builds;
use crate::fix::patch::others;
use crate::fix::patch::overlapped::Overlaps;
use crate::fix::patch::reading::{Basis, Reader};
use crate::fix::patch::verify::Author;
use crate::fix::patch::wording::sentences;
use crate::fix::patch::workspace::{Overlay, Workspace, unlinked};
use crate::repair::rounds::Rounds;
use crate::suite::Suite;

/// The unedited files of a load.
pub(super) struct Original {
    pub(super) subject: Arc<Subject>,
    pub(super) program: Program,
    pub(super) workspace: Workspace,
}

pub(super) struct Trials<'a> {
    pub(super) load: &'a Load,
    pub(super) original: &'a Original,
    pub(super) ran: &'a BTreeSet<SiteKey>,
    pub(super) reader: Reader<'a>,
    pub(super) author: Author,
    pub(super) observer: Observer<'a>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Edits {
    /// Other bugs are left, so the load may still fail.
    Partial,
    Complete,
}

/// A version that no check refuses.
pub(super) struct Accepted {
    pub(super) program: Program,
    pub(super) shown: Shown,
    /// The last paragraph of its commit message. Partial edits have none.
    pub(super) verification: Option<String>,
}

/// Why a trial has ended early.
enum Stop {
    Refused(Vec<Refusal>),
    Failed(Failure),
}

impl From<Failure> for Stop {
    fn from(failure: Failure) -> Self {
        Self::Failed(failure)
    }
}

fn refused(rule: Rule, why: impl Into<String>) -> Stop {
    Stop::Refused(vec![Refusal::new(rule, why)])
}

fn refuse(refusals: impl IntoIterator<Item = Refusal>) -> Result<(), Stop> {
    let refusals = Vec::from_iter(refusals);
    if refusals.is_empty() { Ok(()) } else { Err(Stop::Refused(refusals)) }
}

impl Original {
    /// A library's host belongs to it if it has bitcode, since a patch may edit a header.
    pub(super) fn open(load: &Load, observer: Observer<'_>) -> Result<Self, Failure> {
        observer(Event::Reading);
        let subject = Arc::new(Subject::open_any(&load.options.infer.program, &load.options.arguments, observer)?);
        let program = subject.extracted(observer)?;
        Ok(Self {
            workspace: Workspace::open(&subject, &program, load.options.settings.jobs.unwrap_or_else(processors))?,
            subject,
            program,
        })
    }
}

impl Trials<'_> {
    pub(super) fn basis(&self, conflicts: &[Conflict]) -> Basis {
        let (subject, witness) = (self.original.subject.clone(), witness(&self.original.program, conflicts, self.ran));
        Basis { subject, overlay: Overlay::new(), is_timely: true, hangs: false, witness }
    }

    /// `conflicts` are those of the bugs that the edits are for.
    pub(super) fn judge(&self, overlay: &Overlay, conflicts: &[Conflict], edits: Edits) -> Result<Result<Accepted, Vec<Refusal>>, Failure> {
        let judged = || {
            let patched =
                self.original.workspace.compile(overlay, self.author.warnings())?.map_err(|why| refused(Rule::Declarations, why))?;
            self.is_in_time()?;
            (self.observer)(Event::Judging);
            let basis = &self.basis(conflicts);
            self.reader.judge(basis, &patched, overlay, |judge| {
                Trial { all: self, judge, basis, patched: &patched, overlay }.run(conflicts, edits)
            })?
        };
        match judged() {
            Ok(accepted) => Ok(Ok(accepted)),
            Err(Stop::Refused(refusals)) => Ok(Err(refusals)),
            Err(Stop::Failed(failure)) => Err(failure),
        }
    }

    fn is_in_time(&self) -> Result<(), Stop> {
        refuse(self.load.runner.is_over().then(|| Refusal::new(Rule::NotJudged, "was not judged in time; raise --timeout")))
    }
}

struct Trial<'a> {
    all: &'a Trials<'a>,
    judge: &'a Judge<'a>,
    basis: &'a Basis,
    patched: &'a Subject,
    overlay: &'a Overlay,
}

impl Trial<'_> {
    fn run(&self, conflicts: &[Conflict], edits: Edits) -> Result<Accepted, Stop> {
        let (&Trials { load, author, observer, .. }, mut shown) = (self.all, Shown::default());
        (shown.warnings, shown.lookalikes) = (self.read()?, self.judge.lookalikes());
        let (versions, mut runs) = ([&self.basis.subject.linked[..], &self.patched.linked], Runs::default());
        let builds = load.patched(versions).map_err(|failure| refused(Rule::Declarations, unlinked(&failure)))?;
        let fails =
            |runs: &Runs| runs.failure().map(|how| Refusal::new(Rule::Failure, format!("fails run {} of the load ({how})", runs.count())));
        let mut paused = None;
        if edits == Edits::Complete {
            load.runner.passes(&builds, &mut runs, load.runner.share, observer)?;
            refuse(fails(&runs))?;
            paused = load.with_pauses(versions, &runs, observer)?;
            if let Some(how) = paused.filter(|&how| how != Ending::Passed) {
                return Err(refused(Rule::Failure, format!("fails the load ({how}) if threads pause after they unlock")));
            }
        }
        self.all.is_in_time()?;
        let (recorded, program) = (joined(load.record_patched(versions, runs.time(), observer)?), self.patched.extracted(observer)?);
        self.all.is_in_time()?;
        refuse(self.judge.race_left(&witness(&program, &recorded.conflicts, &recorded.ran)))?;
        let race = race_left([(&self.all.original.program, conflicts), (&program, &recorded.conflicts)]);
        // A given patch does not say which of the load's races it is for.
        refuse(race.clone().filter(|_| author == Author::Atomfix))?;
        shown.warnings.extend(race);
        if edits == Edits::Partial {
            return Ok(Accepted { program, shown, verification: None });
        }
        self.cover(&recorded.ran, &mut shown)?;

        let mut before = load.original.clone();
        load.runner.confirm([&Vec::new(), &builds], [&mut before, &mut runs], observer)?;
        refuse(fails(&runs))?;
        if !runs.show_repair_of(&before) {
            let why =
                format!("passes {}, which may be chance; raise --timeout, or make the load fail more often", counted(runs.count(), "run"));
            return Err(refused(Rule::NotJudged, why));
        }
        shown.clients.insert(0, Client::new(ClientKind::Test, "the load", runs.count() as u64));
        shown.left_out.extend(paused.is_none().then(|| "the whole load with pauses after unlocks, which was too slow".to_owned()));
        shown.left_out.extend(recorded.ran.is_empty().then(|| "the search for data races, since the recording was empty".to_owned()));
        shown.left_out.push("generated scenarios and overlapped calls".to_owned());
        Ok(Accepted { program, verification: Some(self.verification([&before, &runs], &shown)), shown })
    }

    /// The rules that run nothing. Returns their warnings.
    fn read(&self) -> Result<Vec<Refusal>, Stop> {
        let (Trials { reader, author, original, .. }, mut findings) = (self.all, self.judge.findings());
        refuse(author.refusals(&mut findings))?;
        self.all.is_in_time()?;
        let (version, texts, paths) =
            ((self.patched, self.overlay), [&self.basis.overlay, self.overlay], Vec::from_iter(self.overlay.keys()));
        let unemitted = self.judge.unemitted().map(|templates| reader.unemitted(self.basis, version, texts, &paths, templates));
        let mut findings = unemitted.transpose()?.flatten().unwrap_or(findings);
        refuse(author.refusals(&mut findings))?;
        refuse(findings.unresolved)?;
        refuse(original.workspace.broken_branch(self.overlay)?.map(|why| Refusal::new(Rule::Declarations, why)))?;
        if *author == Author::Atomfix {
            refuse(other_builds::check((reader, &original.workspace), self.judge, self.basis, version, &|| {
                self.all.load.runner.is_over()
            })?)?;
        }
        self.all.is_in_time().map(|()| findings.suspicions)
    }

    /// Runs the other tests, and asks which lines neither they nor the load have reached.
    fn cover(&self, ran: &BTreeSet<SiteKey>, shown: &mut Shown) -> Result<(), Stop> {
        let testable = Vec::from_iter(shown.warnings.iter().filter(|own| matches!(own.rule, Rule::Coverage | Rule::Order)).cloned());
        let mut lines = Lines::new(self.patched, self.judge.changed());
        lines.watch(self.patched, &testable);
        lines.add(self.patched, std::iter::once(ran.iter().map(|&site| Record::Call(ThreadId(0), site)).collect()))?;
        match self.other_tests(shown, &mut lines) {
            Ok(refusal) => refuse(refusal)?,
            Err(failure) => shown.left_out.push(format!("the other tests, since {}", failure.what)),
        }
        [shown.lines_run, shown.lines_not_run] = lines.split();
        let blind = match self.all.author {
            Author::Atomfix => lines.rewritten_blindly().zip(Some("adds more than a guard to")),
            Author::Other => testable.iter().find_map(|own| lines.untested(own)).zip(Some("may be wrong in")),
        };
        refuse(
            blind.map(|(line, what)| Refusal::new(Rule::NotJudged, format!("{what} code that was not seen to run")).at(vec![line.clone()])),
        )
    }

    fn other_tests(&self, shown: &mut Shown, lines: &mut Lines) -> Result<Option<Refusal>, Failure> {
        let (Load { options, runner, .. }, observer) = (self.all.load, &without_warnings(self.all.observer));
        if Suite::around(&self.patched.program, &options.arguments, options.stop).others.is_empty() {
            return Ok(None);
        }
        let time = runner.share.min(runner.time_left() / 3);
        let (rounds, concerned, mut made) =
            (&Rounds::strict(options.settings, time, observer), self.judge.concerned(), Temporary::default());
        let conditions = rounds.conditions(&options.arguments, &options.surroundings, time, options.stop);
        let gated = conditions.runner(self.patched.clone(), Build::Original)?;
        made.add(&gated.gated);
        others::check(
            (self.basis, &concerned.changed),
            (&gated, self.overlay),
            conditions,
            (shown, lines, &mut Overlaps::new(&concerned, conditions)),
        )
    }

    fn verification(&self, [before, after]: [&Runs; 2], shown: &Shown) -> String {
        let first = format!(
            "Verified by atomfix under a stress load on real threads; no schedules of it were explored. The patched source compiles without a \
             new warning. The load failed {} of {} before, and 0 of {} after (median {:.2} s).",
            before.failed(),
            counted(before.count(), "run"),
            after.count(),
            after.time().as_secs_f64(),
        );
        let is_source =
            |path: &String| self.all.original.program.functions.iter().any(|own| path.ends_with(own.module.trim_start_matches(['.', '/'])));
        let is_stale = self.patched.own().is_library() && !self.overlay.keys().all(is_source);
        let header = is_stale.then(|| "The load was not rebuilt with the edited header.".to_owned());
        Vec::from_iter([first].into_iter().chain(header).chain(sentences(shown))).join(" ")
    }
}

/// A data race after a patch, in a function that had one of the conflicts before it.
fn race_left([(old, before), (new, after)]: [(&Program, &[Conflict]); 2]) -> Option<Refusal> {
    let [old_sites, new_sites] = [old, new].map(Program::sites);
    let had = before.iter().flat_map(Conflict::sites).filter_map(|site| Some(old.function(old_sites.get(&site)?.0).call_name()));
    let (had, racing) = (BTreeSet::from_iter(had), after.iter().filter(|own| own.is_race()).flat_map(Conflict::sites));
    let mut places = racing.filter_map(|site| new_sites.get(&site)).map(|&(function, node)| (new.function(function), node));
    let (function, node) = places.find(|(function, _)| had.contains(&function.call_name()))?;
    let line = function.node(node).source.0.last().map(|own| Line::new(&own.file, own.line, readable(&function.name)));
    Some(Refusal::new(Rule::Failure, "leaves a data race under the load").at(Vec::from_iter(line)))
}
