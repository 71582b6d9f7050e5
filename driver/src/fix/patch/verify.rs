//! Builds a version of the sources, has the judge read it, and explores it until it fails or has been searched enough.

use std::cell::{OnceCell, RefCell};

use explorer::protocol::found::FoundFailure;
use explorer::protocol::setup::End;
use explorer::runner::watch::Explored;
use judge::{Findings, Refusal, Rule};
use model::ids::ThreadId;
use model::plan::Lock;
use model::report::{Build, FailureKind};
use report::bugs::Shown;

use super::reading::{Basis, Reader};
use super::workspace::{Overlay, Warnings, Workspace, unlinked};
use crate::base::error::Failure;
use crate::check::budget::Budget;
use crate::check::causes::{Class, Classes};
use crate::check::exploration::{is_failure, without_cuts};
use crate::check::runner::Runner;
use crate::check::verdict::timing;
use crate::repair::progress::Judge;
use crate::repair::searches::{Conditions, EFFORT, Failing, Goal};

/// What stays the same during a search.
pub(super) struct Verifier<'a> {
    pub(super) workspace: &'a Workspace,
    pub(super) reader: Reader<'a>,
    pub(super) author: Author,
    pub(super) conditions: Conditions<'a>,
    pub(super) goal: Goal,
    /// Those of the plan, which say where to look.
    pub(super) repairs: Vec<&'a Lock>,
}

/// Who wrote a patch.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Author {
    /// Its own patches are held to more, since nobody has thought about them.
    Atomfix,
    Other,
}

impl Author {
    pub(super) fn warnings(self) -> Warnings {
        if self == Self::Atomfix { Warnings::Common } else { Warnings::Own }
    }

    /// Takes out the findings that refuse a patch before it has run.
    pub(super) fn refusals(self, Findings { faults, suspicions, unresolved }: &mut Findings) -> Vec<Refusal> {
        let doubts = [suspicions, unresolved].into_iter().filter(|_| self == Self::Atomfix);
        [faults].into_iter().chain(doubts).flat_map(std::mem::take).collect()
    }
}

/// The program with some edits.
pub(super) struct Version<'a> {
    pub(super) runner: Runner<'a>,
    pub(super) overlay: Overlay,
    /// What its searches count as a failure.
    pub(super) goal: Goal,
    /// What was asked of it beyond its searches.
    pub(super) shown: RefCell<Shown>,
    /// Up to its first failure.
    pub(super) explored: Explored,
    /// Beyond it, once that was needed.
    whole: OnceCell<Explored>,
    pub(super) cuts: Cuts,
}

/// The executions of a version's searches that hit a limit: of each search, the first at each place.
pub(super) type Cuts = RefCell<Vec<FoundFailure>>;

impl<'a> Version<'a> {
    pub(super) fn new(runner: Runner<'a>, overlay: Overlay, goal: Goal, explored: Explored) -> Self {
        Self { runner, overlay, goal, shown: RefCell::default(), explored, whole: OnceCell::new(), cuts: Cuts::default() }
    }

    /// Its longest exploration so far.
    pub(super) fn searched(&self) -> &Explored {
        self.whole.get().unwrap_or(&self.explored)
    }
}

impl Drop for Version<'_> {
    /// Builds of patched sources are of no further use.
    fn drop(&mut self) {
        if !self.overlay.is_empty() {
            self.runner.gated.remove();
        }
    }
}

impl<'a> Verifier<'a> {
    /// The version with an overlay, explored to its first failure; or the rules that it breaks. It took `first` executions to find the
    /// failure that it is for.
    pub(super) fn searched(&self, basis: &Basis, overlay: Overlay, first: u64) -> Result<Result<Version<'a>, Vec<Refusal>>, Failure> {
        let refused = |why: String| Ok(Err(vec![Refusal::new(Rule::Declarations, why)]));
        let subject = match self.workspace.compile(&overlay, self.author.warnings())? {
            Ok(subject) => subject,
            Err(why) => return refused(why),
        };
        let (refusals, edits_wait) =
            self.reader.judge(basis, &subject, &overlay, |judge| (self.author.refusals(&mut judge.findings()), judge.edits_wait()))?;
        if !refusals.is_empty() {
            return Ok(Err(refusals));
        }
        let runner = match self.conditions.runner(subject, Build::Original) {
            Ok(runner) => runner,
            Err(failure) => return refused(unlinked(&failure)),
        };
        let cuts = Cuts::default();
        let explored = || {
            let explored = self.search((&runner, &cuts), self.goal, first)?;
            if basis.is_timely && !edits_wait && self.is_only_impatient(&runner, &explored, first)? {
                return Ok((Goal::TimelyFailures, self.search((&runner, &cuts), Goal::TimelyFailures, first)?));
            }
            Ok((self.goal, explored))
        };
        let version = explored().map(|(goal, explored)| Version::new(runner, overlay, goal, explored));
        Ok(version.inspect(|version| version.cuts.swap(&cuts)).map_err(|failure| vec![unexplored(&failure)]))
    }

    fn search(&self, build: (&Runner<'a>, &Cuts), goal: Goal, first: u64) -> Result<Explored, Failure> {
        let explored = self.seek(build, goal, End::FirstFailure, self.conditions.outlasting(first))?;
        if !explored.found.failures.is_empty() || self.is_thorough(&explored, first) || self.conditions.is_over() {
            return Ok(explored);
        }
        // The next candidate is a worse one and would need as long, so this one gets the time that is left.
        self.seek(build, goal, End::FirstFailure, self.conditions.rounds.until_deadline(first.saturating_mul(EFFORT).max(1)))
    }

    /// As in `check`, an execution that is cut is no failure. It is judged later.
    pub(super) fn seek(&self, (runner, cuts): (&Runner<'a>, &Cuts), goal: Goal, end: End, budget: Budget) -> Result<Explored, Failure> {
        let explored = self.conditions.rounds.seek(runner, goal, end, budget)?;
        cuts.borrow_mut().extend(explored.found.failures.iter().filter(|found| !is_failure(found)).cloned());
        Ok(without_cuts(explored))
    }

    /// Whether a version fails, but only by the test's own checks and only after a long stall. A crash or a hang counts in any case.
    fn is_only_impatient(&self, runner: &Runner<'a>, explored: &Explored, first: u64) -> Result<bool, Failure> {
        Ok(is_impatient(runner, explored)?
            && is_impatient(runner, &self.seek((runner, &Cuts::default()), self.goal, End::Strategy, self.conditions.outlasting(first))?)?)
    }

    /// An exploration that goes on after a failure.
    pub(super) fn whole<'v>(&self, version: &'v Version<'a>, bound: Budget) -> Result<&'v Explored, Failure> {
        if version.whole.get().is_none() && !version.explored.found.failures.is_empty() {
            let _ = version.whole.set(self.seek((&version.runner, &version.cuts), version.goal, End::Strategy, bound)?);
        }
        Ok(version.searched())
    }

    pub(super) fn is_thorough(&self, explored: &Explored, first: u64) -> bool {
        let is_long = !explored.timed_out || explored.executions >= first.saturating_mul(EFFORT);
        is_long && explored.counts.schedules > 0 && !self.conditions.is_stopped()
    }

    /// The failures that a version has shown so far. Lines differ between versions, so a failure's place is its assertion or its function.
    pub(super) fn failures<'v>(&self, version: &'v Version<'a>) -> Result<Vec<Failing<'v>>, Failure> {
        if version.explored.found.failures.is_empty() {
            return Ok(Vec::new());
        }
        let program = version.runner.subject.extracted(self.conditions.observer)?;
        let sites = program.sites();
        let function = |found: &FoundFailure| Some(program.function(sites.get(&found.site?)?.0).name.clone());
        let failing = |explored: &'v Explored, found: &'v FoundFailure| {
            let place = if found.kind == FailureKind::Assert { found.message.clone() } else { function(found).unwrap_or_default() };
            Failing { class: (found.kind, place), found, explored }
        };
        let explorations = std::iter::once(&version.explored).chain(version.whole.get());
        Ok(explorations.flat_map(|explored| explored.found.failures.iter().map(move |found| failing(explored, found))).collect())
    }

    pub(super) fn classes(&self, version: &Version<'a>) -> Result<Classes, Failure> {
        self.left(version).map(Classes::from_iter)
    }
}

impl<'a> Judge for Verifier<'a> {
    type Build = Version<'a>;
    type Class = Class;

    fn left(&self, version: &Version<'a>) -> Result<Vec<Class>, Failure> {
        Ok(self.failures(version)?.into_iter().map(|failing| failing.class).collect())
    }

    fn is_stopped(&self) -> bool {
        self.conditions.is_stopped()
    }

    fn is_over(&self) -> bool {
        self.conditions.is_over()
    }
}

/// Whether a search has found failures, and each is a check of the test's that fails only after a long stall.
pub(super) fn is_impatient(runner: &Runner<'_>, explored: &Explored) -> Result<bool, Failure> {
    for found in &explored.found.failures {
        // An assertion on another thread is as likely that of the code under test, and the bug itself.
        let is_check = found.kind == FailureKind::ExitStatus || (found.kind == FailureKind::Assert && found.thread == Some(ThreadId(0)));
        if !is_check || !timing::needs_long_stall(runner, explored, found)? {
            return Ok(false);
        }
    }
    Ok(!explored.found.failures.is_empty())
}

/// An error in the search of one candidate rejects it, and costs no other its turn.
pub(super) fn unexplored(failure: &Failure) -> Refusal {
    Refusal::new(Rule::Failure, format!("cannot be explored: {}", failure.what))
}

pub(super) fn too_brief() -> Refusal {
    Refusal::new(Rule::Failure, "was explored too briefly to tell; run `atomfix fix` with a longer --timeout")
}
