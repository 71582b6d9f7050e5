//! The linker of Rust programs: `capture` reads rustc's inputs and links, and the passes merge the crates between the two.
//!
//! The passes also return an index of each dependency, by which later merges of any program read only the functions that they need.

use std::ffi::OsString;
use std::path::Path;
use std::process::ExitStatus;

use capture::cache::Cache;
use model::pass::{Crates, NEWER, PassError, RUST};
use serde_bytes::ByteBuf;

use super::units::{cached_in, exchange, order, own_version};
use crate::base::error::Failure;

/// Links as rustc asks its linker to, under `atomfix-rustc`.
pub fn link_rust(arguments: &[OsString]) -> Result<ExitStatus, Failure> {
    capture::rust::linker::run(arguments, |mut crates| {
        let (cache, version) = (capture::rust::linker::shared_cache(), own_version());
        if let (Some(library), Some(cache)) = (capture::rust::linker::newer_llvm(), &cache) {
            convert(&mut crates, &library, cache)?;
        }
        let dependencies = crates.own.iter().chain(&crates.precompiled).skip(1);
        let entries: Vec<_> = dependencies.filter_map(|bitcode| Some(cache.as_ref()?.entry(&[version.as_bytes(), bitcode]))).collect();
        let known: Vec<_> = entries.iter().map(|entry| entry.read().map(ByteBuf::from)).collect();
        let (merged, indexes) = exchange::<Result<(ByteBuf, Vec<ByteBuf>), PassError>>(order(RUST, &(&crates, &known)))??;
        for ((entry, index), _) in entries.iter().zip(indexes).zip(known).filter(|(_, known)| known.is_none()) {
            entry.write(&index);
        }
        Ok(merged.into_vec())
    })
}

/// Replaces the bitcode of a newer LLVM by ours.
fn convert(crates: &mut Crates, library: &Path, cache: &Cache) -> Result<(), Failure> {
    let (modules, version) = (Vec::from_iter(crates.own.iter().chain(&crates.precompiled)), own_version());
    let entries = Vec::from_iter(modules.iter().map(|module| cache.entry(&[version.as_bytes(), NEWER, module])));
    let mut converted = cached_in(&modules, &entries, |missing| {
        let answers: Vec<Result<ByteBuf, PassError>> = exchange(order(NEWER, &(library, missing)))?;
        Ok(answers.into_iter().collect::<Result<_, _>>()?)
    })?;
    crates.precompiled = converted.split_off(crates.own.len());
    crates.own = converted;
    Ok(())
}
