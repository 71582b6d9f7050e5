//! The gate's hooks in units that several programs link, as the tests of a suite link their library: each is transformed once.
//!
//! What becomes of a unit depends on the rest of its program only through which of the functions that it declares are defined there.

use std::collections::BTreeSet;

use capture::Unit;
use capture::cache::{Cache, Entry};
use model::pass::{GATED, PassError, SYMBOLS, Symbols, Transformed};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_bytes::Bytes;

use super::units::{ByOriginal, exchange, in_unit, of_another_build, own_version};
use crate::base::error::Failure;

/// All units of one program, with the gate's hooks.
pub(super) fn gated<'u>(units: &[&'u Unit], cache: &Cache) -> Result<ByOriginal<'u>, Failure> {
    let version = own_version();
    let entries = units.iter().map(|unit| cache.entry(&[SYMBOLS, version.as_bytes(), &unit.bitcode]));
    let symbols: Vec<Symbols> = cached(units, entries, |missing| postcard::to_extend(missing, SYMBOLS.to_vec()))?;
    let own: BTreeSet<&str> = symbols.iter().flat_map(|symbols| &symbols.defined).map(String::as_str).collect();
    let entries = units.iter().zip(&symbols).map(|(unit, symbols)| {
        let resolved: Vec<u8> = symbols.declared.iter().map(|name| own.contains(name.as_str()).into()).collect();
        cache.entry(&[GATED, version.as_bytes(), &resolved, &unit.bitcode])
    });
    let done: Vec<Transformed> = cached(units, entries, |missing| postcard::to_extend(&(&own, missing), GATED.to_vec()))?;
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
