//! A witness from recordings of real threads, which have conflicts but no trace.

use std::collections::BTreeSet;

use model::ids::SiteKey;
use model::program::Program;

use crate::witness::{Side, Witness};

impl Witness {
    /// Each conflict has its two stacks, the outermost frame first, and whether it is a data race.
    #[must_use]
    pub fn recorded(
        program: &Program,
        is_project: &dyn Fn(&str) -> bool,
        conflicts: &[([&[SiteKey]; 2], bool)],
        ran: &BTreeSet<SiteKey>,
    ) -> Self {
        let (sites, mut witness) = (program.sites(), Self::default());
        let spot = |site: &SiteKey| {
            let &(function, node) = sites.get(site)?;
            let position = program.function(function).node(node).source.0.last().filter(|position| is_project(&position.file))?;
            Some((program.function(function).call_name(), [position.line, position.column]))
        };
        let side = |stack: &[SiteKey]| {
            Some(Side { stack: stack.iter().filter_map(spot).collect(), frees: false }).filter(|own| !own.stack.is_empty())
        };
        for (stacks, is_race) in conflicts {
            let [Some(one), Some(other)] = stacks.map(side) else { continue };
            witness.racing.extend([&one, &other].into_iter().filter(|_| *is_race).cloned());
            witness.conflicts.insert([one, other]);
        }
        witness.ran.extend(ran.iter().filter_map(spot).map(|(function, _)| function));
        witness
    }
}
