//! From the regions of some locks to the critical sections of one mutex.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use model::ids::{FunctionKey, NodeId};
use model::plan::{Action, At};
use model::repair::Lock;

use super::calls::{Calls, Point, nodes};
use super::statements::{Statements, Syntax};
use crate::input::{SourceFile, Subject};

/// Statements to put under a mutex.
#[derive(Clone)]
pub(super) struct Section<'a> {
    pub(super) source: &'a SourceFile,
    pub(super) statements: Statements,
    /// Several, for the instances of a template.
    functions: BTreeSet<usize>,
}

#[derive(Clone)]
pub(super) struct Mutex<'a> {
    pub(super) locks: Vec<&'a Lock>,
    pub(super) sections: Vec<Section<'a>>,
    /// Whether all its sections are compiled as C++.
    pub(super) is_cpp: bool,
    /// The functions that may be called under it.
    reached: BTreeSet<usize>,
}

/// Two nodes of a function, and whether the code between them includes the loop around both.
type Region = (usize, [NodeId; 2], bool);

pub(super) struct Planner<'a> {
    subject: &'a Subject,
    calls: Calls<'a>,
    functions: BTreeMap<FunctionKey, usize>,
    /// By the path in the project.
    syntax: BTreeMap<&'a str, Syntax>,
}

impl Section<'_> {
    fn overlaps(&self, other: &Self) -> bool {
        let (one, two) = (&self.statements.bytes, &other.statements.bytes);
        self.source.path == other.source.path && one.start < two.end && two.start < one.end
    }
}

impl Mutex<'_> {
    /// Whether it may be taken under `outer`, in a call.
    pub(super) fn is_called_under(&self, outer: &Self) -> bool {
        self.sections.iter().any(|section| !section.functions.is_disjoint(&outer.reached))
    }

    pub(super) fn may_nest_with(&self, other: &Self) -> bool {
        let overlaps = self.sections.iter().any(|one| other.sections.iter().any(|two| one.overlaps(two)));
        overlaps || self.is_called_under(other) || other.is_called_under(self)
    }
}

impl<'a> Planner<'a> {
    pub(super) fn of(subject: &'a Subject) -> Self {
        let own = subject.sources.values().filter(|source| !source.path.starts_with('/'));
        Self {
            subject,
            calls: Calls::of(&subject.program),
            functions: subject.program.functions.iter().map(|function| function.key).zip(0..).collect(),
            syntax: own.map(|source| (&*source.path, Syntax::of(&source.text))).collect(),
        }
    }

    /// One mutex in place of these locks, or why there can be none.
    pub(super) fn mutex(&self, locks: Vec<&'a Lock>) -> Result<Mutex<'a>, String> {
        if locks.iter().any(|lock| !lock.order.is_empty()) {
            return Err("an order is no mutex: move the code, join the thread, or wait on a condition variable".to_owned());
        }
        let mut regions: Vec<Region> = locks.iter().flat_map(|lock| self.regions(lock)).collect();
        let mut sections = self.sections(&regions)?;
        let mut points = self.points(&sections);
        // A mutex that is held around a lock of the program must never be taken inside one, so it moves out to where that is taken.
        while !points.is_disjoint(&self.calls.takes) {
            let outward = self
                .calls
                .with_callers(&points)
                .into_iter()
                .filter_map(|point| Some((point.0, [*self.calls.taken_at.get(&point)?, point.1], false)));
            let more: Vec<Region> = outward.filter(|region| !regions.contains(region)).collect();
            if more.is_empty() {
                break;
            }
            regions.extend(more);
            sections = self.sections(&regions)?;
            points = self.points(&sections);
        }
        if let Some(&wait) = points.intersection(&self.calls.waits).next() {
            return Err(format!("the statements around a region may wait at {}", self.place(wait)));
        }
        let is_cpp = points.iter().all(|&(f, _)| !self.subject.program.functions[f].module.ends_with(".c"));
        Ok(Mutex { locks, sections, is_cpp, reached: self.calls.reached(points) })
    }

    fn place(&self, (f, node): Point) -> String {
        self.subject.program.functions[f].place_of(node)
    }

    /// A plan of the paper's algorithm lists no accesses, but acquires before each.
    fn regions(&self, lock: &Lock) -> Vec<Region> {
        let pairs = lock.pairs.iter().map(|pair| {
            (pair.function, [pair.head, pair.tail], pair.tail < pair.head || (pair.head == pair.tail && pair.ends_at.is_empty()))
        });
        let acquired =
            lock.operations.iter().filter(|_| lock.accesses.is_empty()).filter_map(|operation| match (operation.at, operation.action) {
                (At::Before(node), Action::Acquire(..)) => Some((operation.function, node)),
                _ => None,
            });
        let accesses =
            lock.accesses.iter().map(|access| (access.function, access.node)).chain(acquired).map(|(key, node)| (key, [node; 2], false));
        pairs.chain(accesses).map(|(key, ends, iterates)| (self.functions[&key], ends, iterates)).collect()
    }

    /// The file of a node, and the byte at which it stands.
    fn position(&self, (f, node): Point) -> Result<(&'a SourceFile, Range<usize>), &'static str> {
        const UNKNOWN: &str = "it has no source position; build with -g";
        let position = self.subject.program.functions[f].node(node).source.0.last().filter(|position| position.line > 0).ok_or(UNKNOWN)?;
        let source = self.subject.sources.get(&position.file).ok_or("the file is missing, not UTF-8, or newer than the program")?;
        let syntax = self.syntax.get(&*source.path).ok_or("the file is outside the project; run this at the top of its sources")?;
        syntax.offset(position.line, position.column).map(|at| (source, at..at + 1)).ok_or(UNKNOWN)
    }

    fn sections(&self, regions: &[Region]) -> Result<Vec<Section<'a>>, String> {
        let mut sections = Vec::new();
        for &region @ (f, [head, _], _) in regions {
            self.add(&mut sections, region).map_err(|why| format!("no mutex fits the region at {}: {why}", self.place((f, head))))?;
        }
        Ok(sections)
    }

    /// Adds the section of a region, joined with those that it overlaps.
    fn add(&self, sections: &mut Vec<Section<'a>>, (f, [head, tail], iterates): Region) -> Result<(), &'static str> {
        let ((source, from), (other, to)) = (self.position((f, head))?, self.position((f, tail))?);
        let (syntax, bytes) = (&self.syntax[&*source.path], hull(&from, &to));
        if source.path != other.path {
            return Err("it ends in another file");
        }
        if !iterates && (syntax.is_loop_condition(&from) || syntax.is_loop_condition(&to)) {
            return Err("it is not lexical: it begins or ends in the condition of a loop");
        }
        let bytes = syntax.loop_around(&bytes).filter(|_| iterates).unwrap_or(bytes);
        let mut new = Section { source, statements: syntax.statements(&bytes)?, functions: [f].into() };
        while let Some(old) = sections.iter().position(|old| old.overlaps(&new)).map(|n| sections.remove(n)) {
            new.statements = syntax.statements(&hull(&new.statements.bytes, &old.statements.bytes))?;
            new.functions.extend(old.functions);
        }
        let is_macro = |name: &str| name != "assert" && !self.calls.is_called(f, name);
        new.statements.jumps |= new.statements.invoked.iter().any(|name| is_macro(&source.text[name.clone()]));
        sections.push(new);
        Ok(())
    }

    /// The accesses and calls in some sections.
    fn points(&self, sections: &[Section<'_>]) -> BTreeSet<Point> {
        let mut found = BTreeSet::new();
        for Section { source, statements, functions } in sections {
            let all = functions.iter().flat_map(|&f| nodes(&self.subject.program, f)).filter_map(|(point, node)| node.site.map(|_| point));
            found.extend(all.filter(|&point| {
                self.position(point).is_ok_and(|(file, at)| file.path == source.path && statements.bytes.contains(&at.start))
            }));
        }
        found
    }
}

fn hull(one: &Range<usize>, other: &Range<usize>) -> Range<usize> {
    one.start.min(other.start)..one.end.max(other.end)
}
