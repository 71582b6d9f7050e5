//! Finds a reported race in a program, and states it as a recording would. The report may come from another folder and compiler.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::path::Path;

use model::observation::{Activity, Observed};
use model::operation::{Effect, entry_of, is_standard_library};
use model::pair::{Meeting, Rw};
use model::profile::SiteEvidence;
use model::program::{Function, Node, NodeKind, Place, Program};
use model::site::{Position, is_system_header};
use predictor::ordered::Gather;

use super::report::{Access, Frame, Race};

#[derive(Clone, Copy)]
struct Located<'a> {
    function: &'a Function,
    node: &'a Node,
    at: &'a Position,
}

/// The accesses and calls of a program's own code, by the name of their file.
pub struct Lines<'a> {
    program: &'a Program,
    by_file: BTreeMap<&'a OsStr, Vec<Located<'a>>>,
}

/// Why a race is not in a program.
#[derive(Debug)]
pub enum Misfit<'r> {
    /// No frame lies in one of its functions.
    Elsewhere,
    /// This frame does, but that function has no such access at that line.
    OtherVersion(&'r Frame),
}

/// A race in a program.
pub struct Fitted<'a> {
    pub observed: Observed,
    /// For each access, the functions on its stack.
    pub stacks: [Vec<&'a Function>; 2],
}

/// The nodes that each frame may mean, the innermost first.
type Stack<'a> = Vec<Vec<Located<'a>>>;

/// Keeps those that pass a test, if any does.
fn prefer<T>(all: &mut Vec<T>, is_better: impl Fn(&T) -> bool) {
    if all.iter().any(&is_better) {
        all.retain(is_better);
    }
}

fn is_call(own: &Located<'_>) -> bool {
    matches!(own.node.kind, NodeKind::Call(_))
}

fn places<'a>(nodes: &[Located<'a>]) -> BTreeSet<&'a Place> {
    nodes.iter().flat_map(|own| own.node.accesses()).flat_map(|access| access.places()).gather()
}

impl<'a> Lines<'a> {
    pub fn of(program: &'a Program) -> Self {
        let mut by_file: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for function in program.functions.iter().filter(|function| !is_standard_library(&function.name)) {
            for node in function.nodes.iter().filter(|node| node.site.is_some()) {
                for at in node.source.0.iter().filter(|at| !is_system_header(&at.file)) {
                    by_file.entry(Path::new(&at.file).file_name().unwrap_or_default()).or_default().push(Located { function, node, at });
                }
            }
        }
        Self { program, by_file }
    }

    /// The nodes of a frame's function, in the file whose path ends most like its own.
    fn in_function(&self, frame: &Frame) -> Vec<Located<'a>> {
        let is_word = |letter: char| letter.is_alphanumeric() || letter == '_';
        let words: BTreeSet<&str> = frame.function.split(|letter| !is_word(letter)).gather();
        let is_named = |own: &Located<'_>| {
            own.at.function.split(|letter| !is_word(letter)).find(|word| !word.is_empty()).is_some_and(|name| words.contains(name))
        };
        let in_file = Path::new(&frame.file).file_name().and_then(|name| self.by_file.get(name));
        let mut found = Vec::from_iter(in_file.into_iter().flatten().copied().filter(is_named));
        prefer(&mut found, |own| own.at.line == frame.line);
        let common = |own: &Located<'_>| own.at.file.rsplit('/').zip(frame.file.rsplit('/')).take_while(|(a, b)| a == b).count();
        let most = found.iter().map(common).max();
        found.retain(|own| Some(common(own)) == most);
        found
    }

    fn stack<'r>(&self, access: &'r Access) -> Result<Stack<'a>, Misfit<'r>> {
        let mut found = Stack::new();
        for (depth, frame) in access.stack.iter().enumerate() {
            let mut nodes = self.in_function(frame);
            if nodes.is_empty() {
                continue;
            }
            // An optimized access may have no line, and its direction may be that of a neighbor.
            let is_such =
                |own: &Located<'_>| own.node.accesses().iter().any(|its| its.rw != if access.writes { Rw::Read } else { Rw::Write });
            nodes.retain(|own| (frame.line == 0 || own.at.line == frame.line) && (found.is_empty() || is_call(own)));
            prefer(&mut nodes, |own| own.at.column == frame.column);
            prefer(&mut nodes, |own| if depth == 0 { is_such(own) } else { is_call(own) });
            if nodes.is_empty() && found.is_empty() {
                return Err(Misfit::OtherVersion(frame));
            }
            found.push(nodes);
        }
        Ok(found)
    }

    /// If only one access lies in the program, it counts as racing with itself.
    pub fn fit<'r>(&self, race: &'r Race) -> Result<Fitted<'a>, Misfit<'r>> {
        let mut sides = vec![(self.stack(&race[0])?, race[0].writes), (self.stack(&race[1])?, race[1].writes)];
        sides.retain(|(stack, _)| !stack.is_empty());
        if let [(_, writes)] = &mut sides[..] {
            *writes = true;
        }
        let common = sides.iter().map(|(stack, _)| places(&stack[0])).reduce(|one, other| &one & &other).ok_or(Misfit::Elsewhere)?;
        let (mut observed, mut sites) = (Observed::default(), Vec::new());
        let ran = Activity { ran: 1, threaded: true, ..Activity::default() };
        for (stack, writes) in &mut sides {
            prefer(&mut stack[0], |own| !places(&[*own]).is_disjoint(&common));
            let key = |own: &Located<'_>| match &own.node.kind {
                NodeKind::Call(call) if call.gives_back() => own.node.site.map(|site| Effect::Free.of(site)),
                NodeKind::Call(_) if *writes => own.node.site.map(|site| Effect::Write.of(site)),
                _ => own.node.site,
            };
            let seen = SiteEvidence { rw: if *writes { Rw::Write } else { Rw::Read }, seen: 1, shared: 1, locks: None, concurrent: true };
            sites.push(Vec::from_iter(stack[0].iter().filter_map(key)));
            observed.run.sites.extend(stack[0].iter().filter_map(key).map(|site| (site, seen.clone())));
            observed.activity.extend(
                stack
                    .iter()
                    .flatten()
                    .flat_map(|own| own.node.site.into_iter().chain([entry_of(own.function.key)]))
                    .map(|site| (site, ran)),
            );
            for (callees, calls) in stack.iter().zip(&stack[1..]) {
                for callee in callees.iter().map(|own| own.function) {
                    let mut calls = calls.clone();
                    prefer(
                        &mut calls,
                        |own| matches!(&own.node.kind, NodeKind::Call(call) if call.callee == model::program::Callee::Direct(callee.call_name())),
                    );
                    observed.calls.extend(calls.iter().filter_map(|call| Some(((call.node.site?, entry_of(callee.key)), 1))));
                }
            }
        }
        let pairs = sites[0].iter().flat_map(|&one| sites[sites.len() - 1].iter().map(move |&other| (one.min(other), one.max(other))));
        observed.run.met.extend(pairs.map(|pair| (pair, Meeting::Unordered)));
        // Without this a program would count as a library.
        observed.activity.extend(self.program.functions.iter().filter(|own| own.name == "main").map(|main| (entry_of(main.key), ran)));
        let stacks = [0, sides.len() - 1].map(|side| sides[side].0.iter().filter_map(|nodes| Some(nodes.first()?.function)).collect());
        Ok(Fitted { observed, stacks })
    }
}
