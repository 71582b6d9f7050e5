//! Turns the repairs that `inference::load` proposes into plans and builds.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::Duration;

use inference::load::Repair;
use inference::overlap::boundary::{Boundary, Role};
use inference::pauses::{Place, places};
use model::delays::Delays;
use model::ids::FunctionKey;
use model::plan::{Class, Key, Mechanism};
use profiler::perturb::Seed;

use super::recognized::Load;
use super::recorder::{File, Recorder, Recording};
use super::tally::Runs;
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::base::wording::{counted, readable};
use crate::build::extracted::extracted;
use crate::build::objects::objects;
use crate::build::variant;
use crate::infer::{Decision, Inputs};
use crate::project::Project;
use crate::project::linked::Linked;
use crate::project::load::as_passing;
use crate::repair::parts::for_library;

/// A repair for each file of the load.
pub(super) type Proposal = Vec<Repair>;

pub(super) struct Candidate {
    pub(super) proposal: Proposal,
    pub(super) decisions: Vec<Decision>,
    /// The hardened builds of the files that get a lock.
    pub(super) builds: Vec<(Project, PathBuf)>,
    pub(super) runs: Runs,
    /// Whether the load fails if threads pause outside of its locks.
    pub(super) fails_with_pauses: bool,
}

pub(super) fn has_locks(decision: &Decision) -> bool {
    decision.plan.of_class(Class::Repair).next().is_some()
}

impl Candidate {
    /// Whether both would be the same builds.
    pub(super) fn is_like(&self, other: &Self) -> bool {
        self.decisions.iter().zip(&other.decisions).all(|(Decision { plan, .. }, Decision { plan: other, .. })| {
            plan.locks.len() == other.locks.len() && plan.locks.iter().zip(&other.locks).all(|(a, b)| a.is_like(b))
        })
    }

    /// The files in which it has no lock.
    pub(super) fn unlocked<'f>(&self, files: &'f [File]) -> impl Iterator<Item = &'f File> {
        files.iter().zip(&self.decisions).filter(|(_, own)| !has_locks(own)).map(|(file, _)| file)
    }

    /// The places within the pairs on data that it leaves alone.
    pub(super) fn uncovered(&self, files: &[File]) -> Vec<Place> {
        let witnesses = self.proposal.iter().flat_map(|repair| &repair.witnesses);
        let covered = BTreeSet::from_iter(witnesses.flat_map(|own| own.parties.iter().flat_map(|party| &party.sites).chain(&own.data)));
        let all = files.iter().flat_map(|file| places(&file.program, &as_passing(file.seen.clone()), &Default::default()));
        all.filter(|place| !covered.contains(&place.site)).collect()
    }

    /// Its locks in a few words.
    pub(super) fn title(&self) -> String {
        let locks = self.decisions.iter().flat_map(|Decision { plan, .. }| plan.of_class(Class::Repair));
        let titles = locks.map(|lock| {
            let mechanism = match (lock.mechanism, lock.by) {
                (Mechanism::Atomic, _) => "atomic instructions",
                (Mechanism::Copies, _) => "copies",
                (_, Key::Mutex) => "the program's mutex",
                _ => "a lock",
            };
            let functions = BTreeSet::from_iter(lock.functions()).len();
            format!("{mechanism} for {} in {}", readable(&lock.variable), counted(functions, "function"))
        });
        Vec::from_iter(titles).join("; ")
    }
}

/// Those that may belong to a load which is part of the program.
pub(super) fn test_functions(project: &Project, linked: &[Linked], observer: Observer<'_>) -> Result<BTreeSet<FunctionKey>, Failure> {
    let program = extracted(project, linked, observer)?;
    let boundary = Boundary::of(&program, &objects(linked, &project.cache())?);
    Ok(boundary.having(Role::Test).map(|function| program.functions[function].key).collect())
}

/// What is needed to make the candidates of one load.
pub(super) struct Workshop {
    /// For each file.
    inputs: Vec<Inputs>,
    tests: BTreeSet<FunctionKey>,
    builds: Cell<usize>,
}

impl Workshop {
    pub(super) fn open(load: &Load, observer: Observer<'_>) -> Result<Self, Failure> {
        let (named, mut inputs) = (load.named(), Vec::new());
        for file in &load.files {
            let is_named = file.linked.path == named.linked.path;
            let options = if is_named { load.options.infer.clone() } else { for_library(&load.options.infer, &file.linked) };
            inputs.push(Inputs::for_load(&file.project, &file.linked, &options, observer)?);
        }
        let linked: Vec<Linked> = load.files.iter().map(|file| file.linked.clone()).collect();
        Ok(Self { inputs, tests: test_functions(&named.project, &linked, observer)?, builds: Cell::new(0) })
    }

    /// The narrowest first. The very first adds nothing, if there are stored repairs.
    pub(super) fn proposals(&self, load: &Load, observer: Observer<'_>) -> Vec<Proposal> {
        observer(Event::Inferring);
        let each =
            Vec::from_iter(load.files.iter().zip(&self.inputs).map(|(file, inputs)| inputs.repairs_of_load(&file.seen, &self.tests)));
        let has_stored = self.inputs.iter().any(|inputs| !inputs.witnesses.is_empty() || !inputs.constraints.is_empty());
        let all = (0..each[0].len()).map(|step| Proposal::from_iter(each.iter().map(|own| own[step].clone())));
        let stored = has_stored.then(|| vec![Repair::default(); each.len()]);
        stored.into_iter().chain(all.filter(|proposal| proposal.iter().any(|repair| !repair.witnesses.is_empty()))).collect()
    }

    /// Without its builds. `None` if it has no lock, or the checker refuses it.
    pub(super) fn plan(&mut self, load: &Load, proposal: Proposal, observer: Observer<'_>) -> Result<Option<Candidate>, Failure> {
        observer(Event::Inferring);
        let parts = self.inputs.iter_mut().zip(&load.files).zip(&proposal);
        let decisions = parts.map(|((inputs, file), repair)| inputs.infer_for_load(&file.seen, &repair.witnesses));
        let decisions = decisions.collect::<Result<Vec<_>, _>>()?;
        if let Some(wrong) = decisions.iter().find_map(|decision| decision.inferred.certificate.wrong.first()) {
            observer(Event::Warning(&format!("a repair is left out, since the checker rejects it: {}", readable(&wrong.text))));
            return Ok(None);
        }
        let candidate = Candidate { proposal, decisions, builds: Vec::new(), runs: Runs::default(), fails_with_pauses: false };
        Ok(candidate.decisions.iter().any(has_locks).then_some(candidate))
    }

    pub(super) fn new_path(&self, load: &Load) -> PathBuf {
        load.runner.scratch.path().join(format!("build{}", self.builds.replace(self.builds.get() + 1)))
    }

    pub(super) fn build(&self, load: &Load, candidate: &mut Candidate, observer: Observer<'_>) -> Result<(), Failure> {
        observer(Event::Building);
        for (file, decision) in load.files.iter().zip(&candidate.decisions).filter(|(_, decision)| has_locks(decision)) {
            let out = self.new_path(load);
            variant::hardened(&file.linked, &decision.plan, None, &file.project.cache(), &out, &|_| ())?;
            candidate.builds.push((file.project.clone(), out));
        }
        Ok(())
    }

    /// The recording builds of all files, with a candidate's locks.
    pub(super) fn instrumented(
        &self,
        load: &Load,
        candidate: &Candidate,
        observer: Observer<'_>,
    ) -> Result<Vec<(Project, PathBuf)>, Failure> {
        let parts = load.files.iter().zip(&candidate.decisions);
        parts.map(|(file, own)| file.instrumented(has_locks(own).then(|| (&own.plan, self.new_path(load))), observer)).collect()
    }

    /// Adds a run with a candidate's locks to what is known of the load's files.
    pub(super) fn record(
        &self,
        load: &mut Load,
        candidate: &Candidate,
        delays: Delays,
        limit: Duration,
        observer: Observer<'_>,
    ) -> Result<Recording, Failure> {
        let builds = self.instrumented(load, candidate, observer)?;
        let recorder = Recorder::new(&load.runner, &builds, candidate.unlocked(&load.files))?;
        recorder.record(&mut load.files, (delays, Seed(load.options.settings.seed)), limit, observer)
    }
}
