//! The linker of Rust programs: `capture` reads rustc's inputs and links, and the passes merge the crates between the two.
//!
//! The passes also return an index of each dependency, by which later merges of any program read only the functions that they need.

use std::ffi::OsString;
use std::process::ExitStatus;

use model::pass::{PassError, RUST};
use serde_bytes::ByteBuf;

use super::units::{exchange, order, own_version};
use crate::base::error::Failure;

/// Links as rustc asks its linker to, under `atomfix-rustc`.
pub fn link_rust(arguments: &[OsString]) -> Result<ExitStatus, Failure> {
    capture::rust::linker::run(arguments, |crates| {
        let (cache, version) = (capture::rust::linker::shared_cache(), own_version());
        let dependencies = crates.own.iter().chain(&crates.precompiled).skip(1);
        let entries: Vec<_> = dependencies.filter_map(|bitcode| Some(cache.as_ref()?.entry(&[version.as_bytes(), bitcode]))).collect();
        let known: Vec<_> = entries.iter().map(|entry| entry.read().map(ByteBuf::from)).collect();
        let (merged, indexes) = exchange::<Result<(ByteBuf, Vec<ByteBuf>), PassError>>(order(RUST, &(crates, &known)))??;
        for ((entry, index), _) in entries.iter().zip(indexes).zip(known).filter(|(_, known)| known.is_none()) {
            entry.write(&index);
        }
        Ok(merged.into_vec())
    })
}
