//! Finds the functions that a test calls concurrently. That is the only evidence of which library calls are meant to be thread-safe.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use model::event::EventKind;
use model::ids::ThreadId;
use model::program::{Call, Callee, NodeKind, Program};
use model::trace::Record;
use scenarios::calls::{Api, OperationId};

use super::functions::{file, names_of, plain_name};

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
            NodeKind::Call(Call { callee: Callee::Direct(name), .. }) => Some((node.site?, plain_name(name.split('@').next()?))),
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

fn operations(api: &Api, names: &BTreeSet<String>) -> BTreeSet<OperationId> {
    api.numbered().filter(|(_, own)| names_of(own).any(|name| names.contains(&name))).map(|(id, _)| id).collect()
}
