//! Finds the functions of a program's dependencies that it cannot reach, so that the merge need not read their bodies.
//!
//! Each dependency has an index of what its symbols use, which the driver caches. A function that is not needed is merged as a stub that
//! uses the same symbols in the same order. It cannot be left out: LLVM numbers equal local names as it meets them, and those numbers are
//! in the keys of stored schedules and plans. So the merged module is the same as if all bodies had been read.

use std::collections::HashMap;

use model::ids::fnv1a;
use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;

use super::explored::is_symbolizer;
use crate::PassError;
use crate::llvm::{Module, Stub, Value, each_symbol};

/// The symbols of a module, in the order of [`each_symbol`].
#[derive(Serialize, Deserialize)]
pub(super) struct Index(Vec<Symbol>);

#[derive(Serialize, Deserialize)]
struct Symbol {
    /// The hash of its name, unless it is local.
    name: Option<u64>,
    /// Whether it may stay though nothing uses it.
    is_root: bool,
    is_symbolizer: bool,
    uses: Vec<u32>,
}

/// Whether the program keeps the code that prints backtraces.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Symbolizer {
    Kept,
    Dropped,
}

impl Index {
    /// The stored form of a module's index.
    pub(super) fn write(bitcode: &[u8]) -> Result<ByteBuf, PassError> {
        let mut symbols = Vec::new();
        each_symbol(bitcode, &mut |symbol, uses| {
            let is_root = !symbol.is_declaration() && (symbol.has_comdat() || !symbol.is_local() && !has_rust_name(symbol));
            let is_symbolizer = symbol.as_function().is_some_and(is_symbolizer);
            symbols.push(Symbol { name: name(symbol), is_root, is_symbolizer, uses: uses.to_vec() });
        })?;
        Ok(postcard::to_vec(&Self(symbols)).expect("an index has a binary form").into())
    }

    pub(super) fn read(stored: &[u8]) -> Result<Self, PassError> {
        postcard::from_bytes(stored).map_err(|error| PassError::Internal { what: format!("an index that cannot be read: {error}") })
    }
}

/// For each dependency of the `first` crate, the symbols that nothing reaches.
pub(super) fn stubs<'i>(first: Module<'_>, dependencies: &'i [Index], symbolizer: Symbolizer) -> Vec<Vec<Stub<'i>>> {
    let (mut named, mut work) = (HashMap::<u64, Vec<(usize, usize)>>::new(), Vec::new());
    for (module, index) in dependencies.iter().enumerate() {
        for (number, symbol) in index.0.iter().enumerate() {
            symbol.name.into_iter().for_each(|name| named.entry(name).or_default().push((module, number)));
            work.extend(symbol.is_root.then_some((module, number)));
        }
    }
    work.extend(symbols(first).filter_map(|symbol| named.remove(&name(symbol)?)).flatten());
    let mut unreached: Vec<Vec<_>> = dependencies.iter().map(|index| index.0.iter().map(Some).collect()).collect();
    while let Some((module, number)) = work.pop() {
        let Some(symbol) = unreached[module][number].take() else { continue };
        work.extend(symbol.name.and_then(|name| named.remove(&name)).into_iter().flatten());
        if !symbol.is_symbolizer || symbolizer == Symbolizer::Kept {
            work.extend(symbol.uses.iter().map(|&used| (module, used as usize)));
        }
    }
    let stub = |(number, symbol): (u32, Option<&'i Symbol>)| Some(Stub::new(number, &symbol?.uses));
    unreached.into_iter().map(|symbols| (0..).zip(symbols).filter_map(stub).collect()).collect()
}

pub(super) fn symbols(module: Module<'_>) -> impl Iterator<Item = Value<'_>> {
    module.functions().map(Value::from).chain(module.globals()).chain(module.aliases())
}

/// C code may use any other symbol.
pub(super) fn has_rust_name(symbol: Value<'_>) -> bool {
    let name = symbol.name();
    name.starts_with("_R") || name.starts_with("_ZN")
}

fn name(symbol: Value<'_>) -> Option<u64> {
    (!symbol.is_local()).then(|| fnv1a(symbol.name().as_bytes()))
}
