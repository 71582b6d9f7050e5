//! A load as the judge of repairs: builds each candidate, runs it, and keeps what the runs have shown.

use std::cmp::Reverse;
use std::time::Duration;

use profiler::run::Ending;

use super::candidate::{Candidate, Proposal, Workshop, has_locks};
use super::outcome::{Attempt, Verdict};
use super::recognized::{Load, RECORDED};
use super::recorder::Recorder;
use super::runner::is_late;
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::build::witnessed::is_outdated;
use crate::fix::stage::write_files;
use crate::harden::Hardened;
use crate::repair::progress::Judge;

pub(super) struct Trials<'a> {
    pub(super) load: &'a mut Load,
    pub(super) workshop: Workshop,
    /// All that were planned.
    pub(super) proposed: Vec<Proposal>,
    /// Those that were built.
    pub(super) candidates: Vec<Candidate>,
    pub(super) observer: Observer<'a>,
}

impl Judge for Trials<'_> {
    /// A candidate by its number, or else the original.
    type Build = Option<usize>;
    /// A run says only that the load has failed.
    type Class = ();

    fn left(&self, build: &Option<usize>) -> Result<Vec<()>, Failure> {
        Ok(if build.is_some_and(|n| self.passes(n)) { Vec::new() } else { vec![()] })
    }

    fn is_stopped(&self) -> bool {
        self.load.options.interrupt.requested()
    }

    fn is_over(&self) -> bool {
        self.load.runner.is_over()
    }
}

impl Trials<'_> {
    /// Builds a proposal, unless an earlier one had the same locks.
    pub(super) fn add(&mut self, proposal: Proposal) -> Result<Option<usize>, Failure> {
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

    /// Whether a candidate passes a plain run, one in which threads pause after they release its locks and before they wait, and one in
    /// which they pause within the pairs that it leaves. A lock that is too narrow, or on other data, can pass the first by its timing alone.
    pub(super) fn screen(&mut self, n: usize, limit: Duration) -> Result<bool, Failure> {
        let (runner, candidate) = (&self.load.runner, &mut self.candidates[n]);
        if !runner.passes(&candidate.builds, &mut candidate.runs, limit, self.observer)? {
            return Ok(false);
        }
        let builds = self.workshop.instrumented(self.load, candidate, self.observer)?;
        if self.load.needs_recorder {
            candidate.runs = Default::default();
            let recorder = Recorder::new(runner, &builds, candidate.unlocked(&self.load.files))?;
            if !runner.passes(&recorder, &mut candidate.runs, limit, self.observer)? {
                return Ok(false);
            }
        }
        let locked = builds.iter().cloned().zip(&candidate.decisions).filter_map(|(build, own)| has_locks(own).then_some(build));
        (self.observer)(Event::RunningLoad { build: "the repair and pauses", run: 1 });
        let paused = runner.slowed(&Vec::from_iter(locked), [&self.load.original, &candidate.runs], self.observer)?;
        candidate.fails_with_pauses = paused.is_some_and(|ending| ending != Ending::Passed);
        let places = candidate.uncovered(&self.load.files);
        if !candidate.fails_with_pauses && !places.is_empty() {
            let recorder = Recorder::new(runner, &builds, candidate.unlocked(&self.load.files))?;
            let ending = recorder.pause(&places, RECORDED * 2 + candidate.runs.longest(), self.observer)?;
            // The recorder slows the load, so only the original's own failure counts, and no limit of time.
            candidate.fails_with_pauses = ending.is_some_and(|own| !is_late(own) && self.load.original.failures.contains_key(&own));
        }
        Ok(!candidate.fails_with_pauses)
    }

    pub(super) fn confirm(&mut self, n: usize) -> Result<bool, Failure> {
        let (load, candidate, observer) = (&mut *self.load, &mut self.candidates[n], self.observer);
        if load.needs_recorder {
            let builds = [load.recording_builds(observer)?, self.workshop.instrumented(load, candidate, observer)?];
            let before = Recorder::new(&load.runner, &builds[0], load.files.iter())?;
            let after = Recorder::new(&load.runner, &builds[1], candidate.unlocked(&load.files))?;
            load.runner.confirm([&before, &after], [&mut load.original, &mut candidate.runs], observer)?;
        } else {
            load.runner.confirm([&Vec::new(), &candidate.builds], [&mut load.original, &mut candidate.runs], observer)?;
        }
        Ok(candidate.runs.failed() == 0)
    }

    /// Whether a candidate has run, and never failed.
    pub(super) fn passes(&self, n: usize) -> bool {
        self.verdict(n) <= Verdict::TooFewRuns
    }

    pub(super) fn verdict(&self, n: usize) -> Verdict {
        match &self.candidates[n] {
            Candidate { runs, .. } if runs.failed() > 0 || runs.count() == 0 => Verdict::Left,
            Candidate { fails_with_pauses: true, .. } => Verdict::Hidden,
            Candidate { runs, .. } if runs.show_repair_of(&self.load.original) => Verdict::Repaired,
            _ => Verdict::TooFewRuns,
        }
    }

    pub(super) fn attempt(&self, n: usize) -> Attempt {
        Attempt { title: self.candidates[n].title(), runs: self.candidates[n].runs.clone(), verdict: self.verdict(n) }
    }

    /// Of those that have passed a run. One that was only screened does not beat one that has passed more often and then failed.
    /// A correct program can fail under the recorder, so only a confirmed repair counts there.
    pub(super) fn best(&self) -> Option<usize> {
        let passed = |n: usize| self.candidates[n].runs.passed();
        (0..self.candidates.len())
            .filter(|&n| passed(n) > 0 && (!self.load.needs_recorder || self.verdict(n) == Verdict::Repaired))
            .max_by_key(|&n| (passed(n) > 1, Reverse(self.verdict(n)), passed(n)))
    }

    pub(super) fn write(&self, n: usize) -> Result<Hardened, Failure> {
        let Candidate { proposal, decisions, .. } = &self.candidates[n];
        let files = self.load.files.iter().map(|file| (&file.project, &file.linked));
        let hardened = write_files(&Vec::from_iter(files), decisions.clone(), &self.load.options.output, self.observer)?;
        let failure = format!("a load fails ({})", self.load.original.failure().unwrap_or(Ending::Passed));
        for (file, repair) in self.load.files.iter().zip(proposal).filter(|_| self.passes(n)) {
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
