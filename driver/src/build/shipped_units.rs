//! Hardens the units of a file that ships, and caches each. After an edit that leaves the locks as they were, only its unit is hardened again.

use std::collections::BTreeSet;

use capture::Unit;
use capture::cache::Cache;
use model::pass::{Facts, HARDENED, PassError, Shipped};
use model::plan::Plan;
use rayon::prelude::*;
use serde_bytes::ByteBuf;

use super::units::{ByOriginal, bitcode_of, exchange, for_passes, in_units, order, own_version};
use crate::base::error::Failure;

/// The units with a plan's locks, and the table of those. Calls on libraries' mutexes are announced if there are `announcing` units.
pub(super) fn harden<'u>(
    [planned, announcing]: [&[&'u Unit]; 2],
    plan: &Plan,
    cache: &Cache,
) -> Result<(ByOriginal<'u>, Vec<u8>), Failure> {
    let mut seen = BTreeSet::new();
    let units = Vec::from_iter(planned.iter().chain(announcing).copied().filter(|unit| seen.insert(&unit.bitcode)));
    let (announces, plan) = (!announcing.is_empty(), for_passes(plan));
    let kind = order(HARDENED, &(own_version(), announces, &plan));
    let entries: Vec<_> = units.par_iter().map(|unit| cache.entry(&[&kind, &unit.bitcode])).collect();
    // Each with the facts of the file that it was hardened for.
    let mut known: Vec<Option<(Shipped, Facts)>> = entries.par_iter().map(|entry| postcard::from_bytes(&entry.read()?).ok()).collect();
    loop {
        let others = known.iter().flatten().fold(Facts::default(), |all, ((_, own), _)| all.and(own));
        let missing = Vec::from_iter((0..units.len()).filter(|&n| known[n].is_none()));
        let asked = Vec::from_iter(missing.iter().map(|&n| units[n]));
        let (done, all, table): (_, Facts, Result<ByteBuf, PassError>) =
            exchange(order(HARDENED, &(announces, &plan, bitcode_of(&asked), others)))?;
        if known.iter().flatten().any(|(_, old)| *old != all) {
            known.fill(None);
            continue;
        }
        for (n, done) in missing.into_iter().zip(in_units(&asked, done)?) {
            entries[n].write(&order(&[], known[n].insert((done, all.clone()))));
        }
        let done = units.iter().zip(known.into_iter().flatten()).map(|(unit, ((done, _), _))| (&*unit.bitcode, done));
        return Ok((done.collect(), table?.into_vec()));
    }
}
