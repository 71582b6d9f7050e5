//! Stands in for the compiler and the gate: makes the nodes, the facts and a trace of a small C file.
//!
//! A function begins with a line that is not indented, and has no branches. Its nodes are its calls of the functions that
//! `model::external` knows, and its accesses to the variables and fields of the type `int` that are declared outside functions.

use std::collections::BTreeMap;

use model::constraint::{Constraint, Region};
use model::event::{EventKind, KindCode, Range};
use model::external::{self, SyncOp};
use model::ids::{FunctionKey, NodeId, SiteKey, ThreadId};
use model::pair::Rw;
use model::program::{Access, Call, Callee, Function, Node, NodeKind, Place, Program};
use model::site::{Position, Source};
use model::trace::{Operation, Record};

use crate::facts::{FileFacts, MUTEXES, Shape, Type};
use crate::syntax::preprocessed::words;
use crate::{SourceFile, Sources};

const FILE: &str = "test.c";

/// A file as it was compiled.
#[derive(Default)]
pub(super) struct Scene {
    pub(super) program: Program,
    facts: FileFacts,
    /// The offset of each name's declaration, which also serves as its address.
    declared: BTreeMap<String, usize>,
    /// What each line does, by its number. The threads are yet to be set.
    lines: BTreeMap<u32, Vec<Operation>>,
    text: String,
}

impl Scene {
    pub(super) fn of(text: &str) -> Self {
        let (mut scene, mut start, mut is_inside) = (Self { text: text.to_owned(), ..Self::default() }, 0, false);
        for (number, line) in (1..).zip(text.split_inclusive('\n')) {
            match line.trim_end() {
                "}" if std::mem::take(&mut is_inside) => scene.add_node(NodeKind::Return, number, 0),
                _ if is_inside => scene.add_statement(number, line),
                head if head.ends_with(") {") => {
                    scene.add_function(words(&head[..head.find('(').expect("parameters")]).last().expect("a name").1);
                    scene.add_node(NodeKind::Block, number, 0);
                    is_inside = true;
                }
                _ => scene.declare(start, line),
            }
            start += line.len();
        }
        scene
    }

    pub(super) fn sources(&self) -> Sources {
        let (file, facts) = (SourceFile { path: FILE.to_owned(), text: self.text.clone() }, self.facts.clone());
        Sources::new(&[(FILE.to_owned(), file)].into(), &[]).with_facts(move |_| facts.clone())
    }

    /// In a schedule, `t1` lets that thread run and `7` runs that line. `7'` returns from the wait there, and `7?` is blocked at the end.
    pub(super) fn trace(&self, schedule: &str) -> Vec<Record> {
        let (mut thread, mut records) = (ThreadId(0), Vec::new());
        for word in schedule.split(' ') {
            if let Some(number) = word.strip_prefix('t') {
                thread = ThreadId(number.parse().expect("a thread"));
                continue;
            }
            for &operation in &self.lines[&word.trim_end_matches(['\'', '?']).parse().expect("a line")] {
                let (own, waits) = (Operation { thread, ..operation }, matches!(operation.kind.kind(), EventKind::WaitRelease { .. }));
                records.push(match word.chars().last() {
                    Some('\'') => {
                        Record::Done(Operation { kind: EventKind::WaitReacquire.code(), range: Some(object(own.operand)), ..own })
                    }
                    Some('?') if waits => Record::Pending(Operation { kind: EventKind::Waiting.code(), ..own }),
                    Some('?') => Record::Pending(own),
                    _ => Record::Done(own),
                });
            }
        }
        records
    }

    /// One lock around some regions. `4-5` reaches from the first node of line 4 to the last of line 5.
    pub(super) fn exclusive(&self, regions: &str) -> Constraint {
        let sites = |line: &str| self.lines[&line.parse().expect("a line")].iter().filter_map(|operation| operation.site);
        let region = |text: &str| {
            let (from, to) = text.split_once('-')?;
            Some(Region { from: sites(from).next()?, to: sites(to).next_back()?, iterates: false })
        };
        Constraint::Exclusive(regions.split(' ').map(|text| region(text).expect("a region")).collect())
    }

    /// A line such as `static int count;` or `pthread_mutex_t mutex = ...;`.
    fn declare(&mut self, start: usize, line: &str) {
        let declaration: Vec<(usize, &str)> = words(line.split('=').next().unwrap_or(line)).collect();
        let ([.., (_, kind), (at, name)], true) = (&declaration[..], line.ends_with(";\n")) else { return };
        let library_name = kind.starts_with("pthread_").then(|| (*kind).to_owned());
        let mutex = library_name.clone().filter(|name| MUTEXES.contains(&name.as_str()));
        let shape = if *kind == "int" { Shape::Integer } else { Shape::Class };
        self.facts.variables.insert(start + at, Type { shape, library_name, mutex, ..Type::default() });
        self.declared.insert((*name).to_owned(), start + at);
    }

    fn add_function(&mut self, name: &str) {
        self.program.functions.push(Function {
            key: FunctionKey(self.program.functions.len() as u64),
            name: name.to_owned(),
            local: false,
            module: FILE.to_owned(),
            signature: String::new(),
            nodes: Vec::new(),
            pointers: Default::default(),
            counted: Vec::new(),
            refused: None,
        });
    }

    fn add_statement(&mut self, number: u32, line: &str) {
        let addresses: Vec<u64> = words(line).filter_map(|(_, word)| Some(*self.declared.get(word)? as u64)).collect();
        for (at, word) in words(line) {
            let rest = line[at + word.len()..].trim_start();
            if let Some(known) = external::lookup(word).filter(|_| rest.starts_with('(')) {
                let (callee, sync) = (Callee::Direct(word.to_owned()), known.sync.map(|(operation, _)| operation));
                let call =
                    Call { callee, accesses: Vec::new(), sync: sync.map(|own| (own, Vec::new())), blocking: None, calls_back: Vec::new() };
                self.add_node(NodeKind::Call(call), number, at);
                sync.into_iter().for_each(|sync| self.add_operation(number, event_of(sync), &addresses));
            } else if let Some(&address) = self.declared.get(word).filter(|at| self.facts.variables[at].shape == Shape::Integer) {
                // clang gives a store the position of its operator.
                let operator = line.len() - rest.len();
                let accesses = match rest.get(..2) {
                    Some("++" | "--") => vec![(Rw::Read, operator), (Rw::Write, operator)],
                    Some("= ") => vec![(Rw::Write, operator)],
                    _ => vec![(Rw::Read, at)],
                };
                for (rw, at) in accesses {
                    let place = Place::Global { name: word.to_owned(), offset: 0 };
                    self.add_node(NodeKind::Access(Access { rw, place, atomic: false, bytes: Some(4), covers: Vec::new() }), number, at);
                    self.add_operation(number, EventKind::Access { rw, atomic: false }, &[address as u64]);
                }
            }
        }
    }

    fn add_node(&mut self, kind: NodeKind, line: u32, at: usize) {
        let function = self.program.functions.last_mut().expect("a function");
        let (id, column) = (NodeId::new(function.nodes.len()), u32::try_from(at + 1).expect("a short line"));
        let site = matches!(kind, NodeKind::Call(_) | NodeKind::Access(_)).then_some(SiteKey(u64::from(line) << 32 | id.index() as u64));
        let source = Source(vec![Position { file: FILE.to_owned(), line, column, function: function.name.clone() }]);
        function.nodes.last_mut().into_iter().for_each(|before| before.successors.push(id));
        function.nodes.push(Node { kind, site, source, successors: Vec::new() });
    }

    /// What the last node does to these objects. The only thread that is ever created or joined is `t1`.
    fn add_operation(&mut self, line: u32, kind: EventKind, objects: &[u64]) {
        let site = self.program.functions.last().and_then(|function| function.nodes.last()?.site);
        let operation = Operation::new(ThreadId(0), kind.code(), site, objects.first().copied().map(object));
        let operand = if matches!(kind, EventKind::WaitRelease { .. }) { objects[1] } else { 1 };
        self.lines.entry(line).or_default().push(Operation { operand, ..operation });
    }
}

fn object(address: u64) -> Range {
    Range { address, length: 4 }
}

fn event_of(operation: SyncOp) -> EventKind {
    let word = match operation {
        SyncOp::Lock => "lock",
        SyncOp::ReadLock => "read-lock",
        SyncOp::Unlock => "unlock",
        SyncOp::Wait => "wait",
        SyncOp::Signal => "signal",
        SyncOp::Create => "create",
        SyncOp::Join => "join",
        // To destroy an object is to write it.
        _ => "write",
    };
    word.parse::<KindCode>().expect("a kind").kind()
}
