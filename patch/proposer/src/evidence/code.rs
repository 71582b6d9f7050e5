//! Maps the program's bitcode to its source: the position of each access or call, and the possible effects of the calls in given
//! statements.
//!
//! Only direct calls are followed; traces and exploration find out about the others.

use std::cell::{OnceCell, RefCell};
use std::collections::{BTreeMap, BTreeSet};

use model::external::{Blocking, SyncOp};
use model::ids::{NodeId, SiteKey};
use model::operation::is_standard_library;
use model::program::{Call, Callee, Function, NodeKind, Program};
use model::site::Position;

use super::effects::Effects;
use crate::syntax::file::Sources;
use crate::syntax::item::Item;
use crate::syntax::preprocessed::Standard;
use crate::syntax::run::Run;

/// A function, by its place in the program, and a node of it.
pub(crate) type Point = (usize, NodeId);

/// A program with its sources.
pub struct Code<'a> {
    pub(crate) program: &'a Program,
    pub(crate) sources: &'a Sources,
    /// Replaces the linkage names in a text.
    readable: fn(&str) -> String,
    pub(crate) sites: BTreeMap<SiteKey, Point>,
    /// For each function, whether it is outside the C++ library.
    pub(crate) is_users: Vec<bool>,
    pub(super) by_name: BTreeMap<String, usize>,
    /// The effects of each function.
    pub(super) summaries: OnceCell<Vec<Effects>>,
    /// What traces show of calls through pointers.
    pub(super) traced: RefCell<BTreeMap<Point, Effects>>,
    /// For the calls of stdio that were asked about, whether a caller may have supplied the stream.
    pub(super) supplied: RefCell<BTreeMap<Point, bool>>,
    /// For each function, those that it calls, and its calls that synchronize or block.
    calls: Vec<(BTreeSet<usize>, Vec<&'a Call>)>,
    /// For each function that gets no frame, whether it may call the user's code.
    calls_out: Vec<bool>,
    /// The accesses and calls of each file, by its path.
    by_file: BTreeMap<&'a str, OfFile>,
}

#[derive(Default)]
struct OfFile {
    points: Vec<Point>,
    /// The same with their offsets, in the order of the text. Offsets need the file parsed.
    placed: OnceCell<Vec<(usize, Point)>>,
}

impl<'a> Code<'a> {
    /// `readable` replaces the linkage names in a text by those of the source.
    #[must_use]
    pub fn new(program: &'a Program, sources: &'a Sources, readable: fn(&str) -> String) -> Self {
        let mut code = Self {
            program,
            sources,
            readable,
            sites: program.sites().into_iter().map(|(site, (function, node))| (site, (function.index(), node))).collect(),
            is_users: program.functions.iter().map(|function| !is_standard_library(&function.name)).collect(),
            by_name: program.functions.iter().map(Function::call_name).zip(0..).collect(),
            summaries: OnceCell::new(),
            traced: RefCell::default(),
            supplied: RefCell::default(),
            by_file: BTreeMap::new(),
            calls: Vec::new(),
            calls_out: Vec::new(),
        };
        let of_function = |f| {
            let special = code.nodes(f).filter_map(|point| code.call(point)).filter(|call| call.sync.is_some() || call.blocking.is_some());
            (code.nodes(f).filter_map(|point| code.callee(point)).collect(), special.collect())
        };
        code.calls = (0..program.functions.len()).map(of_function).collect();
        code.calls_out = code.calls_out();
        for point in code.sites.values().copied().collect::<Vec<_>>() {
            if let Some(file) = code.position(point).and_then(|position| sources.file(&position.file)) {
                code.by_file.entry(&file.path).or_default().points.push(point);
            }
        }
        code
    }

    /// Whether a function is on the stacks that traces give.
    fn has_frame(&self, f: usize) -> bool {
        self.is_users[f] && self.program.functions[f].nodes.iter().any(|node| node.site.is_some())
    }

    fn calls_out(&self) -> Vec<bool> {
        let has_frame: Vec<bool> = (0..self.calls.len()).map(|f| self.has_frame(f)).collect();
        let mut found = vec![false; self.calls.len()];
        let mut open: Vec<usize> = (0..found.len()).filter(|&f| !has_frame[f]).collect();
        for &f in &open {
            found[f] = self
                .nodes(f)
                .any(|point| self.callee(point).map_or_else(|| self.call(point).is_some_and(calls_back), |own| has_frame[own]));
        }
        loop {
            let callers: Vec<usize> = open.extract_if(.., |&mut f| self.calls[f].0.iter().any(|&callee| found[callee])).collect();
            if callers.is_empty() {
                return found;
            }
            callers.into_iter().for_each(|f| found[f] = true);
        }
    }

    /// Whether a function may run next within the call at a node.
    pub(super) fn may_lead_to(&self, call: Point, f: usize) -> bool {
        match self.callee(call) {
            Some(callee) => callee == f || self.calls_out[callee] || (!self.is_users[f] && !self.has_frame(callee)),
            None => self.call(call).is_some_and(calls_back),
        }
    }

    pub(crate) fn position(&self, (f, node): Point) -> Option<&'a Position> {
        self.program.functions[f].nodes.get(node.index())?.source.0.last().filter(|position| position.line > 0)
    }

    /// The token at which a node stands.
    pub(crate) fn token(&self, point: Point) -> Option<Item<'a>> {
        let (file, at) = self.sources.at(self.position(point)?)?;
        Item::around(file, &(at..at + 1))
    }

    /// The variable or field that a node accesses.
    pub(crate) fn accessed(&self, point: Point) -> Option<Item<'a>> {
        let token = self.token(point)?;
        // The load of a function pointer has the position of its call.
        let starting = token.ancestors().take_while(|item| item.start() == token.start());
        let called = starting.filter_map(|item| item.field("function")).last().map(Item::bare);
        let is_pointer = |_: &Item<'a>| {
            let mut later = self.nodes(point.0).skip(point.1.index() + 1).filter(|&other| self.position(other) == self.position(point));
            self.call(point).is_none() && later.next().is_some_and(|next| self.is_callback(next))
        };
        called.filter(is_pointer).or_else(|| token.accessed())
    }

    /// `file:line`, or `?`.
    pub(crate) fn place(&self, point: Point) -> String {
        self.position(point).map_or_else(|| "?".to_owned(), |position| (self.readable)(&format!("{}:{}", position.file, position.line)))
    }

    pub(crate) fn function_name(&self, f: usize) -> String {
        let name = (self.readable)(&self.program.functions[f].name);
        let lambda = name.find("::$_").or(name.find("::{lambda")).map(|end| name[..end].split('(').next().unwrap_or_default());
        lambda.map_or_else(|| name.replace("(anonymous namespace)::", ""), |outer| format!("a lambda in {outer}"))
    }

    pub(crate) fn is_constructor(&self, f: usize) -> bool {
        self.definition(f)
            .is_some_and(|own| own.class().is_some() && own.function_name().map(Item::text) == own.class() && own.is("function_definition"))
    }

    pub(crate) fn is_destructor(&self, f: usize) -> bool {
        self.function_name(f).contains("::~")
    }

    /// Whether a node frees memory or destroys a synchronization object, by itself or within the C++ library.
    pub(crate) fn may_end_object(&self, point: Point) -> bool {
        let is_end = |point: Point| self.call(point).is_some_and(|call| call.gives_back() || is(call, &[SyncOp::Manage]));
        is_end(point)
            || self.callee(point).is_some_and(|f| self.is_destructor(f))
            || self.reached(&[point]).into_iter().flat_map(|f| self.nodes(f)).any(is_end)
    }

    pub(crate) fn is_cpp(&self, f: usize) -> bool {
        !self.program.functions[f].module.ends_with(".c")
    }

    /// Whether a function can use the threads and atomics of C++.
    pub(crate) fn is_cpp11(&self, f: usize) -> bool {
        self.is_cpp(f) && self.sources.standard != Some(Standard::Cpp98)
    }

    /// The definition of a function in the source.
    pub(crate) fn definition(&self, f: usize) -> Option<Item<'a>> {
        self.nodes(f).find_map(|point| self.token(point)?.function())
    }

    pub(crate) fn call(&self, (f, node): Point) -> Option<&'a Call> {
        if let NodeKind::Call(call) = &self.program.functions[f].node(node).kind { Some(call) } else { None }
    }

    /// The function of the program that a node calls by name.
    pub(crate) fn callee(&self, point: Point) -> Option<usize> {
        if let Callee::Direct(name) = &self.call(point)?.callee { self.by_name.get(name).copied() } else { None }
    }

    /// The definition of the function that a call in the source names.
    pub(crate) fn called(&self, call: Item<'a>) -> Option<Item<'a>> {
        self.called_by_name(call, call.field("function")?.text())
    }

    /// That of the function with this name among those that a call runs.
    pub(crate) fn called_by_name(&self, call: Item<'a>, name: &str) -> Option<Item<'a>> {
        let mut callees = self.points(call.into()).into_iter().filter_map(|point| self.definition(self.callee(point)?));
        callees.find(|own| own.function_name().is_some_and(|own| own.text() == name))
    }

    /// The accesses and calls in some statements.
    pub(crate) fn points(&self, run: Run<'_>) -> Vec<Point> {
        let Some(file) = self.by_file.get(&*run.file().path) else { return Vec::new() };
        let placed = file.placed.get_or_init(|| {
            let place = |&point: &Point| Some((self.sources.at(self.position(point)?)?.1, point));
            file.points.iter().filter_map(place).collect::<BTreeSet<_>>().into_iter().collect()
        });
        let [start, end] = [run.first.start(), run.last.end()].map(|offset| placed.partition_point(|&(at, _)| at < offset));
        placed[start..end.max(start)].iter().map(|&(_, point)| point).collect()
    }

    /// Whether some statements write to memory that may be shared, or call a function of the program.
    pub(crate) fn may_write(&self, run: Run<'_>) -> bool {
        let writes = |(f, node): Point| self.program.functions[f].node(node).accesses().iter().any(|own| own.rw.writes());
        self.points(run).into_iter().any(|point| self.callee(point).is_some() || writes(point))
    }

    pub(crate) fn nodes(&self, f: usize) -> impl Iterator<Item = Point> + use<> {
        (0..self.program.functions[f].nodes.len()).map(move |node| (f, NodeId::new(node)))
    }

    /// The functions that call one by name.
    pub(crate) fn callers(&self, f: usize) -> impl Iterator<Item = usize> {
        (0..self.calls.len()).filter(move |&caller| self.calls[caller].0.contains(&f))
    }

    /// The functions that some nodes may call, directly or not.
    pub(crate) fn reached(&self, from: &[Point]) -> BTreeSet<usize> {
        let (mut found, mut work) = (BTreeSet::new(), from.iter().filter_map(|&point| self.callee(point)).collect::<Vec<_>>());
        while let Some(f) = work.pop() {
            if found.insert(f) {
                work.extend(&self.calls[f].0);
            }
        }
        found
    }

    /// Whether some statements may lead to a call that synchronizes or blocks in some way.
    pub(crate) fn may(&self, run: Run<'_>, is_of_kind: fn(&Call) -> bool) -> bool {
        let own = self.points(run);
        let deeper = self.reached(&own).into_iter().flat_map(|f| self.calls[f].1.iter().copied());
        deeper.chain(own.iter().filter_map(|&point| self.call(point))).any(is_of_kind)
    }

    /// The call of a function pointer, virtual method or `std::function` in some statements.
    pub(crate) fn callback(&self, run: Run<'_>) -> Option<Point> {
        self.points(run).into_iter().find(|&point| self.is_callback(point))
    }

    pub(crate) fn is_callback(&self, point: Point) -> bool {
        let is_callback = |call: &Call| match &call.callee {
            Callee::Direct(name) => name.starts_with("_ZNKSt8function") && name.contains("EclE"),
            Callee::Indirect(_) | Callee::OneOf(_) => true,
            Callee::Assembly => false,
        };
        self.call(point).is_some_and(is_callback) && self.traced_locking(point) == Effects::NONE
    }
}

fn is(call: &Call, operations: &[SyncOp]) -> bool {
    call.sync.as_ref().is_some_and(|(operation, _)| operations.contains(operation))
}

/// Of a call through a pointer or to an external function: whether it may run code of the program.
fn calls_back(call: &Call) -> bool {
    let is_known = !call.accesses.is_empty() || locks(call) || is(call, &[SyncOp::Unlock, SyncOp::Signal, SyncOp::Wait]);
    !is_known && !matches!(call.callee, Callee::Assembly)
}

/// Takes a lock.
pub(crate) fn locks(call: &Call) -> bool {
    is(call, &[SyncOp::Lock, SyncOp::ReadLock, SyncOp::TryLock])
}

/// Waits on a condition variable.
pub(crate) fn awaits_condition(call: &Call) -> bool {
    is(call, &[SyncOp::Wait])
}

/// Waits for another thread, and releases no mutex for that.
pub(crate) fn awaits_thread(call: &Call) -> bool {
    is(call, &[SyncOp::Join, SyncOp::Meet])
}

/// Waits for anything, sleeps, or starts a thread.
pub(crate) fn pauses(call: &Call) -> bool {
    is(call, &[SyncOp::Wait, SyncOp::Join, SyncOp::Meet, SyncOp::Create]) || call.blocking == Some(Blocking::Peer)
}
