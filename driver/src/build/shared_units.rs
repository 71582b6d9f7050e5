//! The gate's hooks in units that several programs link, as the tests of a suite link their library: each is transformed once.
//!
//! What becomes of a unit depends on the rest of its program only through which of the functions that it declares are defined there.

use std::collections::BTreeSet;

use capture::Unit;
use capture::cache::{Cache, Entry};
use model::hardening::Hardening;
use model::ids::SiteKey;
use model::overlap::ORDER;
use model::pass::{GATED, PassError, SYMBOLS, Symbols, Transformed};
use model::program::Module;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_bytes::Bytes;

use super::units::{ByOriginal, exchange, extract, in_unit, of_another_build, own_version};
use crate::base::error::Failure;
use crate::project::plan_text;

/// All units of one program, with the gate's hooks.
pub(super) fn gated<'u>(units: &[&'u Unit], cache: &Cache) -> Result<ByOriginal<'u>, Failure> {
    hooked(units, &symbols(units, cache)?, |_| true, (GATED, &()), cache)
}

/// The same with wrappers around the calls at these sites, and a plan's locks. Units that have neither are those of any gated build.
pub(super) fn wrapping<'u>(
    units: &[&'u Unit],
    sites: &BTreeSet<SiteKey>,
    plan: Option<&Hardening>,
    cache: &Cache,
) -> Result<ByOriginal<'u>, Failure> {
    let planned: BTreeSet<_> = plan.iter().flat_map(|plan| &plan.locks).flat_map(|lock| lock.functions()).collect();
    let is_everywhere = plan.is_some_and(|plan| !(plan.blocking.is_empty() && plan.endings.is_empty() && plan.memory_orders.is_empty()));
    let changes = |module: &Module| {
        let has_calls =
            module.functions.iter().flat_map(|function| &function.nodes).any(|node| node.site.is_some_and(|site| sites.contains(&site)));
        (has_calls, is_everywhere || module.functions.iter().any(|function| planned.contains(&function.key)))
    };
    let (changes, symbols) = (Vec::from_iter(extract(units, cache)?.iter().map(changes)), &symbols(units, cache)?);
    let mut done = hooked(units, symbols, |unit| changes[unit] == (false, false), (GATED, &()), cache)?;
    done.extend(hooked(units, symbols, |unit| changes[unit] == (true, false), (ORDER, &(sites, None::<String>)), cache)?);
    done.extend(hooked(units, symbols, |unit| changes[unit].1, (ORDER, &(sites, plan.map(plan_text))), cache)?);
    Ok(done)
}

fn symbols(units: &[&Unit], cache: &Cache) -> Result<Vec<Symbols>, Failure> {
    let version = own_version();
    let entries = units.iter().map(|unit| cache.entry(&[SYMBOLS, version.as_bytes(), &unit.bitcode]));
    cached(units, entries, |missing| postcard::to_extend(missing, SYMBOLS.to_vec()))
}

/// Some of a program's units, transformed by the order with this tag and these details.
fn hooked<'u>(
    units: &[&'u Unit],
    symbols: &[Symbols],
    is_chosen: impl Fn(usize) -> bool,
    (tag, details): (&[u8], &impl Serialize),
    cache: &Cache,
) -> Result<ByOriginal<'u>, Failure> {
    let (version, kind) = (own_version(), postcard::to_extend(details, tag.to_vec()).expect("an order has a binary form"));
    let own: BTreeSet<&str> = symbols.iter().flat_map(|symbols| &symbols.defined).map(String::as_str).collect();
    let chosen = || (0..units.len()).filter(|&unit| is_chosen(unit));
    let entries = chosen().map(|unit| {
        let resolved: Vec<u8> = symbols[unit].declared.iter().map(|name| own.contains(name.as_str()).into()).collect();
        cache.entry(&[&kind, version.as_bytes(), &resolved, &units[unit].bitcode])
    });
    let units: Vec<&Unit> = chosen().map(|unit| units[unit]).collect();
    let done: Vec<Transformed> = cached(&units, entries, |missing| postcard::to_extend(&(&own, details, missing), tag.to_vec()))?;
    Ok(units.iter().map(|unit| &*unit.bitcode).zip(done).collect())
}

/// A result for each unit: from its entry, or else from the passes, by one order for all that are missing.
fn cached<T: Serialize + DeserializeOwned>(
    units: &[&Unit],
    entries: impl Iterator<Item = Entry>,
    order: impl FnOnce(&[&Bytes]) -> postcard::Result<Vec<u8>>,
) -> Result<Vec<T>, Failure> {
    let entries: Vec<Entry> = entries.collect();
    let mut results: Vec<Option<T>> = entries.iter().map(|entry| postcard::from_bytes(&entry.read()?).ok()).collect();
    let missing: Vec<usize> = (0..units.len()).filter(|&n| results[n].is_none()).collect();
    if !missing.is_empty() {
        let bitcode: Vec<&Bytes> = missing.iter().map(|&n| Bytes::new(&units[n].bitcode)).collect();
        let answers: Vec<Result<T, PassError>> = exchange(order(&bitcode).expect("an order has a binary form"))?;
        for (n, answer) in missing.into_iter().zip(answers) {
            let result = results[n].insert(answer.map_err(|error| in_unit(error, &units[n].origin))?);
            entries[n].write(&postcard::to_stdvec(result).expect("an answer has a binary form"));
        }
    }
    results.into_iter().collect::<Option<_>>().ok_or_else(of_another_build)
}
