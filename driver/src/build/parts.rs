//! The gate's hooks in a program whose Rust crates are optimized and compiled apart, so that an edit costs only those that it changes.
//!
//! Hooks are still placed in the whole module, since where they are needed depends on all callers.

use capture::Unit;
use capture::cache::Cache;
use model::pass::{Divided, FINISHED, PARTS, PassError};
use serde_bytes::{ByteBuf, Bytes};

use super::units::{ByOriginal, exchange, in_unit, of_another_build, own_version};
use crate::base::error::Failure;

/// All units of one program, with the gate's hooks. The bitcode of a divided unit is that of its parts, one after the other.
pub(super) fn gated<'u>(units: &[&'u Unit], cache: &Cache) -> Result<ByOriginal<'u>, Failure> {
    let bitcode: Vec<&Bytes> = units.iter().map(|unit| Bytes::new(&unit.bitcode)).collect();
    let answers: Vec<Result<Divided, PassError>> = exchange(order(PARTS, &bitcode))?;
    if answers.len() != units.len() {
        return Err(of_another_build());
    }
    let whole = |(&unit, answer): (&&'u Unit, Result<Divided, PassError>)| {
        let Divided { mut transformed, parts } = answer.map_err(|error| in_unit(error, &unit.origin))?;
        transformed.bitcode.extend(finished(unit, &parts, cache)?.concat());
        Ok((&*unit.bitcode, transformed))
    };
    units.iter().zip(answers).map(whole).collect()
}

/// Only those that the cache does not have go to the passes.
fn finished(unit: &Unit, parts: &[ByteBuf], cache: &Cache) -> Result<Vec<Vec<u8>>, Failure> {
    let version = own_version();
    let entries: Vec<_> = parts.iter().map(|part| cache.entry(&[FINISHED, version.as_bytes(), part])).collect();
    let mut results: Vec<Option<Vec<u8>>> = entries.iter().map(|entry| entry.read()).collect();
    let missing: Vec<usize> = (0..parts.len()).filter(|&n| results[n].is_none()).collect();
    if !missing.is_empty() {
        let bitcode: Vec<&Bytes> = missing.iter().map(|&n| Bytes::new(&parts[n])).collect();
        let answers: Vec<Result<ByteBuf, PassError>> = exchange(order(FINISHED, &bitcode))?;
        for (n, answer) in missing.into_iter().zip(answers) {
            entries[n].write(results[n].insert(answer.map_err(|error| in_unit(error, &unit.origin))?.into_vec()));
        }
    }
    results.into_iter().collect::<Option<_>>().ok_or_else(of_another_build)
}

fn order(tag: &[u8], modules: &[&Bytes]) -> Vec<u8> {
    postcard::to_extend(modules, tag.to_vec()).expect("an order has a binary form")
}
