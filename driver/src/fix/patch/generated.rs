//! Checks a patch for regressions by running generated API tests with and without it.

use judge::{Judge, Outcome, Refusal, Rule, Witness};
use model::program::Program;
use model::trace::Record;
use report::bugs::{Client, ClientKind, Shown};

use super::lines::Lines;
use super::races::Edited;
use super::reading::{Basis, is_project};
use super::workspace::{Warnings, Workspace};
use crate::api::{self, Compared, Told};
use crate::base::error::Failure;
use crate::build::gated::Subject;
use crate::repair::searches::Conditions;

struct Reading<'r> {
    judge: &'r Judge<'r>,
    lines: &'r mut Lines,
}

impl api::Traces for Reading<'_> {
    fn sampled(&mut self, interpreter: &Subject, traces: &mut dyn Iterator<Item = Vec<Record>>) -> Result<(), Failure> {
        self.lines.add(interpreter, traces)
    }

    fn racing(&mut self, interpreter: &Program, traces: &mut dyn Iterator<Item = Vec<Record>>) -> Option<Refusal> {
        let mut witness = self.judge.protects_data().then(Witness::default)?;
        traces.for_each(|trace| witness.add(interpreter, &is_project, &trace, Outcome::Other));
        self.judge.race_left(&witness)
    }
}

/// Returns why a scenario refuses the patch, and adds all else to what was `shown`. `traces` are of the patched test.
pub(super) fn check(
    judge: &Judge<'_>,
    basis: &Basis,
    ((runner, overlay), traces): (Edited<'_, '_>, &[Vec<Record>]),
    conditions: Conditions<'_>,
    (shown, lines): (&mut Shown, &mut Lines),
) -> Result<Option<Refusal>, Failure> {
    let jobs = conditions.rounds.jobs;
    let apply = |subject: &Subject| {
        let compiled =
            subject.extracted(&|_| ()).and_then(|program| Workspace::open(subject, &program, jobs)?.compile(overlay, Warnings::Own));
        compiled.map_err(|failure| format!("cannot be built: {}", failure.what))?
    };
    let suspicion = shown.warnings.iter().position(|own| own.rule == Rule::ForeignCode);
    let patch = api::Patch {
        program: &basis.subject,
        concerned: &judge.concerned(),
        suspects_callbacks: suspicion.is_some(),
        apply: &apply,
        seed: conditions.rounds.seed,
        stop: conditions.limits.stop,
        test: (&runner.subject.extracted(&|_| ())?, traces),
        end: conditions.rounds.end,
        hangs: basis.hangs,
    };
    let types = api::compare(&patch, &mut Reading { judge, lines })?;
    shown
        .left_out
        .extend(types.is_empty().then(|| "generated scenarios, since the test does not call the patched code through a header".to_owned()));
    for (name, compared) in types {
        let Compared { scenarios, regression, doubtful, same_bug, other_bug, race, unexplored, is_cut_short } = match compared {
            Ok(compared) => compared,
            Err(why) => {
                shown.left_out.push(format!("the scenarios of {name}, since {why}"));
                continue;
            }
        };
        if let Some(why) = unexplored {
            return Ok(Some(Refusal::new(Rule::NotJudged, format!("keeps the generated scenarios from running: {why}"))));
        }
        shown.clients.extend(
            [ClientKind::Sequential, ClientKind::Concurrent].into_iter().zip(scenarios).map(|(kind, runs)| Client::new(kind, &name, runs)),
        );
        let said = |rule, what: &str, told: Told| Refusal::new(rule, format!("{what}: {}", told.text));
        shown.warnings.extend(
            doubtful.map(|told| said(Rule::Behavior, "changes the behavior of a generated scenario that may misuse the API", told)),
        );
        shown.warnings.extend(other_bug.map(|told| said(Rule::Failure, "leaves another failure in a generated scenario", told)));
        shown.left_out.extend(is_cut_short.then(|| format!("further scenarios of {name}, since the time ran out")));
        if let Some((mut refusal, told)) = race {
            refusal.message += &format!(" in a generated scenario: {}", told.text);
            return Ok(Some(refusal));
        }
        if let Some(told) = same_bug {
            return Ok(Some(said(Rule::Failure, "leaves the bug for other callers of the same functions", told)));
        }
        let Some(told) = regression else { continue };
        return Ok(Some(match suspicion.filter(|_| told.reenters) {
            Some(at) => {
                let mut refusal = shown.warnings.remove(at);
                refusal.message += &format!(", and if that re-enters the library, {}", told.text);
                refusal
            }
            None if told.is_ordered => said(Rule::Behavior, "changes the behavior of sequential calls", told),
            None => said(Rule::OtherClients, "breaks a generated scenario that passes without it", told),
        }));
    }
    Ok(None)
}
