//! The checks that can still reject a patch after exploration no longer finds its failure. The cheapest runs first.

mod conditionals;

pub(super) mod other_builds;

use explorer::protocol::setup::End;
use explorer::runner::watch::Explored;
use judge::{Judge, Refusal, Rule};
use model::report::FailureKind;
use proposer::{Code, Observed};
use report::bugs::{Client, ClientKind, Shown};

use super::lines::Lines;
use super::overlapped::Overlaps;
use super::reading::{self, Basis};
use super::verify::{Author, Verifier, Version, too_brief, unexplored};
use super::workspace::Overlay;
use super::{generated, harm, others, races};
use crate::base::error::Failure;
use crate::base::event::Event;
use crate::base::starts::without_overlap;
use crate::base::wording::{counted, readable};
use crate::check::budget::Budget;
use crate::check::explanation::Explanation;
use crate::check::exploration::{cut, fails, replaying, steps};
use crate::check::runner::Runner;
use crate::repair::searches::{Goal, sample};

/// To see which changed lines run, so many executions of the test are traced before the other clients, and so many in all.
const FIRST_TRACED: usize = 4;
const MOST_TRACED: u64 = 48;
/// So many random schedules look for an endless loop.
const FAIR_SCHEDULES: u64 = 1000;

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
        self.reader.judge(basis, &version.runner.subject, &version.overlay, |judge| {
            let (mut shown, mut lines) = (Shown::default(), Lines::new(&version.runner.subject, judge.changed()));
            shown.clients.push(Client::new(ClientKind::Test, &version.runner.name(), version.searched().counts.schedules));
            let refusal = self.beyond_the_failure(judge, basis, [earlier, version], (&mut shown, &mut lines));
            ([shown.lines_run, shown.lines_not_run], shown.lookalikes) = (lines.split(), judge.lookalikes());
            version.shown.replace(shown);
            refusal
        })?
    }

    /// Compares all else that the two versions do.
    fn beyond_the_failure(
        &self,
        judge: &Judge<'_>,
        basis: &Basis,
        [earlier, version]: [&Version<'a>; 2],
        (shown, lines): (&mut Shown, &mut Lines),
    ) -> Result<Option<Refusal>, Failure> {
        let (conditions, Version { runner, overlay, .. }) = (self.conditions, version);
        let (texts, paths) = ([&basis.overlay, overlay], Vec::from_iter(overlay.keys()));
        let unemitted =
            judge.unemitted().map(|templates| self.reader.unemitted(basis, (&runner.subject, overlay), texts, &paths, templates));
        let mut findings = unemitted.transpose()?.flatten().unwrap_or_else(|| judge.findings());
        let fault = self.author.refusals(&mut findings).into_iter().next();
        // These would be bugs, and a client that runs their lines can show them.
        let testable: Vec<_> = findings.suspicions.iter().filter(|own| matches!(own.rule, Rule::Coverage | Rule::Order)).cloned().collect();
        lines.watch(&runner.subject, &testable);
        shown.warnings = findings.suspicions;
        if fault.is_some() {
            return Ok(fault);
        }
        if let Some(refusal) = self.endless([earlier, version], shown)? {
            return Ok(Some(refusal));
        }
        let explored = self.seek_races(runner, conditions.rounds.quarter_round())?;
        if let Some(refusal) = self.race(judge, [earlier, version], &explored)? {
            return Ok(Some(refusal));
        }
        (conditions.observer)(Event::Judging);
        if let Some(why) = self.workspace.broken_branch(overlay)? {
            return Ok(Some(Refusal::new(Rule::Declarations, why)));
        }
        if self.author == Author::Atomfix
            && let Some(refusal) = other_builds::check((&self.reader, self.workspace), judge, basis, (&runner.subject, overlay), &|| {
                conditions.rounds.has_ended()
            })?
        {
            return Ok(Some(refusal));
        }
        let seeds = (0..MOST_TRACED).take_while(|&number| number == 0 || !conditions.is_over());
        let mut traces = seeds.filter_map(|number| sample(runner, &explored, conditions.rounds.seed.wrapping_add(number)).ok()?);
        let first: Vec<_> = traces.by_ref().take(FIRST_TRACED).collect();
        lines.add(&runner.subject, first.iter().cloned())?;
        let concerned = judge.concerned();
        let mut overlaps = Overlaps::new(&concerned, conditions);
        if let Some(refusal) = others::check((basis, &concerned.changed), (runner, overlay), conditions, (shown, lines, &mut overlaps))? {
            return Ok(Some(refusal));
        }
        if conditions.rounds.has_ended() {
            return Ok(Some(too_brief()));
        }
        (conditions.observer)(Event::Judging);
        if let Some(refusal) = generated::check(judge, basis, ((runner, overlay), &first), conditions, (shown, lines))? {
            return Ok(Some(refusal));
        }
        if !runner.has_clients()
            && let Some(refusal) =
                overlaps.check([&basis.subject, &runner.subject], without_overlap(conditions.arguments), conditions.surroundings, false)
        {
            return Ok(Some(refusal));
        }
        overlaps.conclude(shown);
        if conditions.is_stopped() || conditions.rounds.has_ended() {
            return Ok(Some(too_brief()));
        }
        lines.add(&runner.subject, traces)?;
        let blind = match self.author {
            Author::Atomfix => lines.rewritten_blindly().zip(Some("adds more than a guard to code that no test or scenario ran")),
            Author::Other => testable
                .iter()
                .find_map(|own| lines.untested(own))
                .zip(Some("may be wrong in code that no test or scenario ran; reach it from a test")),
        };
        let blind = blind.map(|(line, why)| Refusal::new(Rule::NotJudged, why).at(vec![line.clone()]));
        Ok(findings.unresolved.into_iter().next().or(blind))
    }

    /// An unfair schedule keeps any loop of retries going. So executions that hit the step limit only get a warning if they can still
    /// pass, or if the earlier version has some too, beside the failure that the patch is for.
    fn endless(&self, [earlier, version]: [&Version<'a>; 2], shown: &mut Shown) -> Result<Option<Refusal>, Failure> {
        let count = cut(version.searched());
        if count == 0 {
            return Ok(None);
        }
        let message = format!("leaves {} that hit the step limit", counted(count, "execution"));
        if !fails(&earlier.explored) {
            return Ok(Some(Refusal::new(Rule::Failure, message)));
        }
        if cut(&earlier.explored) == 0 && !self.are_only_starved(version)? && cut(self.whole(earlier, self.conditions.rounds.round())?) == 0
        {
            return Ok(Some(Refusal::new(
                Rule::NotJudged,
                format!("{message}, which no execution of the original does; it may add an endless loop"),
            )));
        }
        shown.warnings.push(Refusal::new(Rule::Failure, message));
        Ok(None)
    }

    /// Whether the executions that hit the step limit pass if they go on by the default schedule, in which a thread that sleeps or yields
    /// lets the others run. Only the first at each place is kept, so random schedules, which starve no thread, must end too.
    fn are_only_starved(&self, version: &Version<'a>) -> Result<bool, Failure> {
        let (rounds, cuts) = (self.conditions.rounds, version.cuts.borrow());
        let all_end = |explored: &Explored| explored.counts.schedules > 0 && cut(explored) == 0;
        for found in cuts.iter() {
            let rest = version.runner.search(&replaying(steps(found).to_vec(), None, version.searched().habits()))?;
            if !all_end(&rest) || fails(&rest) || rest.found.divergence.is_some() {
                return Ok(false);
            }
        }
        let fair = rounds.quarter_round().at_most(FAIR_SCHEDULES);
        Ok(!cuts.is_empty() && all_end(&rounds.seek(&version.runner, Goal::TimelyFailures, End::Strategy, fair)?))
    }

    /// A data race of the test that is new, or is on the data that the patch protects.
    fn race(&self, judge: &Judge<'_>, [earlier, version]: [&Version<'a>; 2], explored: &Explored) -> Result<Option<Refusal>, Failure> {
        let (rounds, runner) = (self.conditions.rounds, &version.runner);
        let mut races = explored.found.failures.iter().filter(|found| found.kind == FailureKind::DataRace).peekable();
        if judge.protects_data()
            && races.peek().is_some()
            && let Some(left) =
                judge.race_left(&reading::witness(rounds, runner, races.map(|race| Explanation::of(runner, explored, race)))?)
        {
            return Ok(Some(left));
        }
        let versions = [earlier, version].map(|own| (&own.runner, &own.overlay));
        races::added(
            versions,
            &judge.concerned().changed,
            explored,
            |last| self.conditions.outlasting(last),
            |budget| self.seek_races(&earlier.runner, budget),
        )
    }

    fn seek_races(&self, runner: &Runner<'_>, budget: Budget) -> Result<Explored, Failure> {
        self.conditions.rounds.seek(&runner.asking(runner.setup().unsimplified()), Goal::DataRacesToo, End::Strategy, budget)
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
}
