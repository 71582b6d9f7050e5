//! Where the recorder's sites are in the source.

use model::ids::SiteKey;
use model::operation::Effect;
use model::program::Program;

/// The source positions of sites as the recorder names them.
pub(super) fn positions<const N: usize>(program: &Program, keys: [SiteKey; N]) -> [String; N] {
    let sites = program.sites();
    keys.map(|site| {
        // The key of an effect of a call turns back into that of the call.
        let found = Effect::ALL.iter().find_map(|effect| sites.get(&effect.of(site)));
        found.map_or_else(|| "?".to_owned(), |&(function, node)| program.function(function).place_of(node))
    })
}
