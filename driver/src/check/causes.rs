//! Groups failures into bugs by a heuristic: two are the same bug if they share a *mark*, such as a source line or a variable.
//!
//! One bug often fails in many ways: a lost update of a reference count is a use after free at every later access. Which marks a failure
//! has depends on what it is compared with.
//!
//! | Failures of | are marked by |
//! |---|---|
//! | one exploration | their place, and the lines and variables of the accesses that they hinge on |
//! | several tests | their kind, their place and the calls that lead there |
//! | several versions of the source | the statements and variables of their accesses, since lines move |

use std::collections::BTreeSet;

use explorer::protocol::found::TakenStep;
use model::report::FailureKind;
use report::bugs::Bug;

use super::explanation::backtraces::CallStacks;
use super::explanation::diagnosis::{Critical, Diagnosis, Step};
use super::exploration;
use super::summary::CheckedBuild;

/// A failure's kind and place. That needs no replay, and tells whether a repair has removed it, so the place is named by what the repair
/// leaves as it is.
pub(crate) type Class = (FailureKind, String);
pub(crate) type Classes = BTreeSet<Class>;

/// What tells a failure's bug from others.
pub(crate) struct Identity<'a>(BTreeSet<Mark<'a>>);

#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Mark<'a> {
    Place(&'a str),
    /// A variable, or the struct of a field.
    Data(&'a str),
    Statement {
        function: &'a str,
        code: &'a str,
    },
    Symptom {
        kind: FailureKind,
        place: &'a str,
        caller: Option<&'a str>,
        calls: BTreeSet<Vec<&'a str>>,
        test: Option<usize>,
    },
}

impl CheckedBuild {
    /// The indices of `result.failures`, grouped into bugs, in the order of their first failures.
    ///
    /// Two failures are one bug if they are at one place, or if their critical steps or interleaved pairs share a source line, a global or a
    /// struct. That is a guess.
    #[must_use]
    pub fn bugs(&self) -> Vec<Vec<usize>> {
        let steps = |n: usize| self.explored.found.failures.get(n).map_or(&[][..], exploration::steps);
        grouped(self.diagnoses.iter().enumerate().map(|(n, diagnosis)| Identity::in_exploration(diagnosis, steps(n))))
    }
}

/// The indices of some failures, grouped into bugs, in the order of their first failures.
pub(crate) fn grouped<'a>(identities: impl Iterator<Item = Identity<'a>>) -> Vec<Vec<usize>> {
    let mut bugs: Vec<(Vec<usize>, Identity<'a>)> = Vec::new();
    for (index, mut own) in identities.enumerate() {
        let (mut failures, same) = (vec![index], Vec::from_iter(bugs.extract_if(.., |(_, known)| known.is_same(&own))));
        for (earlier, identity) in same {
            failures.extend(earlier);
            own.0.extend(identity.0);
        }
        failures.sort_unstable();
        bugs.push((failures, own));
    }
    let mut bugs: Vec<Vec<usize>> = bugs.into_iter().map(|(failures, _)| failures).collect();
    bugs.sort();
    bugs
}

impl<'a> Identity<'a> {
    fn in_exploration(diagnosis: &'a Diagnosis, steps: &[TakenStep]) -> Self {
        let is_access = |number: usize| steps.get(number.wrapping_sub(1)).is_some_and(|step| step.kind.access().is_some());
        let pair = diagnosis.interleavings.iter().flatten().next().into_iter().flat_map(|pair| [&pair.first, &pair.remote, &pair.second]);
        let critical = match &diagnosis.critical {
            Some(Critical::After { step, number, .. }) if is_access(*number) => Some(step),
            _ => None,
        };
        // The pair around a free may begin or end with any operation, and the timeline has its number.
        let pair = pair.filter(|&step| diagnosis.timeline.iter().all(|(number, shown)| shown != step || is_access(*number)));
        let owner = |step: &'a Step| step.variable.as_deref()?.split('.').next().map(Mark::Data);
        let line = |step: &'a Step| Some(Mark::Place(step.position.as_deref()?.rsplit_once(':')?.0));
        let named = pair.chain(critical).flat_map(|step| [owner(step), line(step)]);
        Self(named.flatten().chain((diagnosis.location != "?").then_some(Mark::Place(&diagnosis.location))).collect())
    }

    /// That of a failure of the test with this number.
    pub(crate) fn in_suite(test: usize, kind: FailureKind, place: &'a str, stacks: &'a CallStacks) -> Self {
        // These places say nothing about the cause: an exit status is found at the end of `main`.
        let test = (kind == FailureKind::ExitStatus || report::line_of(place).is_none()).then_some(test);
        Self([Mark::Symptom { kind, place, caller: stacks.caller.as_deref(), calls: stacks.telling(), test }].into())
    }

    /// A line stands for a statement whose source is missing.
    pub(crate) fn across_versions(bug: &'a Bug) -> Self {
        let frames = bug.accesses.iter().map(|access| &access.stack[0]);
        let statements =
            frames.map(|own| Mark::Statement { function: &own.function, code: if own.code.is_empty() { &own.place } else { &own.code } });
        Self(
            bug.accesses.iter().filter(|access| !access.data.is_empty()).map(|access| Mark::Data(&access.data)).chain(statements).collect(),
        )
    }

    pub(crate) fn is_same(&self, other: &Self) -> bool {
        !self.0.is_disjoint(&other.0)
    }
}
