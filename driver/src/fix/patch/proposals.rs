//! Gathers the evidence from which `proposer` names the cause of a failure and proposes edits.

use inference::remedy::UserCode;
use model::report::FailureKind;
use proposer::{Candidate, Code, Evidence, Observed};
use report::bugs::Bug;

use super::reading;
use super::verify::{Verifier, Version};
use crate::base::error::Failure;
use crate::base::event::Event;
use crate::base::wording::readable;
use crate::check::explanation::Explanation;
use crate::repair::proposals;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Depth {
    Cause,
    Patches,
}

impl<'a> Verifier<'a> {
    /// The cause of a failure, without a patch.
    pub(super) fn cause(&self, version: &Version<'a>, explanation: &Explanation<'_>) -> Result<Bug, Failure> {
        Ok(self.analyze(version, explanation, Depth::Cause)?.0)
    }

    pub(super) fn analyze(
        &self,
        version: &Version<'a>,
        explanation: &Explanation<'_>,
        depth: Depth,
    ) -> Result<(Bug, Vec<Candidate>), Failure> {
        let (&Verifier { workspace, conditions, .. }, runner, mut bug) = (self, &version.runner, Bug::default());
        let found = &explanation.found;
        bug.kind = found.kind.to_string();
        // Replaying it would take as long again.
        if found.kind == FailureKind::StepLimit {
            (bug.location, bug.reasons) = ("?".to_owned(), vec!["the execution hits a limit; use a test that ends sooner".to_owned()]);
            return Ok((bug, Vec::new()));
        }
        let (program, mut sources) = (runner.subject.extracted(conditions.observer)?, workspace.sources(&version.overlay)?);
        let declarations = (depth == Depth::Patches).then(|| workspace.declarations(&version.overlay)).transpose()?;
        if let Some(declarations) = declarations.clone() {
            sources = sources.with_facts(move |path| declarations.of_file(path));
        }
        let (code, mut observed) = (Code::new(&program, &sources, readable), Observed::default());
        observed.add_failing(&code, explanation.trace()?, explanation.critical());
        let constraints = proposals::locks(&UserCode::of(&program), explanation)?;
        if depth == Depth::Patches {
            reading::passing(conditions.rounds, runner, |trace| observed.add(&code, trace))?;
        }
        let evidence = |repairs| Evidence::new(&code, &observed, found.kind, repairs, &constraints);
        (bug.location, bug.accesses) = (explanation.location(&runner.sources()), evidence(&[]).accesses());
        let mut candidates = Vec::new();
        if depth == Depth::Patches {
            (conditions.observer)(Event::Proposing);
            (candidates, bug.reasons) = evidence(&[]).candidates_until(&|| conditions.is_over());
        }
        // The plan comes second: it depends on how the profiled runs happened to go. Its nodes are those of the original.
        if version.overlay.is_empty() && !self.repairs.is_empty() {
            if bug.accesses.is_empty() {
                bug.accesses = evidence(&self.repairs).accesses();
            }
            let mut planned =
                if depth == Depth::Patches { evidence(&self.repairs).candidates_until(&|| conditions.is_over()).0 } else { Vec::new() };
            planned.retain(|new| candidates.iter().all(|known: &Candidate| known.changes != new.changes));
            candidates.extend(planned);
        }
        declarations.and_then(|own| own.failure()).map_or(Ok((bug, candidates)), Err)
    }
}
