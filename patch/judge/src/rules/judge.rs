//! Applies the rules to one patch.

use std::collections::BTreeSet;

use super::coverage::Claims;
use super::{balance, concurrency, declarations, exclusion, foreign, identity, order, owner, templates, waits};
use crate::code::Linked;
use crate::compared::{Compared, Edit};
use crate::data::Leaf;
use crate::extent::{self, Changed, Concerned};
use crate::flow::site::{Act, Frame};
use crate::locking::{Locking, locking};
use crate::unemitted;
use crate::verdict::{Finding, Findings, Line, Refusal, gravest};
use crate::witness::Witness;

/// The judge of one patch.
pub struct Judge<'u> {
    compared: Compared<'u>,
    claims: Claims,
    /// See [`identity`].
    handles: BTreeSet<Leaf>,
    unemitted: Option<BTreeSet<String>>,
    in_template: Option<Refusal>,
}

impl<'u> Judge<'u> {
    /// Reads the `units` before and after some edits. `is_project` tells the project's files from the system's, and `witness` has traces
    /// of the build before.
    #[must_use]
    pub fn new(units: [&[Linked<'u>]; 2], is_project: &dyn Fn(&str) -> bool, edits: &[Edit<'_>], witness: &'u Witness) -> Self {
        let compared = Compared::new(units, is_project, edits, witness);
        let claims = Claims::of(&compared);
        let in_template = templates::uncovered(&compared, edits, &claims.guarded());
        let handles = identity::racing_handles(&compared);
        Self { unemitted: unemitted::templates(&compared, edits, claims.data()), in_template, claims, handles, compared }
    }

    /// Whether functions that the compiler left out may use the data or the mutex. They are judged once both builds are compiled with
    /// all their inline functions, and with all members of these instances of templates.
    #[must_use]
    pub fn unemitted(&self) -> Option<&BTreeSet<String>> {
        self.unemitted.as_ref()
    }

    /// All that the code alone says against the patch, by how certain it is: the gravest finding of each rule.
    #[must_use]
    pub fn findings(&self) -> Findings {
        let mut findings = Findings::default();
        for finding in self.found() {
            match finding {
                Finding::Fault(refusal) => findings.faults.push(refusal),
                Finding::Suspicion(refusal) => findings.suspicions.push(refusal),
                Finding::Unresolved(refusal) => findings.unresolved.push(refusal),
            }
        }
        findings
    }

    pub(super) fn found(&self) -> Vec<Finding> {
        let compared = &self.compared;
        let (imbalance, unresolved) = (balance::check(compared), balance::unresolved(compared));
        // All that follows such a path seems to run under the mutex.
        if matches!(imbalance, Some(Finding::Fault(_))) {
            return imbalance.into_iter().collect();
        }
        let knows_holds = imbalance.is_none() && unresolved.is_none();
        let by_holds = |finding: Finding| if knows_holds { finding } else { Finding::Suspicion(finding.refusal()) };
        let elsewhere = || self.in_template.clone().or_else(|| waits::check(compared)).map(Finding::Suspicion);
        let coverage = self.claims.uncovered(compared).or_else(elsewhere).into_iter().chain(exclusion::check(compared));
        let found = [
            imbalance,
            declarations::check(compared).map(Finding::Suspicion),
            gravest(owner::check(compared).into_iter().chain(identity::locked_by_caller(compared, &self.handles, &self.claims))),
            foreign::check(compared).map(Finding::Suspicion),
            order::check(compared).map(by_holds),
            concurrency::check(compared).map(Finding::Suspicion),
            gravest(coverage).map(by_holds),
            unresolved,
        ];
        found.into_iter().flatten().collect()
    }

    /// The lines with code that the patch inserts or changes, sorted.
    #[must_use]
    pub fn changed(&self) -> Vec<Changed> {
        extent::changed(&self.compared)
    }

    /// The functions that the patch changes, and the other users of their data.
    #[must_use]
    pub fn concerned(&self) -> Concerned {
        extent::concerned(&self.compared)
    }

    /// The code that the patch's locking depends on.
    #[must_use]
    pub fn locking(&self) -> Locking {
        locking(&self.compared)
    }

    /// A few unpatched functions that look like a patched one as it was before, the closest first.
    #[must_use]
    pub fn lookalikes(&self) -> Vec<Line> {
        extent::lookalikes(&self.compared)
    }

    /// Whether the patch adds or edits a wait or a sleep, so that it may be right only while timers are timely.
    #[must_use]
    pub fn edits_wait(&self) -> bool {
        let (build, code) = (&self.compared.after, &self.compared.after.version.code);
        let is_edited = |frame: &Frame| build.is_changed(&code.functions[frame.function], frame.position[0]);
        let mut sites = build.version.facts.iter().flat_map(|facts| &facts.sites);
        sites.any(|site| matches!(site.act, Act::Wait(_)) && site.stack.iter().any(is_edited))
    }

    /// Whether the patch puts racing data under a mutex or has to repair the way to one, so that [`Judge::race_left`] has something to ask.
    #[must_use]
    pub fn protects_data(&self) -> bool {
        !self.claims.is_empty() || !self.handles.is_empty()
    }

    /// A race on that data in traces of the patched build.
    #[must_use]
    pub fn race_left(&self, patched: &Witness) -> Option<Refusal> {
        identity::race_left(&self.compared, &self.handles, patched).or_else(|| self.claims.race_left(&self.compared, patched))
    }
}
