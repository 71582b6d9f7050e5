//! Computes and caches each unit's *outline*: the summary of its declarations and data flow that the judge of patches reads.

use capture::Unit;
use capture::cache::Cache;

use super::units::{bitcode_of, cached, exchange, order};
use crate::base::error::Failure;

/// The outline of each unit. Only those that the cache does not have are read.
pub(crate) fn outlines(units: &[&Unit], cache: &Cache) -> Result<Vec<outline::Unit>, Failure> {
    cached(units, cache, outline::ORDER, |missing| exchange(order(outline::ORDER, &bitcode_of(missing))))
}
