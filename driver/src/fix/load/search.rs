//! Widens a repair until the load passes, takes away what it does not need, and confirms the rest.

use std::time::{Duration, Instant};

use inference::load::Cut;
use model::delays::Delays;
use profiler::run::Ending;

use super::candidate::{Proposal, Workshop};
use super::outcome::{Hotfix, Verdict};
use super::recognized::{Load, MOST_EXPLORED, RECORDED};
use super::runner::patience;
use super::trials::Trials;
use crate::base::error::{Cause, Failure};
use crate::base::event::{Event, Observer, without_warnings};
use crate::fix;
use crate::repair::progress::{Judge, Prune, Repair, State};

/// A candidate's first runs may take this part of a step's time. A failing one may hang, and nothing says yet how long a run should take.
const FIRST_PATIENCE: u32 = 3;
/// A recorded run may take so many times as long as a plain one, to get as far.
const RECORDER_SLOWDOWN: u32 = 10;

struct Search<'a> {
    trials: Trials<'a>,
    /// What the recordings so far propose, and has not had its turn. `None` once they show nothing new.
    queue: Option<std::vec::IntoIter<Proposal>>,
    /// How many candidates were built before that was proposed.
    known: usize,
    /// The longest failing run whose build was recorded.
    recorded_until: Duration,
}

/// What one file's repair may not need.
struct Narrowing {
    file: usize,
    cut: Cut,
    /// The time for a run without it.
    limit: Duration,
}

/// Writes the best hardened file that the time allows, and stores its repairs unless they have failed.
pub fn repair(load: &mut Load, observer: Observer<'_>) -> Result<Hotfix, Failure> {
    let (workshop, recorded_until) = (Workshop::open(load, observer)?, load.original.time());
    let trials = Trials { load, workshop, proposed: Vec::new(), candidates: Vec::new(), observer };
    let mut search = Search { trials, queue: None, known: 0, recorded_until };
    let (searched, trials) = (search.run(), search.trials);
    match searched {
        Ok(()) => {}
        // The signal that asks us to stop also ends the compiler.
        Err(_) if trials.is_stopped() => {}
        Err(failure) if trials.best().is_some() => observer(Event::Warning(&format!("the search ended early: {}", failure.what))),
        Err(failure) => return Err(failure),
    }
    let (was_stopped, best) = (trials.is_over(), trials.best());
    let mut others = Vec::from_iter((0..trials.candidates.len()).map(|n| trials.attempt(n)));
    let written = best.map(|best| trials.write(best).map(|hardened| (others.remove(best), hardened))).transpose()?;
    others.retain(|attempt| attempt.runs.count() > 0);
    Ok(Hotfix { original: trials.load.original.clone(), is_recorded: trials.load.needs_recorder, written, others, was_stopped })
}

impl<'a> Repair for Search<'a> {
    type Judge = Trials<'a>;
    /// A state has one for each file.
    type Candidate = inference::load::Repair;

    fn judge(&self) -> &Trials<'a> {
        &self.trials
    }

    fn is_open(&self, _: &State<Self>, (): &()) -> bool {
        self.queue.is_some()
    }

    /// A candidate that gets further than the recordings did is recorded, since another bug may lie there. So is the last one.
    fn attempt(&mut self, _: &State<Self>, _: &[()]) -> Result<Option<State<Self>>, Failure> {
        let Some(proposal) = self.queue.as_mut().and_then(Iterator::next) else {
            self.queue = None;
            if self.trials.candidates.len() > self.known {
                self.record(self.trials.candidates.len() - 1)?;
            }
            return Ok(None);
        };
        let Some(n) = self.trials.add(proposal)? else { return Ok(None) };
        let limit = (self.trials.load.runner.share / FIRST_PATIENCE).max(patience(self.trials.load.original.time()));
        let settled = self.settle(n, limit)?;
        if settled.is_none() && self.trials.candidates[n].runs.longest() > self.recorded_until * 2 {
            self.record(n)?;
        }
        Ok(settled)
    }
}

impl Prune for Search<'_> {
    type Cut = Narrowing;

    fn without(&mut self, state: &State<Self>, &Narrowing { file, cut, limit }: &Narrowing) -> Result<Option<State<Self>>, Failure> {
        let mut proposal = state.added.clone();
        proposal[file].cut(cut);
        let Some(n) = self.trials.add(proposal)? else { return Ok(None) };
        Ok(self.trials.screen(n, limit)?.then(|| self.state(n)))
    }
}

impl Search<'_> {
    fn run(&mut self) -> Result<(), Failure> {
        let mut state = State { added: Vec::new(), build: None };
        self.propose();
        self.grow(&mut state)?;
        if state.build.is_some() || self.wait_longer()? {
            return Ok(());
        }
        match self.trials.best().filter(|&best| self.trials.verdict(best) == Verdict::Hidden) {
            Some(best) => self.trials.confirm(best).map(drop),
            None => self.explore(),
        }
    }

    fn propose(&mut self) {
        let Trials { load, workshop, candidates, observer, .. } = &self.trials;
        (self.queue, self.known) = (Some(workshop.proposals(load, *observer).into_iter()), candidates.len());
    }

    fn state(&self, n: usize) -> State<Self> {
        State { added: self.trials.candidates[n].proposal.clone(), build: Some(n) }
    }

    /// Screens a candidate within this `limit`, and narrows it. Returns the result, or else the candidate itself, if that goes on passing.
    fn settle(&mut self, wide: usize, limit: Duration) -> Result<Option<State<Self>>, Failure> {
        if !self.trials.screen(wide, limit)? {
            return Ok(None);
        }
        let (started, share, mut narrow) = (Instant::now(), self.trials.load.runner.share, self.state(wide));
        let limit = patience(self.trials.candidates[wide].runs.longest());
        for file in 0..narrow.added.len() {
            for cut in narrow.added[file].cuts() {
                if started.elapsed() < share && self.trials.load.runner.time_left() > share * 2 {
                    self.drop_if_needless(&mut narrow, &Narrowing { file, cut, limit })?;
                }
            }
        }
        for n in narrow.build.filter(|&n| n != wide).into_iter().chain([wide]) {
            if self.trials.confirm(n)? {
                return Ok(Some(self.state(n)));
            }
        }
        Ok(None)
    }

    /// Records the load with a candidate's locks. If that shows anything new, the proposals start again.
    fn record(&mut self, n: usize) -> Result<(), Failure> {
        let Trials { load, workshop, candidates, observer, .. } = &mut self.trials;
        if load.runner.is_over() {
            return Ok(());
        }
        let longest = candidates[n].runs.longest();
        let limit = (RECORDED + longest * RECORDER_SLOWDOWN).min(load.runner.share / 2);
        let recording = workshop.record(load, &candidates[n], Delays::Full, limit, *observer)?;
        (self.recorded_until, load.events) = (self.recorded_until.max(longest), load.events.max(recording.events));
        if recording.has_news {
            self.propose();
        }
        Ok(())
    }

    /// Gives the candidates whose first run did not end the time that is left.
    fn wait_longer(&mut self) -> Result<bool, Failure> {
        for n in 0..self.trials.candidates.len() {
            let (runs, limit) = (&mut self.trials.candidates[n].runs, self.trials.load.runner.time_left() / 2);
            if runs.count() == 1 && runs.failure() == Some(Ending::TimedOut) && limit > runs.longest() * 2 {
                *runs = Default::default();
                if self.settle(n, limit)?.is_some() {
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }

    /// No lock helps against an order violation. A search may find its constraint, which the load then judges.
    fn explore(&mut self) -> Result<(), Failure> {
        let trials = &mut self.trials;
        if !trials.load.is_explorable || trials.load.runner.is_over() {
            return Ok(());
        }
        let (output, timeout) = (trials.workshop.new_path(trials.load), trials.load.runner.time_left() / 2);
        let options = fix::Options { output, timeout, ..trials.load.options.clone() };
        match fix(&options, &without_warnings(trials.observer)) {
            Ok(fixed) if fixed.added.is_empty() => {}
            Ok(_) => {
                (trials.workshop, trials.proposed) = (Workshop::open(trials.load, trials.observer)?, Vec::new());
                if let Some(n) = trials.add(vec![Default::default(); trials.load.files.len()])? {
                    trials.confirm(n)?;
                }
            }
            // A short test that nothing lets pass is rather wrong than a load.
            Err(failure) if failure.cause == Cause::Usage && trials.load.events <= MOST_EXPLORED => return Err(failure),
            Err(failure) if failure.cause == Cause::Usage => {}
            Err(failure) => (trials.observer)(Event::Warning(&format!("the load could not be explored: {}", failure.what))),
        }
        Ok(())
    }
}
