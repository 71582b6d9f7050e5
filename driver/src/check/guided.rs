//! `--changed-since`, `--trust` and `--strategy bfs`: guided passes that come before the ordinary search, or take its place.

use std::collections::BTreeMap;

use explorer::guided::{Guidance, Keep, MOST_SITES, Order, Priority, Reach, Site};
use explorer::parts::total::nothing;
use explorer::protocol::setup::End;
use explorer::runner::watch::{Ending, Explored};
use explorer::select::config::Name;
use model::ids::SiteKey;
use model::report::{CheckResult, Coverage};

use super::budget::{Budget, Share};
use super::marking::{self, Code, Impacted};
use super::options::{Guide, Options};
use super::parts::{self, Joined};
use super::runner::Runner;
use super::sequence::followed_by;
use crate::base::error::Failure;
use crate::base::event::Observer;
use crate::base::wording::counted;
use crate::build::gated::Subject;
use crate::build::source_files::SourceFiles;

/// The most executions that changes get before the ordinary search. They are not pruned, so they might never end.
const PRIORITIZED: u64 = 20_000;

/// The guided passes of one build's search; mostly none.
pub(super) struct Passes<'a> {
    options: &'a Options,
    passes: Vec<Pass>,
    sites: BTreeMap<SiteKey, Site>,
    notes: Vec<String>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Pass {
    /// The schedules that the heuristic does not postpone.
    Changes,
    /// The orders of atomic blocks. The search ends here if the program follows the locking discipline.
    Blocks,
    /// Every schedule, in place of the ordinary search.
    Ordered(Order),
    /// The named strategy without preemptions in trusted code, in place of the ordinary search.
    Trusting,
}

impl Pass {
    fn is_final(self) -> bool {
        matches!(self, Self::Ordered(_) | Self::Trusting)
    }
}

impl<'a> Passes<'a> {
    /// Chooses the passes and marks the code for them.
    pub(super) fn plan(options: &'a Options, subject: &Subject, observer: Observer<'_>) -> Result<Self, Failure> {
        let mut plan = Self { options, passes: choose(options)?, sites: BTreeMap::new(), notes: Vec::new() };
        if options.guide.changed_since.is_some() || !options.guide.trust.is_empty() {
            plan.mark(subject, observer)?;
        }
        if plan.passes.iter().any(|pass| pass.is_final()) {
            let name = plan.name(&options.strategy.to_string());
            if options.checkpoint.is_some() || options.cluster.is_some() {
                let next = "leave out --checkpoint, --shard and --slurm, or choose another strategy";
                return Err(Failure::usage(format!("{name} cannot be divided or resumed"), next));
            }
            if options.jobs.is_some() && !parts::is_whole(options.strategy) {
                plan.notes.push(format!("{name} cannot run in parallel here: one process explores"));
            }
        }
        Ok(plan)
    }

    fn mark(&mut self, subject: &Subject, observer: Observer<'_>) -> Result<(), Failure> {
        let Guide { changed_since, heuristic, trust, .. } = &self.options.guide;
        let (program, files) = (subject.extracted(observer)?, SourceFiles::of(&subject.project.program, &subject.linked));
        let (code, mut impact) = (Code::of(&program), BTreeMap::new());
        if let Some(revision) = changed_since {
            let impacted = Impacted::collect(&code, &marking::changes(&code, &files, revision, observer)?);
            impact = impacted.sites(&code, *heuristic);
            let (summary, matched) = (impacted.summary(), impact.len());
            self.notes.push(format!("changes since {revision} impact {summary}; accesses and calls matched by {heuristic}: {matched}"));
            self.passes.retain(|pass| *pass != Pass::Changes || matched > 0);
        }
        let trusted = marking::trusted(&code, &files, trust)?;
        if !trusted.is_empty() {
            self.notes.push(format!("assumed to be thread-safe: {} ({})", trust.join(", "), counted(trusted.len(), "function")));
        }
        self.sites = code.sites(&impact, &trusted);
        if self.sites.len() > MOST_SITES {
            let what = format!(
                "{}: more than {MOST_SITES} accesses and calls, the limit of --changed-since and --trust",
                subject.program.display()
            );
            return Err(Failure::usage(what, "link less code into the test, or leave out these options"));
        }
        Ok(())
    }

    /// Runs the passes and then, unless one of them ends the search, the `ordinary` search with what is left of the limits.
    pub(super) fn run(
        &self,
        runner: &Runner<'_>,
        ordinary: impl FnOnce(&Runner<'_>) -> Result<Joined, Failure>,
    ) -> Result<Joined, Failure> {
        if self.passes.is_empty() {
            return ordinary(runner);
        }
        let mut done = nothing();
        for &pass in &self.passes {
            let left = self.remaining(runner, &done);
            let share = if pass.is_final() { left } else { left.share(Share::Guided) };
            done = followed_by(&done, self.run_pass(pass, &runner.within(share))?);
            if pass.is_final() || is_over(runner, &done) {
                return Ok(done.into());
            }
            if pass == Pass::Blocks {
                let why = if done.timed_out {
                    "it used half of the time"
                } else {
                    "not all shared memory is accessed under locks, or it hit a limit"
                };
                done.found
                    .remarks
                    .push(format!("the search of atomic blocks was not enough ({why}); the portfolio went on without --trust").into());
            }
        }
        let Joined { explored, saved } = ordinary(&runner.within(self.remaining(runner, &done)))?;
        Ok(Joined { explored: followed_by(&done, explored), saved })
    }

    /// The limits, less what was used. Checkpoints must agree on the number of executions, so with them it stays.
    fn remaining(&self, runner: &Runner<'_>, done: &Explored) -> Budget {
        let whole = runner.budget();
        if self.options.checkpoint.is_none() && self.options.cluster.is_none() { whole.less(done) } else { whole.after(done.time) }
    }

    fn run_pass(&self, pass: Pass, runner: &Runner<'_>) -> Result<Explored, Failure> {
        let (mut setup, guide) = (runner.setup(), &self.options.guide);
        let (config, keep) = (&mut setup.strategy, if guide.changed_since.is_some() { guide.heuristic.keep } else { Keep::Basic });
        let priority = match pass {
            Pass::Changes => {
                (config.name, config.executions) = (Name::Unpruned, Some(config.executions.unwrap_or(u64::MAX).min(PRIORITIZED)));
                Some(Priority { keep, order: Order::Preemptions, reach: Reach::FirstIteration })
            }
            Pass::Ordered(order) => Some(Priority { keep, order, reach: Reach::Everything }),
            Pass::Blocks | Pass::Trusting => None,
        };
        runner.guided(&setup, &Guidance { priority, sites: self.sites.clone() })
    }

    /// Adds the passes to a result. A search that trusts is never complete.
    pub(super) fn describe(self, result: &mut CheckResult) {
        result.complete &= self.options.guide.trust.is_empty();
        result.notes.splice(0..0, self.notes);
    }

    pub(super) fn name(&self, ordinary: &str) -> String {
        let guide = &self.options.guide;
        let name = if guide.breadth_first { "bfs" } else { ordinary };
        if guide.changed_since.is_some() { format!("capp:{}+{name}", guide.heuristic) } else { name.to_owned() }
    }
}

fn choose(options: &Options) -> Result<Vec<Pass>, Failure> {
    let (changed, trusts) = (options.guide.changed_since.is_some(), !options.guide.trust.is_empty());
    let second = match options.strategy {
        Name::Unpruned if options.guide.breadth_first => return Ok(vec![Pass::Ordered(Order::Breadth)]),
        Name::Unpruned if changed => return Ok(vec![Pass::Ordered(Order::Preemptions)]),
        _ if !trusts => None,
        Name::DepthFirst => return Ok(vec![Pass::Ordered(Order::Preemptions)]),
        Name::Portfolio => Some(Pass::Blocks),
        Name::Delays | Name::SleepSets | Name::Dpor | Name::Pairs => {
            let what = format!("--trust: {} must be able to switch threads at every step", options.strategy);
            return Err(Failure::usage(what, "choose portfolio, exitblock, dfs, bfs, unpruned or a sampler"));
        }
        _ => Some(Pass::Trusting),
    };
    Ok(changed.then_some(Pass::Changes).into_iter().chain(second).collect())
}

/// Whether nothing is to follow the passes so far.
fn is_over(runner: &Runner<'_>, done: &Explored) -> bool {
    runner.is_stopped()
        || (runner.setup.end == End::FirstFailure && done.has_failed())
        || (done.timed_out && runner.budget().has_safety_limit())
        || (done.ending != Ending::Ended && !done.timed_out)
        || done.found.coverage == Some(Coverage::Blocks)
}
