//! Groups the failures of an exploration by their likely cause. One bug often fails in many ways: a lost update of a reference count is a
//! use after free at every later access.

use std::collections::BTreeSet;

use super::explanation::diagnosis::{Critical, Diagnosis, Step};
use super::summary::CheckedBuild;

impl CheckedBuild {
    /// The indices of `result.failures`, grouped into bugs, in the order of their first failures.
    ///
    /// Two failures are one bug if they are at one place, or if their critical steps or interleaved pairs share a source line, a global or a
    /// struct. That is a guess.
    #[must_use]
    pub fn bugs(&self) -> Vec<Vec<usize>> {
        let mut bugs: Vec<(Vec<usize>, BTreeSet<&str>)> = Vec::new();
        for (index, diagnosis) in self.diagnoses.iter().enumerate() {
            let own = marks(diagnosis);
            let mut bug = (vec![index], own.clone());
            for (failures, marks) in bugs.extract_if(.., |(_, marks)| !marks.is_disjoint(&own)) {
                bug.0.extend(failures);
                bug.1.extend(marks);
            }
            bug.0.sort_unstable();
            bugs.push(bug);
        }
        let mut bugs: Vec<Vec<usize>> = bugs.into_iter().map(|(failures, _)| failures).collect();
        bugs.sort();
        bugs
    }
}

/// A failure's place, and the variables and lines of the accesses that it hinges on.
fn marks(diagnosis: &Diagnosis) -> BTreeSet<&str> {
    let pair = diagnosis.interleavings.iter().flatten().next().into_iter().flat_map(|pair| [&pair.first, &pair.remote, &pair.second]);
    let critical = match &diagnosis.critical {
        Some(Critical::After { step, .. }) => Some(step),
        _ => None,
    };
    let is_access = |step: &&Step| ["read", "write", "update", "free", "delete"].contains(&step.operation.trim_start_matches("atomic-"));
    let named = pair.chain(critical).filter(is_access).flat_map(|step| [owner(step), line(step)]);
    named.flatten().chain(Some(&*diagnosis.location).filter(|place| *place != "?")).collect()
}

/// The global, or the struct of the field, that a step accesses.
fn owner(step: &Step) -> Option<&str> {
    step.variable.as_deref()?.split('.').next()
}

fn line(step: &Step) -> Option<&str> {
    Some(step.position.as_deref()?.rsplit_once(':')?.0)
}
