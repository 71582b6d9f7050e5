//! Finds the stacks of a report in a program. The report may come from another folder and compiler, and may have no lines.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::path::Path;

use model::ids::SiteKey;
use model::operation::is_standard_library;
use model::pair::Rw;
use model::program::{Function, Node, NodeKind, Place, Program};
use model::site::{Position, is_system_header};

use super::frame::Frame;
use super::read::Stack;

/// The nodes that each frame of a stack may mean, the innermost first. Frames outside the program are left out.
pub type Sites = Vec<Vec<SiteKey>>;

#[derive(Clone, Copy)]
struct Located<'a> {
    node: &'a Node,
    at: &'a Position,
}

/// The accesses and calls of a program's own code.
pub struct Lines<'a> {
    by_file: BTreeMap<&'a OsStr, Vec<Located<'a>>>,
    by_name: BTreeMap<String, Vec<&'a Function>>,
    plain_name: fn(&str) -> String,
}

/// Why a report is not in a program.
#[derive(Debug)]
pub enum Misfit<'r> {
    /// No frame lies in one of its functions.
    Elsewhere,
    /// This frame does, but that function has no such access at that line.
    OtherVersion(&'r Frame),
}

/// One stack in the program.
struct Fitted<'a, 'r> {
    innermost: &'r Frame,
    exact: Vec<Located<'a>>,
    /// Other accesses that the innermost frame may mean. They count if the other stack of a race is on the same data.
    near: Vec<Located<'a>>,
    callers: Vec<Vec<Located<'a>>>,
}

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
    nodes.iter().flat_map(|own| own.node.accesses()).flat_map(|access| access.places()).collect()
}

fn located(function: &Function) -> impl Iterator<Item = Located<'_>> {
    let nodes = function.nodes.iter().filter(|node| node.site.is_some());
    nodes.flat_map(|node| node.source.0.iter().filter(|at| !is_system_header(&at.file)).map(move |at| Located { node, at }))
}

/// Without the types of its result and parameters.
fn bare_name(plain: &str) -> String {
    let name = plain.replace("(anonymous namespace)::", "");
    name.split('(').next().and_then(|name| name.split_whitespace().next_back()).unwrap_or_default().to_owned()
}

impl<'a> Lines<'a> {
    /// `plain_name` gives a linkage name, or a printed one, as the source has it without the arguments of templates.
    #[must_use]
    pub fn of(program: &'a Program, plain_name: fn(&str) -> String) -> Self {
        let mut lines = Self { by_file: BTreeMap::new(), by_name: BTreeMap::new(), plain_name };
        for function in program.functions.iter().filter(|function| !is_standard_library(&function.name)) {
            lines.by_name.entry(bare_name(&plain_name(&function.name))).or_default().push(function);
            located(function)
                .for_each(|own| lines.by_file.entry(Path::new(&own.at.file).file_name().unwrap_or_default()).or_default().push(own));
        }
        lines
    }

    /// The nodes of a frame's function, in the file whose path ends most like its own. A debugger may fail to demangle the name.
    fn in_function(&self, frame: &Frame) -> Vec<Located<'a>> {
        let plain = (self.plain_name)(&frame.function);
        if frame.file.is_empty() {
            let named = self.by_name.get(&bare_name(&plain)).filter(|_| !frame.function.is_empty());
            return named.into_iter().flatten().flat_map(|function| located(function)).collect();
        }
        let is_break = |letter: char| !letter.is_alphanumeric() && letter != '_';
        let words: BTreeSet<&str> = frame.function.split(is_break).chain(plain.split(is_break)).collect();
        let first_word = |own: &Located<'a>| own.at.function.split(is_break).find(|word| !word.is_empty());
        let is_named = |own: &Located<'a>| first_word(own).is_some_and(|name| words.contains(name));
        let in_file = Path::new(&frame.file).file_name().and_then(|name| self.by_file.get(name));
        let mut found = Vec::from_iter(in_file.into_iter().flatten().copied().filter(is_named));
        let common = |own: &Located<'_>| own.at.file.rsplit('/').zip(frame.file.rsplit('/')).take_while(|(a, b)| a == b).count();
        let is_on_line = |own: &Located<'_>| own.at.line == frame.line;
        let most = found.iter().map(|own| (is_on_line(own), common(own))).max().map(|(_, most)| most);
        found.retain(|own| Some(common(own)) == most);
        found
    }

    /// `None` if it lies elsewhere. With `is_access`, its innermost frame is at a read or a write, as the stack says.
    fn stack<'r>(&self, stack: &'r Stack, is_access: bool) -> Option<Fitted<'a, 'r>> {
        let mut own =
            stack.frames.iter().enumerate().map(|(depth, frame)| (depth, frame, self.in_function(frame))).filter(|own| !own.2.is_empty());
        let on_line = |frame: &Frame, nodes: &[Located<'a>]| {
            let mut nodes = Vec::from_iter(nodes.iter().copied().filter(|own| frame.line == 0 || own.at.line == frame.line));
            prefer(&mut nodes, |own| own.at.column == frame.column);
            nodes
        };
        let (depth, innermost, all) = own.next()?;
        let (mut exact, mut near) = (on_line(innermost, &all), Vec::new());
        if is_access {
            // An optimized access may have the direction of a neighbor.
            let is_such =
                |own: &Located<'_>| own.node.accesses().iter().any(|its| its.rw != if stack.writes { Rw::Read } else { Rw::Write });
            prefer(&mut exact, |own| {
                if depth == 0 { is_such(own) } else { matches!(&own.node.kind, NodeKind::Call(call) if call.sync.is_none()) }
            });
            // GCC, which prints no column, gives an access the line of its statement, operator or class.
            near = match () {
                () if innermost.file.is_empty() => std::mem::take(&mut exact),
                () if innermost.column > 0 || (depth > 0 && !exact.is_empty()) => Vec::new(),
                () if exact.is_empty() => Vec::from_iter(all.iter().copied().filter(|own| own.at.line > innermost.line && is_such(own))),
                () => all
                    .split(|own| !is_such(own))
                    .filter(|run| run.iter().any(|own| own.at.line == innermost.line))
                    .flatten()
                    .copied()
                    .collect(),
            };
        }
        let calls = |(_, frame, all): (_, _, Vec<_>)| on_line(frame, &Vec::from_iter(all.into_iter().filter(is_call)));
        Some(Fitted { innermost, exact, near, callers: own.map(calls).collect() })
    }

    /// The stack of a thread that has crashed or waits.
    pub fn thread<'r>(&self, stack: &'r Stack) -> Result<Sites, Misfit<'r>> {
        self.stack(stack, false).ok_or(Misfit::Elsewhere)?.sites()
    }

    /// The stacks of a race, which is on this `global` if that is known. One of them may lie elsewhere, and is then empty.
    pub fn race<'r>(&self, stacks: &'r [Stack; 2], global: Option<&str>) -> Result<[Sites; 2], Misfit<'r>> {
        let sides = stacks.each_ref().map(|stack| self.stack(stack, true));
        let is_named =
            |place: &&Place| place.global().zip(global).is_some_and(|(own, name)| (self.plain_name)(own).split('@').next() == Some(name));
        let data = |side: &Option<Fitted<'a, '_>>| side.as_ref().map(|own| [places(&own.exact), places(&own.near)]).unwrap_or_default();
        let [[exact, near], [its_exact, its_near]] = sides.each_ref().map(data);
        let mut common = &(&exact & &(&its_exact | &its_near)) | &(&near & &its_exact);
        if common.is_empty() {
            common = &near & &its_near;
        }
        let named = BTreeSet::from_iter([exact, near, its_exact, its_near].into_iter().flatten().filter(is_named));
        let sites = |side: Option<Fitted<'a, 'r>>| {
            let Some(mut side) = side else { return Ok(Sites::new()) };
            let is_on = |own: &Located<'_>, data: &BTreeSet<&Place>| !places(&[*own]).is_disjoint(data);
            // Where lines tell the accesses, the name adds nothing: the detector reports only one of a statement's races.
            let data = if side.exact.is_empty() && !named.is_empty() { &named } else { &common };
            side.exact.extend(side.near.iter().filter(|own| is_on(own, data)));
            prefer(&mut side.exact, |own| is_on(own, data));
            side.sites()
        };
        let [one, other] = sides.map(sites);
        Some([one?, other?]).filter(|both| both.iter().any(|own| !own.is_empty())).ok_or(Misfit::Elsewhere)
    }
}

impl<'r> Fitted<'_, 'r> {
    fn sites(self) -> Result<Sites, Misfit<'r>> {
        if self.exact.is_empty() {
            return Err(Misfit::OtherVersion(self.innermost));
        }
        let keys = |nodes: Vec<Located<'_>>| Vec::from_iter(BTreeSet::from_iter(nodes.iter().filter_map(|own| own.node.site)));
        Ok([self.exact].into_iter().chain(self.callers).map(keys).collect())
    }
}
