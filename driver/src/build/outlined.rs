//! The outlines of units, which the judge of patches reads.

use capture::Unit;
use capture::cache::Cache;
use model::pass::PassError;
use serde_bytes::Bytes;

use super::units::{cached, exchange};
use crate::base::error::Failure;

/// The outline of each unit. Only those that the cache does not have are read.
pub(crate) fn outlines(units: &[&Unit], cache: &Cache) -> Result<Vec<outline::Unit>, Failure> {
    cached(units, cache, outline::ORDER, |missing| {
        let bitcode: Vec<&Bytes> = missing.iter().map(|unit| Bytes::new(&unit.bitcode)).collect();
        exchange::<Vec<Result<outline::Unit, PassError>>>(
            postcard::to_extend(&bitcode, outline::ORDER.to_vec()).expect("an order has a binary form"),
        )
    })
}
