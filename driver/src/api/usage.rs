//! Which functions a test calls beside each other. Nothing else tells which calls of a library are meant to be concurrent.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use model::event::EventKind;
use model::ids::ThreadId;
use model::program::{Call, Callee, NodeKind, Program};
use model::trace::Record;
use scenarios::calls::{Api, OperationId};

use super::patched::{file, source_name};

/// The functions that the test's own code calls, without the arguments of templates.
#[derive(Default)]
pub(super) struct Usage {
    /// The name of the test's unit.
    pub(super) module: String,
    before_threads: BTreeSet<String>,
    later: BTreeSet<String>,
    /// While there are other threads.
    by_thread: BTreeMap<ThreadId, BTreeSet<String>>,
}

impl Usage {
    pub(super) fn of(program: &Program, test: &Path, traces: &[Vec<Record>]) -> Self {
        let own = program.functions.iter().filter(|function| Path::new(file(function)).file_name() == test.file_name());
        let module = own.clone().next().map(|function| function.module.clone()).unwrap_or_default();
        let calls = own.flat_map(|function| &function.nodes).filter_map(|node| match &node.kind {
            NodeKind::Call(Call { callee: Callee::Direct(name), .. }) => Some((node.site?, plain(&source_name(name.split('@').next()?)))),
            _ => None,
        });
        let (callees, mut usage): (BTreeMap<_, _>, _) = (calls.collect(), Self { module, ..Self::default() });
        for trace in traces {
            let (mut created, mut joined) = (0, 0);
            for record in trace {
                match record {
                    Record::Done(done) if matches!(done.kind.kind(), EventKind::Create { .. }) => created += 1,
                    Record::Done(done) if matches!(done.kind.kind(), EventKind::Join { .. }) => joined += 1,
                    Record::Call(thread, site) if let Some(name) = callees.get(site) => {
                        if created == 0 { &mut usage.before_threads } else { &mut usage.later }.insert(name.clone());
                        usage.by_thread.entry(*thread).or_default().extend((created > joined).then(|| name.clone()));
                    }
                    _ => {}
                }
            }
        }
        usage
    }

    /// The operations that it calls only before its first thread.
    pub(super) fn set_up(&self, api: &Api) -> BTreeSet<OperationId> {
        operations(api, &(&self.before_threads - &self.later))
    }

    pub(super) fn threads(&self, api: &Api) -> Vec<BTreeSet<OperationId>> {
        self.by_thread.values().map(|names| operations(api, names)).collect()
    }
}

/// An inherited method has the name of its base in the test.
fn operations(api: &Api, names: &BTreeSet<String>) -> BTreeSet<OperationId> {
    let resolved = |id: OperationId| Some(plain(&source_name(api[id].resolved.as_ref()?.symbol.as_ref()?)));
    api.numbered()
        .filter(|(id, own)| names.contains(&own.name) || resolved(*id).is_some_and(|name| names.contains(&name)))
        .map(|(id, _)| id)
        .collect()
}

fn plain(name: &str) -> String {
    let mut depth = 0;
    let is_outside = |letter: &char| {
        depth += i32::from(*letter == '<') - i32::from(*letter == '>');
        depth == 0 && *letter != '>'
    };
    name.chars().filter(is_outside).collect()
}
