//! Detects constraints that hide a failure by preventing a thread from doing its work.
//!
//! A worker that is blocked until shutdown never fails. Under such a constraint, the thread never reaches the injected wait, or skips later
//! code that it ran in the profile's passing runs.

use model::constraint::Constraint;
use model::ids::SiteKey;

use super::execution::{Execution, Position};

/// Whether a constraint that holds a thread back, an early start or a first order, does so. `passing` are executions that obey
/// the constraint, and `worked` says whether a passing run of the profile executed a site.
#[must_use]
pub fn skips_work(constraint: &Constraint, failing: &Execution, passing: &[Execution], worked: &dyn Fn(SiteKey) -> bool) -> bool {
    let held: Vec<SiteKey> = match constraint {
        Constraint::Exclusive(regions) => regions.iter().filter(|region| region.from == region.to).map(|region| region.from).collect(),
        Constraint::First { then, .. } => vec![*then],
        Constraint::All { .. } => Vec::new(),
    };
    let is_skipped = |site: SiteKey| passing.iter().all(|run| !run.first.contains_key(&site));
    let skips = |site: SiteKey| is_skipped(site) || following(failing, site).any(|later| worked(later) && is_skipped(later));
    !passing.is_empty() && held.into_iter().any(skips)
}

/// The sites that the first thread to run a site ran after it, and that no thread had run before.
fn following(run: &Execution, site: SiteKey) -> impl Iterator<Item = SiteKey> {
    let root = |frame: usize| run.stack(Position { frame, index: 0 }).last().map(|at| at.frame);
    let own = run.frames.iter().position(|frame| frame.path.iter().any(|&(_, other)| other == site)).and_then(root);
    let sites = (0..run.frames.len()).filter(move |&frame| own.is_some() && root(frame) == own).flat_map(|frame| &run.frames[frame].path);
    sites.map(|&(_, other)| other).filter(move |other| run.first.get(other) > run.first.get(&site))
}
