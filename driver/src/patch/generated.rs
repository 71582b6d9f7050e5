//! What generated scenarios say of a patch.

use judge::{Concerned, Refusal, Rule};
use report::bugs::{Client, ClientKind, Shown};

use super::lines::Lines;
use super::workspace::{Overlay, Warnings, Workspace};
use crate::api::{self, Compared, Told};
use crate::base::error::Failure;
use crate::build::gated::Subject;
use crate::fix::searches::Conditions;

/// Compares the types of the program `before` the patch. Returns the first regression, and adds all else to what was `shown`.
pub(super) fn check(
    (before, overlay): (&Subject, &Overlay),
    concerned: &Concerned,
    conditions: Conditions<'_>,
    (shown, lines): (&mut Shown, &mut Lines),
) -> Result<Option<Refusal>, Failure> {
    let apply = |subject: &Subject| {
        let compiled = subject.extracted(&|_| ()).and_then(|program| Workspace::open(subject, &program)?.compile(overlay, Warnings::Own));
        compiled.map_err(|failure| format!("cannot be built: {}", failure.what))?
    };
    let suspicion = shown.warnings.iter().position(|own| own.rule == Rule::ForeignCode);
    let (seed, stop, is_over) = (conditions.rounds.seed, conditions.limits.stop, &|| conditions.is_over());
    let patch = api::Patch { program: before, concerned, suspects_callbacks: suspicion.is_some(), apply: &apply, seed, stop, is_over };
    let types = api::compare(&patch, &mut |interpreter, traces| lines.add(interpreter, traces))?;
    shown.left_out.extend(types.is_empty().then(|| "generated scenarios, since the test reaches the patch through no header".to_owned()));
    for (name, compared) in types {
        let Compared { scenarios, regression, doubtful, left } = match compared {
            Ok(compared) => compared,
            Err(why) => {
                shown.left_out.push(format!("the scenarios of {name}, since {why}"));
                continue;
            }
        };
        shown.clients.extend(
            [ClientKind::Sequential, ClientKind::Concurrent].into_iter().zip(scenarios).map(|(kind, runs)| Client::new(kind, &name, runs)),
        );
        let said = |rule, what: &str, told: Told| Refusal::new(rule, format!("{what}: {}", told.text));
        shown.warnings.extend(doubtful.map(|told| said(Rule::Behavior, "changes a generated scenario that may be a misuse", told)));
        shown.warnings.extend(left.map(|told| said(Rule::Failure, "leaves a failure in a generated scenario", told)));
        let Some(told) = regression else { continue };
        return Ok(Some(match suspicion.filter(|_| told.reenters) {
            Some(at) => {
                let mut refusal = shown.warnings.remove(at);
                refusal.message += &format!(", and if that calls back in, {}", told.text);
                refusal
            }
            None if told.is_ordered => said(Rule::Behavior, "changes what happens with one call at a time", told),
            None => said(Rule::OtherClients, "breaks a generated scenario that passes without it", told),
        }));
    }
    Ok(None)
}
