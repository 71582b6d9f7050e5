//! Applies the rules to one patch.

use std::collections::BTreeSet;

use super::coverage::Claims;
use super::{concurrency, declarations, foreign, order, owner, templates, waits};
use crate::code::Linked;
use crate::compared::{Compared, Edit};
use crate::flow::site::{Act, Frame};
use crate::unemitted;
use crate::verdict::Refusal;
use crate::witness::Witness;

/// The judge of one patch.
pub struct Judge<'u> {
    compared: Compared<'u>,
    claims: Claims,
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
        Self { unemitted: unemitted::templates(&compared, edits, claims.data()), in_template, claims, compared }
    }

    /// Whether functions that the compiler left out may use the data or the mutex. They are judged once both builds are compiled with
    /// all their inline functions, and with all members of these instances of templates.
    #[must_use]
    pub fn unemitted(&self) -> Option<&BTreeSet<String>> {
        self.unemitted.as_ref()
    }

    /// The first fault under each rule that the code alone shows.
    #[must_use]
    pub fn refusals(&self) -> Vec<Refusal> {
        // All that follows such a path seems to run under the mutex.
        if let Some(refusal) = order::imbalance(&self.compared) {
            return vec![refusal];
        }
        let rules = [declarations::check, owner::check, foreign::check, order::check, concurrency::check];
        rules
            .iter()
            .filter_map(|rule| rule(&self.compared))
            .chain(self.claims.uncovered(&self.compared).or_else(|| self.in_template.clone()).or_else(|| waits::check(&self.compared)))
            .collect()
    }

    /// Whether the patch adds or edits a wait or a sleep, so that it may be right only while timers are timely.
    #[must_use]
    pub fn edits_wait(&self) -> bool {
        let (build, code) = (&self.compared.after, &self.compared.after.version.code);
        let is_edited = |frame: &Frame| build.is_changed(&code.functions[frame.function], frame.position[0]);
        let mut sites = build.version.facts.iter().flat_map(|facts| &facts.sites);
        sites.any(|site| matches!(site.act, Act::Wait(_)) && site.stack.iter().any(is_edited))
    }

    /// Whether the patch puts racing data under a mutex, so that [`Judge::race_left`] has something to ask.
    #[must_use]
    pub fn protects_data(&self) -> bool {
        !self.claims.is_empty()
    }

    /// A race on that data in traces of the patched build.
    #[must_use]
    pub fn race_left(&self, patched: &Witness) -> Option<Refusal> {
        self.claims.race_left(&self.compared, patched)
    }
}
