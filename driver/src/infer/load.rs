//! Inference for a failing load. It needs no profile, and gives no precautions, since only what is always on counts there.

use std::collections::BTreeSet;

use inference::load::{Repair, Subject, repairs};
use inference::witness::StoredWitness;
use model::ids::FunctionKey;
use model::observation::Observations;
use model::program::Program;

use super::{Decision, Inputs, Options};
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::build::names::plain_name;
use crate::build::witnessed::is_outdated;
use crate::project::Project;
use crate::project::linked::Linked;
use crate::project::load::as_passing;
use crate::project::profiles::Unusable;

/// The repair of a load names its code by keys, which an edit of that function changes.
pub(super) fn warn_of_changes(project: &Project, program: &Program, observer: Observer<'_>) -> Result<(), Failure> {
    for witness in project.witnesses()?.iter().filter(|witness| is_outdated(program, witness)) {
        let functions = Vec::from_iter(BTreeSet::from(witness.functions.clone())).join(" and ");
        observer(Event::Warning(&format!(
            "code under the repair of {functions} has changed and lost protection; give the load or the race report again"
        )));
    }
    Ok(())
}

impl Inputs {
    pub(crate) fn for_load(project: &Project, linked: &Linked, options: &Options, observer: Observer<'_>) -> Result<Self, Failure> {
        let instead = |Unusable { failure, .. }| {
            if !options.profiles.is_empty() {
                return Err(failure);
            }
            if project.is_profiled() {
                observer(Event::Warning(&format!("the profile is not used: {}", failure.what)));
            }
            Ok(Observations::default())
        };
        Ok(Self { max_overhead: 0.0, paper: false, ..Self::read_or(project, linked, options, observer, &instead)? })
    }

    pub(crate) fn repairs_of_load(&self, seen: &Observations, tests: &BTreeSet<FunctionKey>) -> Vec<Repair> {
        repairs(Subject { program: &self.program, seen: &as_passing(seen.clone()), tests, plain_name })
    }

    /// The plan with further witnesses, and what the load has shown of their code.
    pub(crate) fn infer_for_load(&mut self, seen: &Observations, more: &[StoredWitness]) -> Result<Decision, Failure> {
        let profile = self.observations.clone();
        if !more.is_empty() {
            self.observations.merge(as_passing(seen.clone()));
        }
        let decision = self.infer_with_witnesses(more);
        self.observations = profile;
        decision
    }
}
