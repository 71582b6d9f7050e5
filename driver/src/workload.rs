//! What `profile`, `fix` and `harden --measure` need to know to run a program on real threads, and to record it.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::path::Path;

use model::ids::SiteKey;
use model::operation::Effect;
use model::program::{NodeKind, Program};
use profiler::run::Statuses;

/// Whether the exit status of a program, or of a command that runs it, means anything.
pub(crate) fn statuses(program: &Program, by_command: bool) -> Statuses {
    let mut mains = program.functions.iter().filter(|function| function.name == "main" && !function.local);
    if !by_command && mains.any(|main| main.signature.starts_with("void")) { Statuses::Undefined } else { Statuses::Judged }
}

/// The sites at which the program's own code deallocates.
pub(crate) fn frees(program: &Program) -> BTreeSet<SiteKey> {
    let nodes = program.functions.iter().flat_map(|function| &function.nodes);
    let frees = nodes.filter(|node| matches!(&node.kind, NodeKind::Call(call) if call.gives_back()));
    frees.filter_map(|node| Some(Effect::Free.of(node.site?))).collect()
}

/// The variable that loads the recorder as a library, before those that the user preloads.
pub(crate) fn preloading(recorder: &Path) -> (&'static str, OsString) {
    ("LD_PRELOAD", [recorder.into(), std::env::var_os("LD_PRELOAD").unwrap_or_default()].join(" ".as_ref()))
}
