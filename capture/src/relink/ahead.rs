//! Compiles the units of several links at once, so that all cores work and each unit is compiled once. The links find them in the cache.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::mpsc::channel;

use rayon::prelude::*;

use crate::cache::Cache;
use crate::open::Unit;
use crate::toolchain::{self, Tool};
use crate::{CaptureError, bitcode, command, files};

/// Compiles the new bitcode of these units, unless the cache has it. `progress` gets how many are done, and of how many.
pub fn compile_ahead(units: &[(&Unit, &[u8])], cache: &Cache, progress: &dyn Fn(usize, usize)) -> Result<(), CaptureError> {
    let (clang, mut seen, mut missing) = (&toolchain::find(Tool::Clang)?, BTreeSet::new(), Vec::new());
    for &(unit, whole) in units.iter().filter(|(unit, whole)| seen.insert((&unit.command, *whole))) {
        let parts = Some(bitcode::units(whole).unwrap_or_default()).filter(|parts| parts.len() > 1).unwrap_or_else(|| vec![whole]);
        let is_missing = |part: &&[u8]| command::entry(cache, clang, &unit.command, part).is_some_and(|entry| !entry.exists());
        missing.extend(parts.into_iter().filter(is_missing).map(|part| (unit, part)));
    }
    // A thread of the pool must not wait for it. The links compile what they lack.
    if missing.is_empty() || rayon::current_thread_index().is_some() {
        return Ok(());
    }
    // A large one at the end would leave the other cores idle.
    missing.sort_by_key(|(_, part)| Reverse(part.len()));
    let ((sender, done), mut result) = (channel(), Ok(()));
    let compile = move |&(unit, part): &(&Unit, &[u8])| {
        let folder = files::temporary()?;
        command::compile_cached(clang, &unit.command, part, (&unit.origin, Some(cache)), &folder.path().join("unit.o"))
            .map(|()| _ = sender.send(()))
    };
    rayon::in_place_scope(|scope| {
        scope.spawn(|_| result = missing.iter().par_bridge().try_for_each(compile));
        progress(0, missing.len());
        (1..).zip(done).for_each(|(count, ())| progress(count, missing.len()));
    });
    result
}
