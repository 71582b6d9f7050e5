//! The entries `[[mutex]]` of `atomfix.toml`, which extend the table of libraries' mutexes.

use model::external::SyncOp;
use model::external::mutexes::{added, find};
use model::program::{Call, Callee, NodeKind, Program};
use serde::Deserialize;

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(super) struct Mutex {
    lock: String,
    unlock: String,
    try_lock: Option<String>,
    read_lock: Option<String>,
    read_unlock: Option<String>,
    wait: Option<String>,
    #[serde(default)]
    recursive: bool,
}

impl Mutex {
    /// Adds its functions to the table, or says what is wrong with one.
    pub(super) fn add(self) -> Result<(), String> {
        use SyncOp::{Lock, ReadLock, TryLock, Unlock, Wait};
        let named = [Some(self.lock), Some(self.unlock), self.try_lock, self.read_lock, self.read_unlock, self.wait];
        let rows = Vec::from_iter(
            named.into_iter().zip([Lock, Unlock, TryLock, ReadLock, Unlock, Wait]).filter_map(|(name, op)| Some((name?, op))),
        );
        let is_word = |word: &str| !word.is_empty() && word.chars().all(|letter| letter.is_alphanumeric() || letter == '_');
        for (name, op) in &rows {
            if !name.split("::").all(is_word) {
                return Err(format!("{name:?} is not a function name; write it without parameters, as in \"Latch::enter\""));
            }
            if rows.iter().any(|other| other.0 == *name && other.1 != *op) {
                return Err(format!("{name:?} is named for two operations"));
            }
        }
        rows.iter().for_each(|(name, op)| added::add(name, *op, self.recursive));
        Ok(())
    }
}

/// The added functions that none of these programs defines or calls. A program is read only while some are left.
pub(crate) fn unmatched(mut programs: impl Iterator<Item = Program>) -> Vec<String> {
    let mut left = Vec::from_iter(added::text().split(';').filter_map(|entry| Some(entry.split_once(' ')?.0.to_owned())));
    while !left.is_empty()
        && let Some(Program { functions, .. }) = programs.next()
    {
        let called = functions.iter().flat_map(|function| &function.nodes).filter_map(|node| match &node.kind {
            NodeKind::Call(Call { callee: Callee::Direct(name), .. }) => Some(name),
            _ => None,
        });
        for row in called.chain(functions.iter().map(|function| &function.name)).filter_map(|name| find(name)) {
            left.retain(|name| name != row.external.name);
        }
    }
    left
}
