//! Widens a repair until the load passes, takes away what it does not need, and confirms the rest.

use std::cmp::Reverse;
use std::time::{Duration, Instant};

use inference::load::Repair;
use model::delays::Delays;
use profiler::perturb::Seed;
use profiler::run::Ending;

use super::candidate::{Candidate, Proposal, Workshop, has_locks};
use super::outcome::{Attempt, Hotfix, Verdict};
use super::recognized::{Load, MOST_EXPLORED, RECORDED};
use super::recorder::Recorder;
use super::runner::patience;
use crate::base::error::{Cause, Failure};
use crate::base::event::{Event, Observer, without_warnings};
use crate::build::witnessed::is_outdated;
use crate::fix;
use crate::harden::Hardened;

/// A candidate's first runs may take this part of a step's time. A failing one may hang, and nothing says yet how long a run should take.
const FIRST_PATIENCE: u32 = 3;
/// A recorded run may take so many times as long as a plain one, to get as far.
const RECORDER_SLOWDOWN: u32 = 10;

struct Search<'a> {
    load: &'a mut Load,
    workshop: Workshop,
    /// All that were planned.
    proposed: Vec<Proposal>,
    /// Those that were built.
    candidates: Vec<Candidate>,
    /// The longest failing run whose build was recorded.
    recorded_until: Duration,
    observer: Observer<'a>,
}

/// Writes the best hardened file that the time allows, and stores its repairs unless they have failed.
pub fn repair(load: &mut Load, observer: Observer<'_>) -> Result<Hotfix, Failure> {
    let (workshop, recorded_until) = (Workshop::open(load, observer)?, load.original.time());
    let mut search = Search { load, workshop, proposed: Vec::new(), candidates: Vec::new(), recorded_until, observer };
    match search.run() {
        Ok(()) => {}
        // The signal that asks us to stop also ends the compiler.
        Err(_) if search.load.options.interrupt.requested() => {}
        Err(failure) if search.best().is_some() => observer(Event::Warning(&format!("the search ended early: {}", failure.what))),
        Err(failure) => return Err(failure),
    }
    let (was_stopped, best) = (search.load.runner.is_over(), search.best());
    let mut others = Vec::from_iter((0..search.candidates.len()).map(|n| search.attempt(n)));
    let written = best.map(|best| search.write(best).map(|hardened| (others.remove(best), hardened))).transpose()?;
    others.retain(|attempt| attempt.runs.count() > 0);
    Ok(Hotfix { original: search.load.original.clone(), written, others, was_stopped })
}

impl Search<'_> {
    fn run(&mut self) -> Result<(), Failure> {
        if self.widen()? || self.wait_longer()? {
            return Ok(());
        }
        match self.best().filter(|&best| self.verdict(best) == Verdict::Hidden) {
            Some(best) => self.confirm(best).map(drop),
            None => self.explore(),
        }
    }

    /// Returns whether a candidate has passed. One that gets further than the recordings did is recorded, since another bug may lie there.
    fn widen(&mut self) -> Result<bool, Failure> {
        'evidence: loop {
            let known = self.candidates.len();
            for proposal in self.workshop.proposals(self.load, self.observer) {
                let Some(n) = self.add(proposal)? else { continue };
                if self.screen(n, self.first_limit())? && self.settle(n)? {
                    return Ok(true);
                }
                if self.candidates[n].runs.longest() > self.recorded_until * 2 && self.record(n)? {
                    continue 'evidence;
                }
            }
            if self.candidates.len() == known || !self.record(self.candidates.len() - 1)? {
                return Ok(false);
            }
        }
    }

    fn first_limit(&self) -> Duration {
        (self.load.runner.share / FIRST_PATIENCE).max(patience(self.load.original.time()))
    }

    /// Gives the candidates whose first run did not end the time that is left.
    fn wait_longer(&mut self) -> Result<bool, Failure> {
        for n in 0..self.candidates.len() {
            let (runs, limit) = (&self.candidates[n].runs, self.load.runner.time_left() / 2);
            if runs.count() == 1 && runs.failure() == Some(Ending::TimedOut) && limit > runs.longest() * 2 {
                self.candidates[n].runs = Default::default();
                if self.screen(n, limit)? && self.settle(n)? {
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }

    /// No lock helps against an order violation. A search may find its constraint, which the load then judges.
    fn explore(&mut self) -> Result<(), Failure> {
        if !self.load.is_explorable || self.load.runner.is_over() {
            return Ok(());
        }
        let (output, timeout) = (self.workshop.new_path(self.load), self.load.runner.time_left() / 2);
        let options = fix::Options { output, timeout, ..self.load.options.clone() };
        match fix(&options, &without_warnings(self.observer)) {
            Ok(fixed) if fixed.added.is_empty() => {}
            Ok(_) => {
                (self.workshop, self.proposed) = (Workshop::open(self.load, self.observer)?, Vec::new());
                if let Some(n) = self.add(vec![Repair::default(); self.load.files.len()])? {
                    self.confirm(n)?;
                }
            }
            // A short test that nothing lets pass is rather wrong than a load.
            Err(failure) if failure.cause == Cause::Usage && self.load.events <= MOST_EXPLORED => return Err(failure),
            Err(failure) if failure.cause == Cause::Usage => {}
            Err(failure) => (self.observer)(Event::Warning(&format!("the load could not be explored: {}", failure.what))),
        }
        Ok(())
    }

    /// Builds a proposal, unless an earlier one had the same locks.
    fn add(&mut self, proposal: Proposal) -> Result<Option<usize>, Failure> {
        if self.load.runner.is_over() || self.proposed.contains(&proposal) {
            return Ok(None);
        }
        self.proposed.push(proposal.clone());
        let planned = self.workshop.plan(self.load, proposal, self.observer)?;
        let Some(mut new) = planned.filter(|new| !self.load.runner.is_over() && self.candidates.iter().all(|old| !old.is_like(new))) else {
            return Ok(None);
        };
        (self.observer)(Event::Trying { constraint: &new.title(), failure: "the load fails" });
        self.workshop.build(self.load, &mut new, self.observer)?;
        self.candidates.push(new);
        Ok(Some(self.candidates.len() - 1))
    }

    /// Whether a candidate passes a plain run, and one in which threads pause after they release its locks. A lock that is too narrow
    /// can pass the first, since a thread usually gets it back before any other.
    fn screen(&mut self, n: usize, limit: Duration) -> Result<bool, Failure> {
        let (runner, candidate) = (&self.load.runner, &mut self.candidates[n]);
        if !runner.passes(&candidate.builds, &mut candidate.runs, limit, self.observer)? {
            return Ok(false);
        }
        let builds = self.workshop.instrumented(self.load, candidate, self.observer)?;
        let locked = builds.into_iter().zip(&candidate.decisions).filter_map(|(build, own)| has_locks(own).then_some(build));
        (self.observer)(Event::RunningLoad { build: "the repair and pauses", run: 1 });
        let paused = runner.slowed(&Vec::from_iter(locked), &candidate.runs, self.observer)?;
        candidate.fails_with_pauses = paused.is_some_and(|ending| ending != Ending::Passed);
        Ok(!candidate.fails_with_pauses)
    }

    /// Narrows a candidate that has passed. Returns whether the result, or else the candidate itself, goes on passing.
    fn settle(&mut self, wide: usize) -> Result<bool, Failure> {
        let (started, share, mut narrow) = (Instant::now(), self.load.runner.share, wide);
        for file in 0..self.load.files.len() {
            for cut in self.candidates[wide].proposal[file].cuts() {
                let mut proposal = self.candidates[narrow].proposal.clone();
                proposal[file].cut(cut);
                if started.elapsed() < share
                    && self.load.runner.time_left() > share * 2
                    && let Some(n) = self.add(proposal)?
                    && self.screen(n, patience(self.candidates[wide].runs.longest()))?
                {
                    narrow = n;
                }
            }
        }
        Ok(self.confirm(narrow)? || (narrow != wide && self.confirm(wide)?))
    }

    fn confirm(&mut self, n: usize) -> Result<bool, Failure> {
        let Candidate { builds, runs, .. } = &mut self.candidates[n];
        self.load.runner.confirm(builds, [&mut self.load.original, runs], self.observer)?;
        Ok(runs.failed() == 0)
    }

    /// Records the load with a candidate's locks. Returns whether that shows anything new.
    fn record(&mut self, n: usize) -> Result<bool, Failure> {
        if self.load.runner.is_over() {
            return Ok(false);
        }
        let candidate = &self.candidates[n];
        let builds = self.workshop.instrumented(self.load, candidate, self.observer)?;
        let Load { files, runner, options, events, .. } = &mut *self.load;
        let unlocked = files.iter().zip(&candidate.decisions).filter(|(_, own)| !has_locks(own)).map(|(file, _)| file);
        self.recorded_until = self.recorded_until.max(candidate.runs.longest());
        let limit = (RECORDED + candidate.runs.longest() * RECORDER_SLOWDOWN).min(runner.share / 2);
        let recording =
            Recorder::new(runner, &builds, unlocked)?.record(files, (Delays::Full, Seed(options.settings.seed)), limit, self.observer)?;
        *events = recording.events.max(*events);
        Ok(recording.has_news)
    }

    fn verdict(&self, n: usize) -> Verdict {
        match &self.candidates[n] {
            Candidate { runs, .. } if runs.failed() > 0 || runs.count() == 0 => Verdict::Left,
            Candidate { fails_with_pauses: true, .. } => Verdict::Hidden,
            Candidate { runs, .. } if runs.show_repair_of(&self.load.original) => Verdict::Repaired,
            _ => Verdict::TooFewRuns,
        }
    }

    fn attempt(&self, n: usize) -> Attempt {
        Attempt { title: self.candidates[n].title(), runs: self.candidates[n].runs.clone(), verdict: self.verdict(n) }
    }

    /// Of those that have passed a run. One that was only screened does not beat one that has passed more often and then failed.
    fn best(&self) -> Option<usize> {
        let passed = |n: usize| self.candidates[n].runs.passed();
        (0..self.candidates.len()).filter(|&n| passed(n) > 0).max_by_key(|&n| (passed(n) > 1, Reverse(self.verdict(n)), passed(n)))
    }

    fn write(&self, n: usize) -> Result<Hardened, Failure> {
        let Candidate { proposal, decisions, .. } = &self.candidates[n];
        let files = self.load.files.iter().map(|file| (&file.project, &file.linked));
        let hardened = fix::write_files(&Vec::from_iter(files), decisions.clone(), &self.load.options.output, self.observer)?;
        let failure = format!("a load fails ({})", self.load.original.failure().unwrap_or(Ending::Passed));
        for (file, repair) in self.load.files.iter().zip(proposal).filter(|_| self.verdict(n) <= Verdict::TooFewRuns) {
            let new =
                repair.witnesses.iter().map(|witness| inference::witness::StoredWitness { failure: failure.clone(), ..witness.clone() });
            file.project.add_to_load(file.seen.clone())?;
            file.project.change_witnesses(|known| {
                known.retain(|old| repair.witnesses.is_empty() || !is_outdated(&file.program, old));
                known.extend(new);
            })?;
        }
        Ok(hardened)
    }
}
