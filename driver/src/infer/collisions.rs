//! Inference for the collisions that production has logged. Most promote a precaution; the others get the repair of a reported race.
//!
//! Only the collisions are stored, so their repairs follow the profile and the rules as these change.

use std::collections::BTreeSet;

use inference::load::collided::{Examined, examine};
use inference::load::{Subject, unjudged};
use model::collision::Collision;
use model::ids::{RunId, fnv1a};
use model::observation::Observations;
use model::operation::Effect;
use model::program::Program;

use super::Inputs;
use crate::base::error::Failure;
use crate::base::event::{Event, Observer};
use crate::build::names::plain_name;
use crate::build::witnessed::located;
use crate::project::Project;
use crate::project::load::as_passing;

/// Whether a program has the code of a collision.
pub(crate) fn fits(program: &Program, Collision { region, function, node, .. }: Collision) -> bool {
    program.functions.iter().any(|own| own.key == region)
        && program.functions.iter().any(|own| own.key == function && node.index() < own.nodes.len())
}

/// The stored ones that still fit, and the lock of each other one.
pub(super) fn stored(project: &Project, program: &Program, observer: Observer<'_>) -> Result<(Vec<Collision>, Vec<String>), Failure> {
    let (kept, lost): (Vec<_>, Vec<_>) = project.collisions()?.collisions.into_iter().partition(|(collision, _)| fits(program, *collision));
    let lost = Vec::from_iter(lost.into_iter().map(|(_, entry)| entry.lock));
    for lock in BTreeSet::from_iter(&lost) {
        let next = format!("give a log of this build, or delete {}", project.folder.join("collisions").display());
        observer(Event::Warning(&format!("code that collided on {lock} has changed and lost its repair; {next}")));
    }
    Ok((kept.into_iter().map(|(collision, _)| collision).collect(), lost))
}

impl Inputs {
    /// Adds the witnesses that the open collisions need. One that gets none stays open.
    ///
    /// Their races do not join the profile, where the other accesses of their functions would seem to have run on private memory.
    pub(super) fn with_collisions(mut self) -> Result<Self, Failure> {
        if self.collisions.is_empty() || self.paper {
            return Ok(self);
        }
        self.examined = self.locating(&[], |target| examine(&self.program, &self.observations, &self.options(&[]), target))?;
        let run = |one: &Examined| Some((RunId(fnv1a(format!("{:?}", one.collision).as_bytes()).into()), one.open.clone()?));
        let seen = as_passing(Observations { runs: self.examined.iter().filter_map(run).collect(), ..Default::default() });
        if seen.runs.is_empty() {
            return Ok(self);
        }
        let witnesses = unjudged(Subject { program: &self.program, seen: &seen, tests: &BTreeSet::new(), plain_name });
        let covered = BTreeSet::from_iter(witnesses.iter().flat_map(|own| &own.data).flat_map(|&site| Effect::ALL.map(|all| all.of(site))));
        for one in &mut self.examined {
            one.open.take_if(|race| race.run.met.keys().any(|(one, other)| covered.contains(one) && covered.contains(other)));
        }
        self.witnesses.extend(located(&self.program, &witnesses));
        Ok(self)
    }
}
