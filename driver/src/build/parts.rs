//! Adds the gate's hooks to a Rust program whose crates are optimized and compiled separately, so an edit rebuilds only the changed crates.
//!
//! Hooks are still placed in the whole module, since where they are needed depends on all callers.

use capture::Unit;
use capture::cache::Cache;
use model::pass::{Divided, FINISHED, PARTS, Transformed};
use serde_bytes::ByteBuf;

use super::units::{Whole, bitcode_of, cached_in, exchange, in_units, order, own_version};
use crate::base::error::Failure;

/// Units with the gate's hooks. The bitcode of a divided unit is that of its parts, one after the other.
pub(super) fn gated(units: &[&Unit], whole: Option<&Whole>, cache: &Cache) -> Result<Vec<Transformed>, Failure> {
    let joined = |(unit, Divided { mut transformed, parts }): (&&Unit, Divided)| {
        finished(unit, &parts, cache)?.iter().for_each(|part| transformed.bitcode.extend_from_slice(part));
        Ok(transformed)
    };
    units.iter().zip(in_units(units, exchange(order(PARTS, &(bitcode_of(units), whole)))?)?).map(joined).collect()
}

/// Only those that the cache does not have go to the passes.
fn finished(unit: &Unit, parts: &[ByteBuf], cache: &Cache) -> Result<Vec<ByteBuf>, Failure> {
    let version = own_version();
    let entries: Vec<_> = parts.iter().map(|part| cache.entry(&[FINISHED, version.as_bytes(), part])).collect();
    cached_in(&Vec::from_iter(parts), &entries, |missing| in_units(&vec![unit; missing.len()], exchange(order(FINISHED, &missing))?))
}
