//! Finds the sites that `infer --explain` names.

use std::collections::BTreeSet;
use std::path::Path;

use model::ids::SiteKey;
use model::program::{Call, Callee, Node, NodeKind, Program};
use model::site::Position;

use crate::base::error::Failure;
use crate::base::wording::readable;

/// The sites that a user means: one by its key, or all accesses at `FILE:LINE` or `FILE:LINE:COLUMN`.
pub(super) fn sites_at(program: &Program, text: &str, counts: fn(&Node) -> bool) -> Result<Vec<SiteKey>, Failure> {
    if let Ok(site) = text.parse() {
        return Ok(vec![site]);
    }
    let unreadable = || {
        Failure::usage(format!("--explain {text}: not a place in the source"), "write FILE:LINE, FILE:LINE:COLUMN or a key of plan.toml")
    };
    let (before, last) = text.rsplit_once(':').ok_or_else(unreadable)?;
    let last: u32 = last.parse().map_err(|_| unreadable())?;
    let (file, line, column) = match before.rsplit_once(':').and_then(|(file, line)| Some((file, line.parse::<u32>().ok()?))) {
        Some((file, line)) => (file, line, Some(last)),
        None => (before, last, None),
    };
    let is_meant = |position: &Position| {
        let ends = Path::new(&position.file).ends_with(file);
        ends && position.line == line && column.is_none_or(|column| column == position.column)
    };
    let meant: Vec<&Node> =
        program.functions.iter().flat_map(|function| &function.nodes).filter(|node| node.source.0.first().is_some_and(is_meant)).collect();
    let found: Vec<SiteKey> = meant.iter().filter(|node| counts(node)).filter_map(|node| node.site).collect();
    if found.is_empty() {
        let called: BTreeSet<&str> = meant.iter().flat_map(|node| callees(node)).collect();
        let what = format!("--explain {text}: this location has no access to possibly shared memory");
        return Err(if called.is_empty() {
            Failure::usage(what, "line numbers refer to the build that was profiled")
        } else {
            let called: Vec<String> = called.into_iter().map(readable).collect();
            Failure::usage(
                format!("{what}, only calls of {}", called.join(", ")),
                "name a line inside those functions; their accesses can be part of a pair",
            )
        });
    }
    Ok(found)
}

/// The functions that a node is known to call.
pub(super) fn callees(node: &Node) -> Vec<&str> {
    match &node.kind {
        NodeKind::Call(Call { callee: Callee::Direct(name), .. }) => vec![name],
        NodeKind::Call(Call { callee: Callee::OneOf(names), .. }) => names.iter().map(String::as_str).collect(),
        _ => Vec::new(),
    }
}

#[cfg(test)]
mod tests;
