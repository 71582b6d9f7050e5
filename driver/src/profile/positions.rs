//! Where the recorder's sites are in the source.

use std::collections::BTreeMap;

use model::ids::{FunctionId, NodeId, SiteKey};
use model::operation::Effect;
use model::prediction::trap::Trap;
use model::program::Program;

/// The source positions of a program's sites, as the recorder names them.
#[derive(Debug)]
pub struct Positions<'a> {
    program: &'a Program,
    sites: BTreeMap<SiteKey, (FunctionId, NodeId)>,
}

impl<'a> Positions<'a> {
    /// Indexes all sites, so make it once for many questions.
    #[must_use]
    pub fn new(program: &'a Program) -> Self {
        Self { program, sites: program.sites() }
    }

    /// The position of a site, or `?`.
    #[must_use]
    pub fn of(&self, site: SiteKey) -> String {
        // The key of an effect of a call turns back into that of the call.
        let found = Effect::ALL.iter().find_map(|effect| self.sites.get(&effect.of(site)));
        found.map_or_else(|| "?".to_owned(), |&(function, node)| self.program.function(function).place_of(node))
    }

    /// Where a directed run paused a thread, in words.
    #[must_use]
    pub fn pause(&self, trap: &Trap) -> String {
        let [first, second, remote] = [trap.first, trap.second, trap.remote].map(|site| self.of(site));
        format!("a thread was paused between {first} and {second} to let another thread run at {remote}")
    }
}
