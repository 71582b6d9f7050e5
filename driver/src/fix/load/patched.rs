//! Runs a load with builds of patched sources: as they would ship, with pauses, and under the recorder.

use std::path::PathBuf;
use std::time::Duration;

use capture::{Relink, relink_cached};
use inference::load::causes::{Causes, causes};
use model::delays::Delays;
use model::pass::Hooks;
use profiler::perturb::Seed;
use profiler::run::Ending;

use super::candidate::Workshop;
use super::recognized::{Load, MOST_EXPLORED, RECORDED};
use super::recorder::{File, Recorder};
use super::tally::Runs;
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::build::extracted::extracted;
use crate::build::support;
use crate::build::variant::Instrumented;
use crate::project::Project;
use crate::project::linked::Linked;
use crate::project::load::as_passing;

/// Files before and after a patch, in the same order.
pub(crate) type Versions<'a> = [&'a [Linked]; 2];

impl Load {
    /// Whether it is short enough to be explored. One that fails early shows its length only under its widest repair.
    pub fn is_short(&mut self, observer: Observer<'_>) -> Result<bool, Failure> {
        if self.events > MOST_EXPLORED || self.runner.is_over() {
            return Ok(false);
        }
        let mut workshop = Workshop::open(self, observer)?;
        for proposal in workshop.proposals(self, observer).into_iter().rev() {
            let Some(widest) = workshop.plan(self, proposal, observer)? else { continue };
            let limit = RECORDED + self.original.time();
            return Ok(workshop.record(self, &widest, Delays::None, limit, observer)?.events <= MOST_EXPLORED);
        }
        Ok(true)
    }

    /// Links the files that a patch changes.
    fn relinked(&self, [old, new]: Versions<'_>, name: &str, arguments: &[String]) -> Result<Vec<(Project, PathBuf)>, Failure> {
        let mut builds = Vec::new();
        for (old, new) in old.iter().zip(new) {
            let units = new.capture.units.iter().enumerate();
            let bitcode =
                units.map(|(n, unit)| old.capture.units.get(n).is_none_or(|own| own.bitcode != unit.bitcode).then(|| unit.bitcode.clone()));
            let (bitcode, out) = (Vec::from_iter(bitcode), self.runner.scratch.path().join(format!("{name}{}", builds.len())));
            if bitcode.iter().any(Option::is_some) {
                let link_args = arguments.to_vec();
                let request = Relink { bitcode, extra_bitcode: Vec::new(), archives: Vec::new(), link_args, hardened: None, out };
                relink_cached(&new.capture, &request, Some(&self.named().project.cache()))?;
                builds.push((Project::of(&new.path), request.out));
            }
        }
        Ok(builds)
    }

    /// The builds as they would ship.
    pub(crate) fn patched(&self, versions: Versions<'_>) -> Result<Vec<(Project, PathBuf)>, Failure> {
        self.relinked(versions, "patched", &[])
    }

    /// How a patch that has passed its `runs` ends if threads pause after each unlock. `None` if the run was too slow to show that.
    pub(crate) fn with_pauses(&self, versions: Versions<'_>, runs: &Runs, observer: Observer<'_>) -> Result<Option<Ending>, Failure> {
        let builds = self.relinked(versions, "paused", &support::unlock_pauses(self.runner.scratch.path())?)?;
        observer(Event::RunningLoad { build: "the patch and pauses", run: 1 });
        self.runner.slowed(&builds, [&self.original, runs], observer)
    }

    /// Records the beginning of a run with a patch. A host that it changes is only rebuilt.
    pub(crate) fn record_patched(&self, versions: Versions<'_>, passing: Duration, observer: Observer<'_>) -> Result<Vec<Causes>, Failure> {
        let (mut builds, mut files) = (self.patched(versions)?, Vec::new());
        for file in &self.files {
            let Some(new) = versions[1].iter().find(|new| new.path == file.linked.path) else { continue };
            let (linked, outs) = (std::slice::from_ref(new), &[self.runner.scratch.path().join(format!("recorded{}", files.len()))]);
            Instrumented { linked, outs, plan: None, hooks: Hooks::RecordInline, in_place: true }.build(&file.project.cache(), observer)?;
            builds.retain(|(place, _)| place.program != file.project.program);
            builds.push((file.project.clone(), outs[0].clone()));
            let program = extracted(&self.named().project, linked, observer)?;
            files.push(File { project: file.project.clone(), linked: new.clone(), program, seen: Default::default() });
        }
        let (recorder, limit) = (Recorder::new(&self.runner, &builds, files.iter())?, RECORDED + passing.max(self.original.time()));
        recorder.record(&mut files, (Delays::Full, Seed(self.options.settings.seed)), limit.min(self.runner.share / 3), observer)?;
        Ok(files.into_iter().map(|file| causes(&file.program, &as_passing(file.seen), &[], &Default::default())).collect())
    }
}
