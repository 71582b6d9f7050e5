//! The linked files in which a search may place repairs. A repair lies in the library that has the bug, so that all its users get it.

use std::collections::BTreeSet;

use model::ids::{FunctionKey, SiteKey};
use model::memory::Strengthened;
use model::plan::{Class, Plan};

use crate::base::error::Failure;
use crate::base::event::Observer;
use crate::build::gated::Subject;
use crate::infer::{self, Inputs};
use crate::project::Project;
use crate::project::constraints::Stored;
use crate::project::linked::Linked;

/// The program, or one of its libraries.
pub(crate) struct Part {
    pub(crate) project: Project,
    pub(crate) linked: Linked,
    /// Without the constraints whose code has changed.
    pub(crate) inputs: Inputs,
}

/// The libraries whose code is in their own profile or that of their build tree, and that are not hardened yet, and last the program.
pub(crate) fn parts(subject: &Subject, options: &infer::Options, observer: Observer<'_>) -> Result<Vec<Part>, Failure> {
    let mut found = Vec::new();
    for linked in &subject.linked {
        let project = if linked.is_library() { Project::of(&linked.path) } else { subject.project.clone() };
        if linked.is_library() && (linked.capture.record.hardened.is_some() || !project.is_profiled()) {
            continue;
        }
        let options = if linked.is_library() { for_library(options, linked) } else { options.clone() };
        if !linked.is_library() && found.is_empty() {
            return Ok(vec![Part::read(project, linked, &options, observer)?]);
        }
        // A test may link a library that it never calls, or leave all its accesses to a library.
        let (inputs, is_known) = Inputs::read_any(&project, linked, &options, observer)?;
        if !linked.is_library() || (is_known && !inputs.paper) {
            found.push(Part::of(project, linked, inputs));
        }
    }
    Ok(found)
}

/// The same for a search that decides by itself what is repaired, whatever the statistics of the profile say.
pub(crate) fn parts_without_statistics(subject: &Subject, options: &infer::Options, observer: Observer<'_>) -> Result<Vec<Part>, Failure> {
    Ok(parts(subject, options, observer)?.into_iter().map(|part| Part { inputs: part.inputs.without_statistics(), ..part }).collect())
}

/// The options for one of a program's libraries.
pub(crate) fn for_library(options: &infer::Options, library: &Linked) -> infer::Options {
    infer::Options { program: library.path.clone(), profiles: Vec::new(), blocking: Vec::new(), ..options.clone() }
}

impl Part {
    pub(crate) fn read(project: Project, linked: &Linked, options: &infer::Options, observer: Observer<'_>) -> Result<Self, Failure> {
        let inputs = Inputs::read(&project, linked, options, observer)?;
        Ok(Self::of(project, linked, inputs))
    }

    fn of(project: Project, linked: &Linked, mut inputs: Inputs) -> Self {
        let sites = inputs.program.sites();
        inputs.constraints.retain(|known| known.enforce.sites().iter().all(|site| sites.contains_key(site)));
        Self { project, linked: linked.clone(), inputs }
    }

    pub(crate) fn has(&self, function: FunctionKey) -> bool {
        self.inputs.program.functions.iter().any(|own| own.key == function)
    }

    /// The frontiers of the pairs that one of its plans repairs.
    pub(crate) fn repaired(&self, plan: &Plan) -> BTreeSet<[SiteKey; 2]> {
        let frontiers = plan.of_class(Class::Repair).flat_map(|lock| &lock.pairs).filter_map(|pair| {
            let function = self.inputs.program.functions.iter().find(|function| function.key == pair.function)?;
            Some([function.node(pair.head).site?, function.node(pair.tail).site?])
        });
        frontiers.collect()
    }

    /// Its stored memory orders, joined with those of these that lie in it.
    pub(crate) fn memory_orders(&self, more: &[Strengthened]) -> Vec<Strengthened> {
        let mut all = self.inputs.memory_orders.clone();
        for new in more.iter().filter(|new| self.has(new.function)) {
            match all.iter_mut().find(|known| known.site == new.site) {
                Some(known) if known.to.join(new.to) == known.to => {}
                Some(known) => *known = Strengthened { to: known.to.join(new.to), ..new.clone() },
                None => all.push(new.clone()),
            }
        }
        all
    }

    /// Stores its constraints with some more, each with the text of its schedule.
    pub(crate) fn store<'a>(&self, mut all: Vec<Stored>, added: impl Iterator<Item = (&'a Stored, &'a str)>) -> Result<(), Failure> {
        for (entry, schedule) in added {
            self.project.subfolder("schedules")?;
            self.project.store_text(&entry.schedule, schedule)?;
            all.push(entry.clone());
        }
        if all == self.project.constraints()? { Ok(()) } else { self.project.store_constraints(&all) }
    }
}
