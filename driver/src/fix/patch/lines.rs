//! Finds which of a patch's lines were executed by some test.
//!
//! Traces record only calls and shared accesses. A line with neither counts as executed if control must pass through it to reach a recorded
//! operation, or to get from one to the function's return.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use judge::{Changed, Line, Refusal};
use model::ids::SiteKey;
use model::program::{Call, Callee, Function, NodeKind, Program};
use model::trace::Record;
use petgraph::algo::dominators::{Dominators, simple_fast};
use petgraph::graphmap::DiGraphMap;
use petgraph::visit::Reversed;

use crate::base::error::Failure;
use crate::build::gated::Subject;
use crate::build::source_files::SourceFiles;

/// The changed lines, and those that a rule suspects.
pub(super) struct Lines(Vec<Watched>);

struct Watched {
    line: Line,
    path: PathBuf,
    edit: Edit,
    seen: Seen,
}

/// What the patch does to a line.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Edit {
    None,
    Guard,
    Other,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Seen {
    No,
    /// It would leave nothing in a trace, and the branch before it ran.
    Perhaps,
    Yes,
}

/// The nodes of a file, each with its function, by line.
type Nodes<'p> = BTreeMap<u32, Vec<(&'p Function, usize)>>;

impl Lines {
    pub(super) fn new(patched: &Subject, changed: Vec<Changed>) -> Self {
        let mut lines = Self(Vec::new());
        lines.extend(patched, changed.into_iter().map(|own| (own.line, if own.is_guard { Edit::Guard } else { Edit::Other })));
        lines
    }

    /// Also watches the place of each suspicion.
    pub(super) fn watch(&mut self, patched: &Subject, suspicions: &[Refusal]) {
        self.extend(patched, suspicions.iter().filter_map(|own| Some((own.lines.first()?.clone(), Edit::None))));
    }

    fn extend(&mut self, patched: &Subject, lines: impl Iterator<Item = (Line, Edit)>) {
        let (path, mut known) = (paths(patched), BTreeSet::new());
        self.0.extend(lines.map(|(line, edit)| Watched { path: path(&line.file), line, edit, seen: Seen::No }));
        self.0.retain(|own| known.insert((own.path.clone(), own.line.line)));
    }

    /// Takes traces of a patched program for as long as they could show a further line.
    pub(super) fn add(&mut self, client: &Subject, mut traces: impl Iterator<Item = Vec<Record>>) -> Result<(), Failure> {
        if self.0.iter().all(|own| own.seen == Seen::Yes) {
            return Ok(());
        }
        let (program, path) = (client.extracted(&|_| ())?, paths(client));
        let (mut files, mut named) = (BTreeMap::<PathBuf, Nodes<'_>>::new(), BTreeMap::new());
        for function in &program.functions {
            for (at, position) in function.nodes.iter().enumerate().flat_map(|(at, node)| node.source.0.iter().map(move |own| (at, own))) {
                let path = &*named
                    .entry(&position.file)
                    .or_insert_with(|| Some(path(&position.file)).filter(|path| self.0.iter().any(|own| own.path == *path)));
                if let Some(path) = path.clone().filter(|_| position.line > 0) {
                    files.entry(path).or_default().entry(position.line).or_default().push((function, at));
                }
            }
        }
        let proofs: Vec<_> =
            self.0.iter().map(|own| files.get(&own.path).map(|nodes| proofs(&program, nodes, &own.line)).unwrap_or_default()).collect();
        while self.0.iter().zip(&proofs).any(|(own, proofs)| proofs.iter().any(|(_, shown)| *shown > own.seen))
            && let Some(trace) = traces.next()
        {
            let sites: BTreeSet<SiteKey> = trace.iter().filter_map(|record| record.origin()?.1).collect();
            for (own, proofs) in self.0.iter_mut().zip(&proofs) {
                own.seen = proofs.iter().filter(|(site, _)| sites.contains(site)).fold(own.seen, |seen, (_, shown)| seen.max(*shown));
            }
        }
        Ok(())
    }

    /// The changed lines that ran, and the others.
    pub(super) fn split(&self) -> [Vec<Line>; 2] {
        let changed = || self.0.iter().filter(|own| own.edit != Edit::None);
        [true, false].map(|ran| changed().filter(|own| (own.seen == Seen::Yes) == ran).map(|own| own.line.clone()).collect())
    }

    /// The first changed line that did not run, and is more than a guard.
    pub(super) fn rewritten_blindly(&self) -> Option<&Line> {
        self.0.iter().find(|own| own.seen == Seen::No && own.edit == Edit::Other).map(|own| &own.line)
    }

    /// A line of a suspicion that did not run.
    pub(super) fn untested(&self, suspicion: &Refusal) -> Option<&Line> {
        self.0.iter().find(|own| own.seen == Seen::No && suspicion.lines.contains(&own.line)).map(|own| &own.line)
    }
}

/// Programs have different names for one file. One that the patch adds has no path yet.
fn paths(subject: &Subject) -> impl Fn(&str) -> PathBuf + use<> {
    let files = SourceFiles::of(&subject.project.program, &subject.linked);
    move |name| files.find(name).unwrap_or_else(|| Path::new(name).file_name().unwrap_or_default().into())
}

/// The sites whose presence in a trace says something of a line.
fn proofs(program: &Program, nodes: &Nodes<'_>, &Line { line, function: ref name, .. }: &Line) -> Vec<(SiteKey, Seen)> {
    // A line without a node lies in the block of the node before it, or else begins its function.
    let goes_on =
        |(function, _): &(&Function, usize)| function.nodes.iter().flat_map(|node| node.source.0.last()).any(|own| own.line >= line);
    let before = nodes.range(..=line).rev().find(|(_, own)| own.iter().any(goes_on));
    // This program may lack the line's function.
    let is_named = |&(function, at): &(&Function, usize)| {
        function.nodes[at].source.0.iter().filter_map(|own| own.function.split('<').next()).any(|own| name.ends_with(own))
    };
    let mut nearest = before.into_iter().chain(nodes.range(line..).next());
    let Some((_, own)) = nearest.find(|(own, nodes)| **own == line || nodes.iter().any(is_named)) else { return Vec::new() };
    let is_traced = |(function, at): &&(&Function, usize)| function.nodes[*at].site.is_some();
    let has_site = own.iter().any(|node| is_traced(&node));
    own.iter().filter(|node| is_traced(node) || !has_site).flat_map(|&(function, at)| of_node(program, function, at)).collect()
}

fn of_node(program: &Program, function: &Function, at: usize) -> Vec<(SiteKey, Seen)> {
    let (exit, nodes) = (function.nodes.len(), || function.nodes.iter().enumerate());
    let edges = nodes().flat_map(|(from, node)| node.successors.iter().map(move |to| (from, to.index())));
    let returns = nodes().filter(|(_, node)| node.kind == NodeKind::Return).map(|(from, _)| (from, exit));
    let graph = DiGraphMap::<usize, ()>::from_edges(edges.chain(returns).chain([(0, 0), (exit, exit)]));
    let (forward, backward) = (simple_fast(&graph, 0), simple_fast(Reversed(&graph), exit));
    let dominates = |tree: &Dominators<usize>, other: usize| tree.dominators(other).is_some_and(|mut all| all.any(|one| one == at));
    let is_silent = function.nodes[at].site.is_none();
    let branch = forward.dominators(at).and_then(|mut all| all.find(|&one| one == 0 || function.nodes[one].site.is_some()));
    let shown = |other: usize| match () {
        () if dominates(&forward, other) || (is_silent && dominates(&backward, other)) => Some(Seen::Yes),
        () => (is_silent && branch == Some(other)).then_some(Seen::Perhaps),
    };
    let name = function.call_name();
    let all = program.functions.iter().flat_map(|caller| &caller.nodes).filter(|_| is_silent);
    let calls = all.filter(|node| matches!(&node.kind, NodeKind::Call(Call { callee: Callee::Direct(callee), .. }) if *callee == name));
    nodes().chain(calls.map(|node| (0, node))).filter_map(|(other, node)| node.site.zip(shown(other))).collect()
}
