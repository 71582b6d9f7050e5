//! Puts every use of a bug's data under its mutex, whether a test ran it or not.
//!
//! Exploration may never reach these uses, so a use is locked only if the source shows that this cannot deadlock. The rest are reported.

use std::collections::BTreeSet;

use model::program::Place;

use super::callers::{Called, called_by};
use super::idiom::{self, Operation};
use super::mutex::{Home, Mutex};
use super::owners::enclosing_fields;
use super::section;
use super::setup::Setup;
use super::snapshot::snapshot;
use super::waiters::Waiters;
use crate::draft::{Case, Siblings, function_of};
use crate::evidence::code::{Code, Point, pauses};
use crate::evidence::effects::Effects;
use crate::syntax::declarations::{Variable, derives};
use crate::syntax::edits::Edits;
use crate::syntax::item::Item;
use crate::syntax::run::{Run, hull};
use crate::syntax::tree::LOOPS;

/// The uses of the data that lack the mutex.
pub(super) struct Uses<'c, 'a> {
    case: &'c Case<'a>,
    mutex: &'c Mutex<'a>,
    /// In the order of the text.
    all: Vec<Item<'a>>,
    /// Uses of any data that races, as the bitcode has them: also those in macros.
    compiled: Vec<(&'a Place, Item<'a>)>,
    /// The functions that take the mutex, or will.
    takers: Vec<Item<'a>>,
}

impl<'c, 'a> Uses<'c, 'a> {
    /// `inside` are the functions that run under the mutex.
    pub(super) fn of(case: &'c Case<'a>, mutex: &'c Mutex<'a>, inside: &Called<'a>) -> Self {
        let Case { code, observed, .. } = case;
        let frames = |n: usize| observed.accesses[n].stack.iter().copied();
        let conflicting: BTreeSet<Point> = observed.conflicts.iter().flat_map(|conflict| conflict.accesses).flat_map(frames).collect();
        let is_locked = |n: &usize| observed.accesses[*n].held.iter().any(|&own| Some(observed.acquisitions[own].mutex) == mutex.observed);
        let (locked, unlocked): (Vec<usize>, Vec<usize>) = (0..observed.accesses.len()).partition(is_locked);
        let [locked, unlocked] = [locked, unlocked].map(|all| all.into_iter().flat_map(frames).collect::<BTreeSet<Point>>());
        // If a function that races also initializes the mutex, that happens on first use, and others that do it may race too.
        let innermost = observed.races().filter(|(own, _)| own.sync.is_none()).filter_map(|(own, _)| Some(own.stack.last()?.0));
        let initializes =
            |f: usize| code.definition(f).and_then(Run::body).is_some_and(|body| code.effects(body).has(Effects::INITIALIZES));
        let is_lazy = innermost.collect::<BTreeSet<_>>().into_iter().any(initializes);
        let needs_mutex = |variable: Option<Variable<'a>>, named: Item<'a>| {
            let (function, run) = (named.function()?, Run::around(named.file, &named.bytes())?);
            let (points, effects) = (code.points(run), code.effects(Run::body(function)?));
            let has = |set: &BTreeSet<Point>| points.iter().any(|point| set.contains(point));
            let is_held = |item: Item<'a>| mutex.at(code, item.into()).is_some_and(|idiom| idiom.may_be_held_before(code, item));
            let is_under = is_held(run.first) || function.statement().is_some_and(is_held) || inside.has(code, function);
            let is_client = variable
                .and_then(|own| own.class())
                .is_some_and(|class| mutex.idiom.unlock.is_none() && !named.class().is_some_and(|own| derives(code.sources, own, class)));
            // No other thread runs yet, or any more.
            let is_alone = is_structor(function)
                || (effects.has(Effects::INITIALIZES) && !is_lazy)
                || variable.is_some_and(|own| allocates(code, function, own))
                || ((is_client || effects.has(Effects::STARTS | Effects::JOINS)) && has(&unlocked));
            let is_read = !named.ancestors().any(|item| item.is("sizeof_expression") || item.is("decltype"));
            Some(is_read && !is_under && (!has(&locked) || has(&unlocked)) && (!is_alone || has(&conflicting)))
        };
        let of_variable =
            |own: Variable<'a>| own.uses(code.sources).into_iter().filter(move |&named| needs_mutex(Some(own), named) == Some(true));
        let mut all: Vec<Item<'a>> = protected(case, mutex).into_iter().flat_map(of_variable).collect();
        all.sort_by_key(|named| (&named.file.path, named.start()));
        let is_open = |named: Item<'a>| !all.contains(&named) && needs_mutex(Variable::of(code.sources, named), named) == Some(true);
        let compiled = compiled_uses(case).into_iter().filter(|&(_, named)| is_open(named)).collect();
        let takers = mutex.acquisitions(code).into_iter().chain(all.iter().copied()).filter_map(Item::function).collect();
        Self { case, mutex, all, compiled, takers }
    }

    /// Some statements with the other uses in their function, as far as all between them can run under the mutex.
    pub(super) fn around(&self, run: Run<'a>) -> Run<'a> {
        let own = self.all.iter().filter(|named| named.function() == run.first.function());
        let wide = own.fold(run, |run, named| self.joined(run, *named).unwrap_or(run));
        let loops =
            wide.first.ancestors().take_while(|item| Some(*item) != run.first.function()).filter(|item| LOOPS.contains(&item.kind()));
        loops.last().and_then(|item| self.joined(wide, item)).unwrap_or(wide)
    }

    /// Locks those that lie outside the `sections` of a patch. If the patch `widens` sections, theirs grow too: a second section in a
    /// function that has one would keep the bug. `are_functions` says that the sections are whole function bodies.
    pub(super) fn guard(&self, sections: &[Run<'a>], widens: bool, are_functions: bool, waiters: &Waiters<'a>) -> Siblings<'a> {
        let (code, mut found) = (self.case.code, Siblings::default());
        let setup = Setup::of(self.case, self.mutex);
        let under = called_by(code, sections.iter().flat_map(|run| run.statements()).collect());
        let is_open = |named: &Item<'a>| {
            sections.iter().all(|run| !run.contains(*named)) && !named.function().is_some_and(|own| under.has(code, own))
        };
        let covered: BTreeSet<&Place> = sections.iter().flat_map(|&run| code.points(run)).flat_map(|point| places(code, point)).collect();
        let is_apart = |named: &Item<'a>| sections.iter().all(|run| run.first.function() != named.function());
        let compiled = self.compiled.iter().filter(|(place, _)| covered.contains(place)).map(|&(_, named)| named).filter(is_apart);
        let mut open: Vec<Item<'a>> = self.all.iter().copied().chain(compiled).filter(is_open).collect();
        let mut siblings: Vec<Item<'a>> = open.iter().copied().filter(is_apart).filter_map(Item::function).collect();
        siblings.dedup();
        open.extend(if siblings.is_empty() { Vec::new() } else { self.related(sections, &siblings) });
        open.sort_by_key(|named| (&named.file.path, named.start()));
        open.dedup();
        let nested = self.nested_operations(sections);
        let is_nested_lock = |item: Item<'a>| nested.contains(item.text());
        for uses in open.chunk_by(|one, other| one.function() == other.function()) {
            let grown = (widens && is_apart(&uses[0])).then(|| self.grown(uses, sections)).flatten();
            // Where the tested functions need more than a lock around their uses, so does this one.
            let needs_all = |body: &Run<'a>| are_functions || body.descendants().into_iter().any(is_nested_lock);
            let whole = uses[0].function().and_then(Run::body).filter(|body| grown.is_none() && is_apart(&uses[0]) && needs_all(body));
            let runs = grown.map(|(run, _)| run).or(whole).map_or_else(|| self.runs(uses, sections), |run| vec![run]);
            let mut edits = Edits::default();
            let all = [sections, &runs].concat();
            let guard = |&run: &Run<'a>| {
                let within: Vec<Item<'a>> = uses.iter().copied().filter(|&named| run.contains(named)).collect();
                let reader = self.mutex.for_reading().filter(|_| run.first.is_const() || !code.may_write(run));
                let mutex = reader.as_ref().unwrap_or(self.mutex);
                if code.calls_foreign(run) {
                    return whole.is_none() && snapshot(code, mutex, run, &within, &mut edits).is_some();
                }
                let (mut after_setup, path) = (run, mutex.at(code, run).map(|idiom| idiom.mutex).unwrap_or_default());
                if setup.precede(&path, &mut after_setup, &mut edits).is_err() {
                    return false;
                }
                let is_apart = |held: Run<'a>| all.iter().all(|other| *other == run || !other.overlaps(held));
                let is_quiet = |held: Run<'a>| match whole {
                    Some(_) => held.statements().into_iter().all(|item| self.is_quiet_except(item, &nested, sections)),
                    None => self.is_quiet(grown.map_or(held, |(_, added)| added), sections),
                };
                let is_safe = |held: Run<'a>| is_apart(held) && is_quiet(held) && waiters.allow(code, held).is_ok();
                !within.iter().any(|&named| escapes(named))
                    && section::hold(code, mutex, after_setup, &all, &mut edits).is_some_and(is_safe)
            };
            if !runs.is_empty() && runs.iter().all(guard) {
                found.edits.extend(edits);
                found.mended.extend(uses[0].function());
            } else {
                found.left.push(function_of(uses[0]));
            }
        }
        found
    }

    /// Where some functions do, without the mutex, what the `sections` make atomic with the data: use an atomic of the bug, or call a
    /// function with a conflicting access. Locking the data alone would leave them the bug.
    fn related(&self, sections: &[Run<'a>], functions: &[Item<'a>]) -> Vec<Item<'a>> {
        let Case { code, observed, variables, .. } = self.case;
        let atomics = variables.iter().filter(|(own, _)| own.is_atomic()).map(|(own, _)| own.uses(code.sources));
        let atomics = atomics.filter(|uses| uses.iter().any(|&named| sections.iter().any(|run| run.contains(named)))).flatten();
        let covered: BTreeSet<Point> = sections.iter().flat_map(|&run| code.points(run)).collect();
        let stacks = observed.conflicts.iter().flat_map(|conflict| conflict.accesses).map(|n| &observed.accesses[n].stack);
        let frames = stacks.flat_map(|stack| stack.iter().skip_while(|at| !covered.contains(at)).skip(1));
        let callees: BTreeSet<usize> = frames.map(|&(f, _)| f).filter(|&f| code.is_users[f]).collect();
        let points = functions.iter().copied().filter_map(Run::body).flat_map(|body| code.points(body));
        let calls = points.filter(|&point| !code.reached(&[point]).is_disjoint(&callees)).filter_map(|point| code.token(point));
        let is_held = |item: Item<'a>| self.mutex.at(code, item.into()).is_some_and(|idiom| idiom.may_be_held_before(code, item));
        let within = atomics.chain(calls).filter(|named| named.function().is_some_and(|own| functions.contains(&own)));
        within.filter(|named| !named.statement().is_some_and(is_held)).collect()
    }

    /// The uses of one function up to the end of its own section, if it has one in their block: with that lock or unlock, and without.
    /// What a pointer from the section leads to is one record, so all its uses belong in there.
    fn grown(&self, uses: &[Item<'a>], sections: &[Run<'a>]) -> Option<(Run<'a>, Run<'a>)> {
        let (code, first) = (self.case.code, uses.first()?);
        let run = Run::around(first.file, &hull(&first.bytes(), &uses.last()?.bytes()))?;
        let idiom = self.mutex.at(code, run).filter(|_| !sections.iter().any(|other| other.overlaps(run)))?;
        let operation = |item: Item<'a>| Some((item, idiom.operation(code, item)?));
        let before = run.first.preceding().find_map(operation);
        if let Some((unlock, Operation::Unlock)) = before {
            let locals = Variable::in_scope(unlock);
            let bases = uses.iter().filter_map(|named| named.descendants().into_iter().find(|item| item.is("identifier")));
            let bases: Vec<&str> = bases.map(Item::text).filter(|base| locals.iter().any(|own| own.name.text() == *base)).collect();
            let last = run.last.following().into_iter().rfind(|item| bases.iter().any(|base| Run::from(*item).mentions(base)));
            let added = Run { first: *unlock.following().first()?, last: last.unwrap_or(run.last) };
            return Some((Run { first: unlock, ..added }, added));
        }
        let (lock, _) = run.last.following().into_iter().find_map(operation).filter(|(_, own)| *own != Operation::Unlock)?;
        Some((Run { last: lock, ..run }, Run { last: lock.previous()?, ..run }))
    }

    /// The statements for the uses of one function.
    fn runs(&self, uses: &[Item<'a>], sections: &[Run<'a>]) -> Vec<Run<'a>> {
        let mut runs: Vec<Run<'a>> = Vec::new();
        for &named in uses {
            let Some(mut own) = Run::around(named.file, &named.bytes()) else { continue };
            while let Some(&last) = runs.last() {
                // Branches that exclude each other keep their own guards.
                let is_beside = last.first.parent().is_some_and(|block| block.contains(own.first)) && !last.is_bare();
                let both = match last.overlaps(own) {
                    true => last.joined(&own.bytes()),
                    false => self.joined(last, own.first).filter(|both| is_beside && sections.iter().all(|other| !other.overlaps(*both))),
                };
                let Some(both) = both else { break };
                (own, _) = (both, runs.pop());
            }
            runs.push(own);
        }
        runs
    }

    /// A run up to an item, if what that adds can run under the mutex. A thread's own loop must stay outside.
    fn joined(&self, run: Run<'a>, item: Item<'a>) -> Option<Run<'a>> {
        let wider = run.joined(&item.bytes()).filter(|wider| *wider != run)?;
        let is_bounded = |own: &Item<'a>| own.is("for_range_loop") || own.field("update").is_some() && own.field("condition").is_some();
        let is_method = run.first.class().is_some() && run.first.function() == run.first.definition();
        let mut loops = wider.descendants().into_iter().filter(|own| LOOPS.contains(&own.kind()) && !run.contains(*own));
        let has_data = |own: &Item<'a>| self.all.iter().any(|named| own.field("condition").is_some_and(|test| test.contains(*named)));
        (loops.all(|own| is_bounded(&own) && (is_method || has_data(&own))) && self.is_quiet(wider, &[run])).then_some(wider)
    }

    /// Whether some statements neither lock, wait nor call foreign code. Without bitcode, they may call only the library, and what the
    /// `known` statements call too.
    fn is_quiet(&self, run: Run<'a>, known: &[Run<'a>]) -> bool {
        let code = self.case.code;
        let is_known = |called: Item<'a>| {
            known.iter().flat_map(|own| own.descendants()).any(|call| call.field("function").map(Item::text) == Some(called.text()))
        };
        let is_seen = |item: Item<'a>| match item.field("function") {
            Some(called) => !code.points(item.into()).is_empty() || item.library_call().is_some() || is_known(called),
            None => !matches!(item.kind(), "while_statement" | "do_statement") || self.changes_data(item),
        };
        let has_operation =
            |item: Item<'a>| matches!(idiom::operation(code, item), Some(Operation::Guard | Operation::Lock | Operation::Unlock));
        let (effects, called) = (code.effects(run), called_by(code, run.statements()));
        !effects.touches_mutex()
            && !effects.has(Effects::WAITS | Effects::JOINS | Effects::STARTS)
            && !code.calls_foreign(run)
            && !code.may(run, |call| pauses(call) || call.blocking.is_some())
            && run.descendants().into_iter().all(|item| is_seen(item) && !has_operation(item))
            && !self.takers.iter().any(|&taker| called.has(code, taker))
    }

    /// The statements inside `sections` that lock or unlock another mutex. Repeating them under this mutex adds no new lock order.
    fn nested_operations(&self, sections: &[Run<'a>]) -> BTreeSet<&'a str> {
        let code = self.case.code;
        let is_own = |item: Item<'a>| self.mutex.at(code, item.into()).is_some_and(|own| own.operation(code, item).is_some());
        let items = sections.iter().flat_map(|run| run.descendants());
        items.filter(|&item| idiom::operation(code, item).is_some() && !is_own(item)).map(Item::text).collect()
    }

    /// As [`Self::is_quiet`], but allows the `nested` operations outside loops. A loop that locks may wait for another thread.
    fn is_quiet_except(&self, item: Item<'a>, nested: &BTreeSet<&str>, known: &[Run<'a>]) -> bool {
        match item.kind() {
            "compound_statement" | "if_statement" | "else_clause" => {
                item.children().into_iter().all(|child| self.is_quiet_except(child, nested, known))
            }
            _ => nested.contains(item.text()) || self.is_quiet(item.into(), known),
        }
    }

    /// Whether a loop assigns to what it tests, and so waits for no other thread.
    fn changes_data(&self, repeated: Item<'a>) -> bool {
        let Some(test) = repeated.field("condition") else { return false };
        repeated.descendants().into_iter().any(|item| item.is_assigned() && Run::from(test).mentions(item.name()))
    }
}

/// The named memory that a node reads or writes, other than atomically.
fn places<'a>(code: &Code<'a>, (f, node): Point) -> impl Iterator<Item = &'a Place> + use<'a> {
    let plain = code.program.functions[f].node(node).accesses().iter().filter(|access| !access.atomic);
    plain.map(|access| &access.place).filter(|place| !matches!(place, Place::Pointer { .. }))
}

/// The accesses of all the project's functions to memory that races.
fn compiled_uses<'a>(case: &Case<'a>) -> Vec<(&'a Place, Item<'a>)> {
    let Case { code, observed, .. } = case;
    let races = observed.conflicts.iter().filter(|conflict| !conflict.is_locked).flat_map(|conflict| conflict.accesses);
    let racing: BTreeSet<&Place> = races.filter_map(|n| observed.accesses[n].stack.last()).flat_map(|&point| places(code, point)).collect();
    let used = |point: Point| {
        let place = places(code, point).find(|place| racing.contains(place))?;
        Some((place, code.accessed(point).or_else(|| code.token(point))?))
    };
    code.sites.values().copied().filter_map(used).collect()
}

/// The variables of a bug that are the mutex's to protect.
fn protected<'a>(case: &Case<'a>, mutex: &Mutex<'a>) -> Vec<Variable<'a>> {
    let mut data = if mutex.is_of_owner { enclosing_fields(case) } else { case.variables.iter().map(|(variable, _)| *variable).collect() };
    let has_own = |class: Item<'a>| data.iter().any(|own| own.owner() == Some(class));
    let class = if let Home::Field(class) = mutex.home { Some(class).filter(|&class| has_own(class)) } else { None };
    data.retain(|own| !own.is_atomic() && own.of_type().mutex.is_none() && class.is_none_or(|class| own.owner() == Some(class)));
    data
}

/// Whether a function is a constructor or a destructor.
pub(crate) fn is_structor(function: Item<'_>) -> bool {
    function.is("function_definition") && function.field("type").is_none() && function.signature().is_some() && function.class().is_some()
}

/// Whether a function makes or frees the struct that a variable is a field of.
pub(crate) fn allocates<'a>(code: &Code<'a>, function: Item<'a>, field: Variable<'a>) -> bool {
    let is_object = |item: Item<'a>| {
        let declared = item.parent().into_iter().flat_map(Variable::all_of).find(|own| own.declarator == item);
        declared
            .or_else(|| Variable::of(code.sources, item.bare()))
            .zip(field.class())
            .is_some_and(|(own, class)| own.has_class(code.sources, class))
    };
    let is_of_object = |call: Item<'a>| match call.library_call() {
        Some("free") => call.field("arguments").and_then(Item::child).is_some_and(is_object),
        _ if call.is("call_expression") && call.descendants().iter().any(|part| part.is("sizeof_expression")) => {
            let outer = call.ancestors().skip(1).find(|item| !item.is("cast_expression"));
            outer.is_some_and(|outer| is_object(outer.field("left").unwrap_or(outer)))
        }
        _ => false,
    };
    field.owner().is_some() && function.descendants().into_iter().any(is_of_object)
}

/// Whether an expression is bound to a reference, which outlives any section around it.
fn escapes(named: Item<'_>) -> bool {
    let is_reference =
        |item: Option<Item<'_>>| item.and_then(|own| own.field("declarator")).is_some_and(|own| own.is("reference_declarator"));
    is_reference(named.parent()) || (named.statement().is_some_and(|own| own.is("return_statement")) && is_reference(named.function()))
}
