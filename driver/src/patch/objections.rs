//! What can still speak against a patch once a search no longer finds its failure. The cheapest question comes first.

use explorer::target::setup::End;
use judge::{Refusal, Rule};
use model::report::FailureKind;
use report::patch::{Code, Observed};

use super::reading::{self, Basis};
use super::verify::{Verifier, Version, unexplored};
use super::workspace::Overlay;
use super::{harm, others};
use crate::base::error::Failure;
use crate::base::event::Event;
use crate::base::wording::{counted, readable};
use crate::check::conclusion;
use crate::check::explanation::Explanation;
use crate::fix::searches::Goal;

impl<'a> Verifier<'a> {
    /// Why a version is no verified patch of the `earlier` one.
    pub(super) fn objection(&self, basis: &Basis, version: &Version<'a>, earlier: &Version<'a>) -> Result<Option<Refusal>, Failure> {
        let (threads, needed) = (version.searched().threads, earlier.explored.threads);
        if threads < needed && threads < 2 {
            return Ok(Some(Refusal::new(Rule::Concurrency, "leaves the test with one thread")));
        }
        if let Some(refusal) = self.harm(version, earlier)? {
            return Ok(Some(refusal));
        }
        (self.conditions.observer)(Event::Judging);
        if let Some(refusal) = self.beyond_the_test(basis, version)? {
            return Ok(Some(refusal));
        }
        (self.conditions.observer)(Event::Judging);
        if let Some(why) = self.workspace.broken_branch(&version.overlay)? {
            return Ok(Some(Refusal::new(Rule::Declarations, why)));
        }
        Ok(others::check(&basis.subject, &version.runner, &version.overlay, self.conditions)?.map(|tried| version.others.set(tried)).err())
    }

    /// A fault in a function that the program does not call, or a data race on the data that a patch protects.
    fn beyond_the_test(&self, basis: &Basis, version: &Version<'a>) -> Result<Option<Refusal>, Failure> {
        let runner = &version.runner;
        self.reader.judge(basis, &runner.subject, &version.overlay, |judge| {
            let unemitted = judge.unemitted().map(|templates| self.reader.unemitted(basis, &runner.subject, &version.overlay, templates));
            let unemitted = unemitted.transpose()?.flatten();
            if unemitted.is_some() || !judge.protects_data() {
                return Ok(unemitted);
            }
            let explored =
                self.conditions.rounds.seek(runner, Goal::DataRacesToo, End::Strategy, self.conditions.rounds.quarter_round())?;
            let mut races = explored.found.failures.iter().filter(|found| found.kind == FailureKind::DataRace).peekable();
            Ok(match races.peek() {
                None => None,
                Some(_) => judge.race_left(&reading::witness(
                    self.conditions.rounds,
                    runner,
                    races.map(|race| Explanation::of(runner, &explored, race)),
                )?),
            })
        })?
    }

    /// What makes a version worse than an earlier one, though it has no failure of a new class. A new deadlock can have the class of an
    /// old one, and hide every other failure.
    fn harm(&self, version: &Version<'a>, earlier: &Version<'a>) -> Result<Option<Refusal>, Failure> {
        let (explored, runner) = (version.searched(), &version.runner);
        let why = harm::by_counts(explored.counts, earlier.searched().counts);
        if why.is_some() || explored.found.failures.is_empty() {
            return Ok(why.map(|why| Refusal::new(Rule::Failure, why)));
        }
        let (program, sources) = (runner.subject.extracted(self.conditions.observer)?, self.workspace.sources(&version.overlay)?);
        let (code, original) = (Code::new(&program, &sources, readable), self.workspace.sources(&Overlay::new())?);
        // Replaying a cut execution would take as long again.
        for found in explored.found.failures.iter().filter(|found| found.kind != FailureKind::StepLimit) {
            let (explanation, mut observed) = (Explanation::of(runner, explored, found), Observed::default());
            match explanation.trace() {
                Ok(trace) => observed.add_failing(&code, trace, explanation.critical()),
                Err(failure) => return Ok(Some(unexplored(&failure))),
            }
            if let Some(function) = observed.blamed_edit(&code, &original, found.kind, found.thread) {
                return Ok(Some(Refusal::new(
                    Rule::Failure,
                    format!("fails ({}) at or under the lock that it adds to {function}", found.kind),
                )));
            }
        }
        Ok(None)
    }

    /// What was checked of a verified version, for its commit message.
    pub(super) fn verification(&self, version: &Version<'a>) -> String {
        let (explored, others) = (version.searched(), version.others.get());
        let result = match (version.explored.found.failures.is_empty(), version.goal) {
            (false, _) => "neither this failure nor a new one",
            (true, Goal::Failures) => "no failure",
            (true, Goal::DataRacesToo) => "no failure and no data race",
            (true, Goal::TimelyFailures) => "no failure, unless a timer fires early",
        };
        let passed = (others.passed > 0).then(|| format!(" It also passes {}.", counted(others.passed, "other test")));
        let left = (others.left > 0).then(|| {
            format!(
                " {} not run.",
                if others.left == 1 { "1 other test was".to_owned() } else { format!("{} other tests were", others.left) }
            )
        });
        format!(
            "Verified by atomfix: the patched source compiles without a new warning, breaks none of the rules for other callers, and {} \
             search of {} finds {result}.{}",
            if conclusion::is_complete(&version.runner, explored) { "a complete" } else { "an incomplete" },
            counted(explored.counts.schedules, "schedule"),
            passed.into_iter().chain(left).collect::<String>()
        )
    }
}
