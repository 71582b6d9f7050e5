//! Interprets a call in one of three ways: runs the callee in the caller's state, applies a library function's summary, or only records it.

use std::hash::Hash;

use outline::Role;
use predictor::ordered::Gather;

use super::library::{copies_shared_pointer, locks_all};
use super::pointer::{Hop, Origin, Pointer, Root, Value};
use super::run::{Exit, Run};
use super::site::{Act, Facts, Foreign, Hold};
use super::state::State;
use crate::code::{FunctionId, Target};

/// A callee is followed for the values that it moves if it takes so few operations, and for its mutexes if it takes so few.
const SMALL: usize = 120;
const LARGE: usize = 1500;
/// A function that has taken so many follows no more of the project's accessors, and at last no callee at all.
const EXHAUSTED: usize = 20_000;
const HOPELESS: usize = 500_000;
/// Where a `unique_lock` notes that it owns its mutex.
const OWNS: i64 = 8;

impl Facts {
    /// Whether callers follow it for its mutexes, so that their facts include its own.
    pub(crate) fn is_followed_wrapper(&self) -> bool {
        self.is_wrapper && self.cost <= LARGE
    }

    /// Whether it does little but lock or unlock for its caller.
    pub(crate) fn is_thin_wrapper(&self) -> bool {
        self.is_wrapper && self.cost <= SMALL && !self.sites.iter().any(|site| matches!(site.act, Act::Access { writes: true, .. }))
    }

    pub(crate) fn locks(&self) -> bool {
        self.sites.iter().any(|site| site.acquires().is_some())
    }

    /// Whether it only moves a few values. A function that takes a mutex for itself is never followed, so it names that mutex in one way.
    fn is_accessor(&self) -> bool {
        self.cost <= SMALL && !self.loops && !self.locks()
    }
}

impl Run<'_, '_> {
    /// The paths after a call, each with its result. `used` names that result if the caller uses it, and `place` is the call's.
    pub(super) fn call(
        &mut self,
        mut state: State,
        (callee, target): (&Value, Option<&Target>),
        arguments: &[Value],
        used: Option<Origin>,
        place: impl Hash,
    ) -> Vec<(State, Value)> {
        let (code, result) = (self.code, used.unwrap_or(Origin { activation: 0, register: 0 }));
        self.note_passed(arguments);
        let symbol = callee.pointer().filter(|callee| callee.hops.len() == 1).map(|callee| &callee.root);
        let ((Some(Root::Global(symbol)), _) | (_, Some(Target::Lock(symbol)))) = (symbol, target) else {
            self.call_indirectly(&state, (callee, target), arguments);
            let root = if matches!(target, Some(Target::Allocator)) { Root::Fresh(result) } else { Root::Unknown(result) };
            return vec![(state, Value::of(Pointer::new(root)))];
        };
        if let Some(&number) = self.frames.last().and_then(|frame| code.streams.get(&(frame.function, frame.position, symbol.clone()))) {
            self.record(&state, Act::Foreign { kind: Foreign::Stream, through: arguments.get(number).and_then(Value::pointer).cloned() });
        }
        let Some(id) = code.function(symbol) else { return self.external(state, symbol, arguments, result) };
        let (function, facts) = (&code.functions[id], self.known[id].as_ref());
        if locks_all(function) {
            self.lock_all(&mut state, arguments);
            return vec![(state, Value::Unknown)];
        }
        if copies_shared_pointer(function) {
            arguments.iter().take(1).filter_map(Value::pointer).for_each(|copy| state.store(code, copy, Value::Number(0)));
            let source = arguments.get(1).and_then(Value::pointer).cloned();
            source.into_iter().for_each(|at| self.record(&state, Act::Access { at, writes: false, is_atomic: false }));
            return vec![(state, Value::Unknown)];
        }
        let is_invoked = self.library_frames().next().is_none_or(|caller| caller.outline.base == "__invoke_impl");
        let is_for_project = code.functions[self.frames[0].function].is_project && self.facts.cost < EXHAUSTED;
        if function.is_project {
            self.note_callee(&state, id, arguments, is_invoked);
            self.lend(&state, arguments);
        }
        // On a cycle of calls, a callee's facts were made without the others, and understate what following it takes.
        let may_follow = self.frames.iter().all(|frame| frame.function != id) && self.facts.cost < HOPELESS;
        match facts {
            Some(facts)
                if may_follow && (facts.is_followed_wrapper() || (facts.is_accessor() && (is_for_project || !function.is_project))) =>
            {
                let registers = std::mem::replace(&mut state.registers, (0..).zip(arguments.iter().cloned()).gather());
                let exits = merged(self.function(id, state, place), result);
                return exits.into_iter().map(|exit| (State { registers: registers.clone(), ..exit.state }, exit.result)).collect();
            }
            _ if function.is_project => {
                self.record(&state, Act::Call { function: id, arguments: arguments.to_vec(), is_used: used.is_some(), is_invoked });
            }
            Some(facts) => self.replay(&state, facts, arguments),
            None => {}
        }
        let seen = |at: &Pointer| at.seen_by_caller(arguments, |at| state.load(code, at));
        let returned = match facts.and_then(|facts| facts.result.as_ref()?.pointer()) {
            Some(Pointer { root: Root::Fresh(_), hops }) => Some(Pointer { root: Root::Fresh(result), hops: hops.clone() }),
            Some(own @ Pointer { root: Root::Parameter(_) | Root::Global(_), .. }) => seen(own),
            // What a container returns lies in it.
            _ if !function.is_project => arguments.first().and_then(Value::pointer).map(|object| object.within(code)),
            own => own.map(|own| own.blurred(result)),
        };
        for (n, argument) in (0..).zip(arguments).filter_map(|(n, argument)| Some((n, argument.pointer()?))) {
            if argument.cell().is_some() && facts.is_none_or(|facts| may_write(facts, n)) {
                state.forget(argument);
            }
        }
        vec![(state, Value::of(returned.unwrap_or_else(|| Pointer::new(Root::Unknown(result)))))]
    }

    /// Notes a call through a pointer: one of each target if all are known, or else one of foreign code.
    fn call_indirectly(&mut self, state: &State, (callee, target): (&Value, Option<&Target>), arguments: &[Value]) {
        let code = self.code;
        let of_part = || match &callee.pointer()?.hops[..] {
            [.., member, object, table, _] if *object == Hop::default() && !table.is_computed => {
                code.parts.get(&(member.fields.last()?.clone(), table.bytes))
            }
            _ => None,
        };
        if let Some(functions) = if let Some(Target::Closed(functions)) = target { Some(functions) } else { of_part() } {
            for &function in functions {
                self.note_callee(state, function, arguments, true);
                self.record(state, Act::Call { function, arguments: arguments.to_vec(), is_used: true, is_invoked: true });
            }
        } else if let Some(kind) = self.called_indirectly() {
            self.facts
                .handed
                .extend(arguments.iter().filter(|_| target.is_none()).filter_map(Value::pointer).map(|at| (self.frames[0], at.clone())));
            self.record(state, Act::Foreign { kind, through: callee.pointer().cloned() });
        }
    }

    fn note_passed(&mut self, arguments: &[Value]) {
        let (code, pointers) = (self.code, || arguments.iter().filter_map(Value::pointer));
        for function in pointers().filter(|_| self.frames.len() == 1).filter_map(|pointer| pointer.function(code)) {
            self.facts.passed.insert((function, pointers().map(|own| own.resolved(code)).collect()));
        }
    }

    /// A function that is lent to a call runs under the mutexes that the caller holds.
    fn lend(&mut self, state: &State, arguments: &[Value]) {
        let code = self.code;
        for function in arguments.iter().filter_map(|own| own.pointer()?.function(code)).filter(|own| code.lent.contains(own)) {
            self.facts.callees.insert(function);
            self.record(state, Act::Call { function, arguments: Vec::new(), is_used: true, is_invoked: true });
        }
    }

    /// Notes a call of the project's code, and whether that is a member of a type which the caller gets as a template argument.
    fn note_callee(&mut self, state: &State, id: FunctionId, arguments: &[Value], is_invoked: bool) {
        let (callee, object) = (&self.code.functions[id], arguments.iter().find_map(Value::pointer));
        self.facts.callees.insert(id);
        self.facts.given_own_object.extend(object.filter(|object| object.is_private()).map(|_| id));
        let Some(caller) = self.frames.iter().rev().map(|frame| &self.code.functions[frame.function]).find(|own| own.is_project) else {
            return;
        };
        // A generic container cannot but copy and compare its elements under its mutex.
        let is_operator = callee.outline.base.starts_with("operator") && callee.outline.base != "operator()";
        let kind = match callee.outline.role {
            Role::Destructor => Foreign::Destructor,
            Role::Plain if is_invoked && !is_operator => Foreign::Method(callee.outline.scope.as_str().into()),
            _ => return,
        };
        if caller.has_template_argument(&callee.outline.scope) {
            self.record(state, Act::Foreign { kind, through: object.cloned() });
        }
    }

    /// Notes what a library's function does with these arguments.
    fn replay(&mut self, state: &State, facts: &Facts, arguments: &[Value]) {
        let code = self.code;
        let seen = |at: &Pointer| at.seen_by_caller(arguments, |at| state.load(code, at));
        let mut inside = State { held: state.held.clone(), ..State::default() };
        for site in &facts.sites {
            let Some(act) = site.act.mapped(seen).and_then(|act| self.in_library_frames(act)) else { continue };
            inside.held.splice(state.held.len().., site.held.iter().filter_map(|hold| hold.mapped(seen)));
            if let Act::Call { function, arguments, is_invoked, .. } = &act {
                self.note_callee(&inside, *function, arguments, *is_invoked);
            }
            self.record(&inside, act);
        }
    }

    /// `std::lock` backs off, so its mutexes get no order among themselves.
    fn lock_all(&mut self, state: &mut State, arguments: &[Value]) {
        let before = state.clone();
        for argument in arguments.iter().filter_map(Value::pointer) {
            let owns = argument.stepped(&Hop { bytes: OWNS, ..Hop::default() });
            let is_guard = owns.cell().is_some_and(|cell| state.cells.contains_key(&cell));
            let mutex = if is_guard { state.load(self.code, argument).pointer().cloned() } else { None };
            if is_guard {
                state.store(self.code, &owns, Value::Number(1));
            }
            let hold = Hold { mutex: mutex.as_ref().unwrap_or(argument).resolved(self.code), is_shared: false, is_recursive: false };
            self.record(&before, Act::Acquire { hold: hold.clone(), waits: true });
            state.acquire(hold);
        }
    }
}

/// Whether a function may change the object that a parameter points to.
fn may_write(facts: &Facts, parameter: u32) -> bool {
    let is_object = |at: &Pointer| at.root == Root::Parameter(parameter) && at.hops.len() == 1;
    facts.sites.iter().any(|site| match &site.act {
        Act::Access { at, writes, .. } => *writes && is_object(at),
        Act::Call { arguments, .. } => arguments.iter().filter_map(Value::pointer).any(is_object),
        _ => false,
    })
}

/// One exit for each set of held mutexes.
pub(super) fn merged(exits: Vec<Exit>, result: Origin) -> Vec<Exit> {
    let mut merged: Vec<Exit> = Vec::new();
    for mut exit in exits {
        exit.state.registers.clear();
        match merged.iter_mut().find(|other| other.state.has_same_mutexes(&exit.state)) {
            Some(other) => (_, other.result) = (other.state.merge(&exit.state, 0), other.result.merged(&exit.result, result)),
            None => merged.push(exit),
        }
    }
    merged
}
