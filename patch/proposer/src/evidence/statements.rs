//! The effects of statements: from the bitcode where they have any, and else from the calls that the compiler sees in them.
//!
//! An inline function that nothing calls, and a template that is not instantiated, have no bitcode.

use std::collections::BTreeSet;
use std::ops::Range;

use model::program::{Callee, NodeKind};

use super::code::{Code, Point};
use super::effects::{Effects, summaries};
use crate::facts::{Function, GUARDS, Shape, Type};
use crate::syntax::declarations::Variable;
use crate::syntax::file::File;
use crate::syntax::item::Item;
use crate::syntax::run::Run;

/// Calls in the source are followed through so many functions.
const DEEPEST: u32 = 4;

impl<'a> Code<'a> {
    /// What some statements or an expression leave behind.
    pub(crate) fn effects(&self, run: impl Into<Run<'a>>) -> Effects {
        let run: Run<'a> = run.into();
        let (file, points) = (run.file(), self.points(run));
        if !points.is_empty() {
            return points.into_iter().map(|point| self.effects_at(point)).collect::<Effects>().net();
        }
        let bytes = file.on_disk(run.first.start())..file.on_disk(run.last.end());
        // With a dependent object, only the names that the standard's requirements give are known.
        let unresolved = |call: Item<'a>| {
            let name = call.library_call().filter(|_| file.facts().calls.range(span(call)).next().is_none())?;
            Some(if call.field("function")?.is("field_expression") { Effects::of_method(name) } else { Effects::of_external(name) })
        };
        (self.of_calls(file, bytes, DEEPEST) | run.descendants().into_iter().filter_map(unresolved).collect()).net()
    }

    /// The same of one node.
    pub(crate) fn effects_at(&self, point: Point) -> Effects {
        match self.call(point).map(|call| &call.callee) {
            Some(Callee::Direct(name)) => self.of_linkage_name(name),
            _ => self.traced_locking(point),
        }
    }

    /// Notes that a trace has something happen below the calls of a stack.
    pub(crate) fn note_traced(&self, stack: &[Point], effects: Effects) {
        let is_indirect =
            |point: &&Point| self.call(**point).is_some_and(|call| matches!(call.callee, Callee::Indirect(_) | Callee::OneOf(_)));
        for &point in stack.iter().filter(is_indirect) {
            let mut traced = self.traced.borrow_mut();
            let known = traced.entry(point).or_default();
            *known |= effects;
        }
    }

    /// The effect of a call through a pointer that only ever released a mutex, as that of a table of lock functions does. One that only
    /// acquired may be a callback that a failure has cut short.
    pub(super) fn traced_locking(&self, point: Point) -> Effects {
        self.traced.borrow().get(&point).copied().filter(|effects| *effects == Effects::RELEASES).unwrap_or_default()
    }

    /// Whether an object of a type releases a mutex when it is destroyed.
    pub(crate) fn is_guard(&self, own: &Type) -> bool {
        self.is_guard_within(own, DEEPEST)
    }

    /// Whether some statements may call a function pointer, a virtual method or a function object, or use a caller's stream, at any
    /// depth of the project's code.
    pub(crate) fn calls_foreign(&self, run: Run<'a>) -> bool {
        let points = self.points(run);
        let deeper = self.reached(&points).into_iter().filter(|&f| self.is_users[f]).flat_map(|f| self.nodes(f));
        let is_variable = |call: Item<'a>| call.field("function").is_some_and(|called| Variable::of(self.sources, called.bare()).is_some());
        deeper.chain(points.iter().copied()).any(|point| self.is_callback(point) || self.uses_supplied_stream(point))
            || run.descendants().into_iter().any(is_variable)
    }

    fn is_guard_within(&self, own: &Type, depth: u32) -> bool {
        let releases = |destructor: &Function| self.of_function(destructor, depth).has(Effects::RELEASES);
        own.shape == Shape::Class && (own.is(&GUARDS) || own.destructor.as_ref().is_some_and(releases))
    }

    fn of_linkage_name(&self, name: &str) -> Effects {
        let known = Some(Effects::of_external(name)).filter(|known| *known != Effects::NONE);
        known.or_else(|| Some(self.summaries()[*self.by_name.get(name)?])).unwrap_or_default()
    }

    fn summaries(&self) -> &[Effects] {
        self.summaries.get_or_init(|| {
            let of_function = |f: usize| {
                let (mut own, mut callees) = (Effects::NONE, BTreeSet::new());
                for point in self.returning(f) {
                    let Some(Callee::Direct(name)) = self.call(point).map(|call| &call.callee) else { continue };
                    match Effects::of_external(name) {
                        Effects::NONE => callees.extend(self.callee(point)),
                        known => own |= known,
                    }
                }
                (own, callees.into_iter().collect())
            };
            summaries(&(0..self.program.functions.len()).map(of_function).collect::<Vec<_>>())
        })
    }

    /// The nodes from which a function can return. The others clean up for an exception, or end the thread.
    fn returning(&self, f: usize) -> impl Iterator<Item = Point> {
        let nodes = &self.program.functions[f].nodes;
        let mut returns: Vec<bool> = nodes.iter().map(|node| node.kind == NodeKind::Return).collect();
        let mut is_growing = true;
        while std::mem::take(&mut is_growing) {
            for n in (0..nodes.len()).rev() {
                if !returns[n] && nodes[n].successors.iter().any(|next| returns[next.index()]) {
                    (returns[n], is_growing) = (true, true);
                }
            }
        }
        self.nodes(f).filter(move |(_, node)| returns[node.index()])
    }

    fn of_calls(&self, file: &File, bytes: Range<usize>, depth: u32) -> Effects {
        file.facts().calls.range(bytes).flat_map(|(_, called)| called).map(|called| self.of_function(called, depth)).collect()
    }

    fn of_function(&self, function: &Function, depth: u32) -> Effects {
        match function {
            Function::Library { class: Some(class), .. } if class.ends_with("weak_ptr") => Effects::NONE,
            Function::Library { class: Some(_), name } => Effects::of_method(name),
            Function::Library { class: None, name } => Effects::of_external(name),
            Function::Declared(names) => names.iter().map(|name| self.of_linkage_name(name)).collect(),
            Function::Defined { path, bytes } => {
                let Some((file, depth)) = self.sources.with_path(path).zip(depth.checked_sub(1)) else { return Effects::NONE };
                let locals = file.facts().variables.range(bytes.clone());
                let is_in_body = |at: usize| Item::on_disk(file, at).and_then(Item::statement).is_some();
                let has_guard = locals.into_iter().any(|(&at, own)| self.is_guard_within(own, depth) && is_in_body(at));
                let guarded = if has_guard { Effects::ACQUIRES | Effects::RELEASES } else { Effects::NONE };
                (self.of_calls(file, bytes.clone(), depth) | guarded).net()
            }
        }
    }
}

/// The compiler's offsets of an item.
pub(crate) fn span(item: Item<'_>) -> Range<usize> {
    item.file.on_disk(item.start())..item.file.on_disk(item.end())
}
