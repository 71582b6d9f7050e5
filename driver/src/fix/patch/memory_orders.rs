//! The patch for memory orders that are too weak. The search for them needs no builds, so only its result is compiled and explored.

use explorer::protocol::setup::End;
use model::report::Build;
use report::bugs::{Bug, Verdict, Verified};

use super::reading::Basis;
use super::verify::{Verifier, Version};
use super::workspace::Overlay;
use crate::base::error::Failure;
use crate::base::event::Event;
use crate::base::wording::counted;
use crate::check::causes::Classes;
use crate::check::conclusion;
use crate::check::explanation::Explanation;
use crate::check::runner::Runner;
use crate::fix::memory_orders::{Trials, summary};
use crate::repair::searches::Goal;

/// The weak-memory bug of an unedited program, if it has one, and the program with its patch, if that verifies.
pub(super) fn patch<'a>(verifier: &Verifier<'a>, runner: &Runner<'a>) -> Result<Option<(Bug, Option<Version<'a>>)>, Failure> {
    let &Verifier { workspace, conditions, author, .. } = verifier;
    let Some(found) = Trials::new(runner, Classes::new(), conditions.rounds).strengthen(|_| true)? else { return Ok(None) };
    let (failure, mut bug, mut patch) = (&found.before.found.failures[0], Bug::default(), Verified::default());
    let explanation = Explanation::of(runner, &found.before, failure);
    (bug.kind, bug.location) = (failure.kind.to_string(), explanation.location(&runner.sources()));
    let places = found.in_source();
    let summaries: Vec<String> = places.iter().map(|&(site, to)| summary(site, to)).collect();
    let unpatched = |mut bug: Bug, why: String| {
        bug.reasons = [why].into_iter().chain(summaries.iter().map(|summary| format!("strengthen {summary}"))).collect();
        Ok(Some((bug, None)))
    };
    // Rust's closures have no names.
    let named =
        places.iter().map(|(site, _)| &site.position).map(|at| if at.function.starts_with('{') { &*at.file } else { &*at.function });
    let mut functions: Vec<&str> = named.collect();
    functions.sort_unstable();
    functions.dedup();
    patch.title = format!(
        "Strengthen memory orders in {}",
        if functions.len() > 2 { counted(functions.len(), "function") } else { functions.join(" and ") }
    );
    let rust = workspace.rust_files(places.iter().map(|(site, _)| &*site.position.file));
    patch.changes = match proposer::reworded(if rust.is_empty() { workspace.files() } else { &rust }, &found.changes) {
        Ok(changes) => changes,
        Err(why) => return unpatched(bug, why),
    };
    patch.paragraphs = vec![format!(
        "In the C11 memory model these orders allow a failure ({} at {}). This changes {}.",
        bug.kind,
        bug.location,
        summaries.join(", and ")
    )];
    // Only cargo can compile a crate again, so the evidence is the search in which the gate overrode the orders. The judge has no
    // patched build to read, but a stronger order takes no mutex and changes no declaration.
    if !rust.is_empty() {
        let Some(schedules) = found.passed.filter(|schedules| *schedules > 0) else {
            return unpatched(bug, format!("\"{}\" leaves a failure", patch.title));
        };
        patch.verification = format!(
            "Verified by atomfix on the compiled program: with these orders, {} in the C11 memory model show no failure that is due to \
             memory orders. The patched source was not compiled. This covers only the code that this test ran.",
            counted(schedules, "schedule")
        );
        verified(&mut bug, patch);
        return Ok(Some((bug, None)));
    }
    (conditions.observer)(Event::Patching(&patch.title));
    let overlay: Overlay = patch.changes.iter().map(|change| (change.path.clone(), change.new.clone())).collect();
    let subject = match workspace.compile(&overlay, author.warnings())? {
        Ok(subject) => subject,
        Err(why) => return unpatched(bug, format!("\"{}\" {why}", patch.title)),
    };
    let basis = Basis::new(conditions.rounds, runner, &Overlay::new(), &found.before, &explanation)?;
    if let Some(refusal) = verifier.reader.judge(&basis, &subject, &overlay, |judge| author.refusals(&mut judge.findings()))?.first() {
        return unpatched(bug, format!("\"{}\" {refusal}", patch.title));
    }
    let patched = conditions.runner(subject, Build::Original)?;
    let weak = Trials::new(&patched, found.others.clone(), conditions.rounds).failures()?;
    let is_complete = found.others.is_empty() && conclusion::is_complete(&patched, &weak);
    // A complete search in the C11 model has covered the sequentially consistent schedules too.
    let explored =
        if is_complete { weak.clone() } else { conditions.rounds.search(&patched, End::FirstFailure, conditions.rounds.round())? };
    let version = Version::new(patched, overlay, Goal::Failures, explored);
    if let Some(left) = weak.found.failures.first() {
        return unpatched(bug, format!("\"{}\" leaves a failure ({})", patch.title, left.kind));
    }
    if weak.counts.schedules == 0 || conditions.is_stopped() {
        return unpatched(bug, format!("\"{}\" was explored too briefly to tell", patch.title));
    }
    patch.verification = format!(
        "Verified by atomfix: the patched source compiles without a new warning, and {} search of {} in the C11 memory model finds {}. \
         This covers only the code that this test ran.",
        if is_complete { "a complete" } else { "an incomplete" },
        counted(weak.counts.schedules, "schedule"),
        if found.others.is_empty() { "no failure and no data race" } else { "no failure that is due to memory orders" }
    );
    verified(&mut bug, patch);
    Ok(Some((bug, Some(version))))
}

fn verified(bug: &mut Bug, patch: Verified) {
    let verdict = Verdict { title: patch.title.clone(), refusals: Vec::new(), changes: patch.changes.clone() };
    (bug.candidates, bug.patch) = (vec![verdict], Some(patch));
}
