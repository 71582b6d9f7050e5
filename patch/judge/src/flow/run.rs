//! Interprets the blocks of a function until its states no longer change.
//!
//! Exceptions are followed into the project's handlers, with the state before the call. A path that goes on unwinding is dropped.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};

use model::external;
use outline::{BlockId, End, Operand, Operation, Register};
use predictor::ordered::{map_of, set_of};

use super::pointer::{Hop, Origin, Pointer, Root, Value};
use super::site::{Act, Facts, Frame, Site};
use super::state::State;
use crate::code::{Code, FunctionId};

/// A block keeps apart so many sets of held mutexes, and a path holds so many. A loop that locks an array of them ends there.
const MOST_STATES: usize = 12;
const MOST_HELD: usize = 6;

/// The interpretation of one function, with the callees that it follows.
pub(super) struct Run<'r, 'u> {
    pub(super) code: &'r Code<'u>,
    /// Those of the functions that are done. One that is not lies on a cycle of calls.
    pub(super) known: &'r [Option<Facts>],
    pub(super) facts: Facts,
    /// The functions that are being interpreted, outermost first, each at its current position.
    pub(super) frames: Vec<Frame>,
    /// The block and the operation of the outermost one.
    pub(super) place: (BlockId, usize),
    /// Whether the outermost one locks or unlocks. Otherwise all its paths merge, and what a branch has tested is of no use.
    may_lock: bool,
}

/// A path that has returned.
pub(super) struct Exit {
    pub(super) state: State,
    pub(super) result: Value,
    pub(super) line: u32,
}

/// One call that is being interpreted.
struct Activation {
    function: FunctionId,
    id: u64,
    states: BTreeMap<BlockId, Vec<State>>,
    waiting: BTreeSet<(BlockId, usize)>,
    /// Edges that an earlier test rules out. Memory may have changed since, so they are taken after all if nothing else leads there.
    ruled_out: BTreeMap<BlockId, (BlockId, State)>,
}

impl<'r, 'u> Run<'r, 'u> {
    pub(super) fn new(code: &'r Code<'u>, known: &'r [Option<Facts>], function: FunctionId) -> Self {
        let locks = |symbol: &str| match code.function(symbol) {
            Some(callee) => known[callee].as_ref().is_some_and(Facts::is_followed_wrapper),
            None => external::lookup(external::plain(symbol)).is_some_and(|known| known.sync.is_some()),
        };
        let may_lock = code.called(function).any(|symbol| locks(symbol));
        Self { code, known, facts: Facts::default(), frames: Vec::new(), place: (0, 0), may_lock }
    }

    /// Interprets a function from a state whose registers are its parameters. `call` tells this activation from others.
    pub(super) fn function(&mut self, function: FunctionId, state: State, call: impl Hash) -> Vec<Exit> {
        let mut hasher = DefaultHasher::new();
        (&self.code.functions[function].symbol, call).hash(&mut hasher);
        let (id, blocks) = (hasher.finish(), &self.code.functions[function].outline.blocks);
        let mut own =
            Activation { function, id, states: map_of([(0, vec![state])]), waiting: set_of([(0, 0)]), ruled_out: BTreeMap::new() };
        let mut exits = BTreeMap::new();
        // A wrapper that chooses between two kinds of lock unlocks the kind that its twin has locked.
        let trusts_tests = !self.frames.is_empty() && self.known[function].as_ref().is_some_and(Facts::is_thin_wrapper);
        self.frames.push(Frame { function, position: [0; 2] });
        loop {
            let Some((number, n)) = own.waiting.pop_first() else {
                let Some((to, (from, state))) = own.ruled_out.pop_first().filter(|_| !trusts_tests) else { break };
                if !own.states.contains_key(&to) {
                    self.enter(&mut own, from, to, state);
                }
                continue;
            };
            let (block, mut states) = (&blocks[number as usize], vec![own.states[&number][n].clone()]);
            for (index, (operation, position)) in block.operations.iter().enumerate() {
                self.facts.cost += states.len();
                self.frames.last_mut().expect("it was pushed").position = *position;
                self.place = if self.frames.len() == 1 { (number, index) } else { self.place };
                if let Operation::Call { unwind: Some(handler), .. } = operation
                    && self.code.functions[function].is_project
                {
                    states.iter().for_each(|state| self.enter(&mut own, number, *handler, state.clone()));
                }
                states = states.into_iter().flat_map(|state| self.operation(&own, (number, index), operation, state)).collect();
                self.facts.is_cut |= states.len() > MOST_STATES;
                states.truncate(MOST_STATES);
            }
            for (path, state) in states.into_iter().enumerate() {
                match &block.end {
                    End::Return(result) => {
                        _ = exits
                            .insert((number, n, path), Exit { result: self.value(function, &state, *result), state, line: block.line });
                    }
                    End::Jump { on, cases, others } => self.jump(&mut own, number, (*on, cases, others), &state),
                }
            }
        }
        self.frames.pop();
        let mut exits: Vec<Exit> = exits.into_values().collect();
        exits.iter_mut().for_each(|exit| exit.state.cells.retain(|(local, _), _| local.activation != id));
        exits
    }

    fn jump(&mut self, own: &mut Activation, from: BlockId, (on, cases, others): (Operand, &[(i64, BlockId)], &[BlockId]), state: &State) {
        let value = self.value(own.function, state, on);
        let mut rest = Some((state.clone(), true));
        for &(number, to) in cases {
            let Some((state, is_possible)) = rest.take() else { break };
            let branches = match value.compared(&Value::Number(number), true) {
                Value::Number(truth) => [truth != 0, truth == 0].map(|is_taken| is_taken.then(|| (state.clone(), is_possible))),
                Value::Test(tested, number, holds) if self.may_lock => [holds, !holds].map(|truth| {
                    let mut taken = state.clone();
                    taken.tested.insert((tested.clone(), number), truth);
                    Some((taken, is_possible && state.knows(&tested, number) != Some(!truth)))
                }),
                _ => [(); 2].map(|()| Some((state.clone(), is_possible))),
            };
            let [taken, other] = branches;
            taken.into_iter().for_each(|taken| self.follow(own, from, to, taken));
            rest = other;
        }
        for &to in others {
            rest.iter().for_each(|rest| self.follow(own, from, to, rest.clone()));
        }
    }

    fn follow(&mut self, own: &mut Activation, from: BlockId, to: BlockId, (state, is_possible): (State, bool)) {
        match is_possible {
            true => self.enter(own, from, to, state),
            false => _ = own.ruled_out.insert(to, (from, state)),
        }
    }

    fn enter(&mut self, own: &mut Activation, from: BlockId, to: BlockId, mut state: State) {
        let function = &self.code.functions[own.function];
        let phis = &function.outline.blocks[to as usize].phis;
        let incoming =
            |values: &[(BlockId, Operand)]| values.iter().find(|(block, _)| *block == from).map_or(Operand::Unknown, |own| own.1);
        let values: Vec<_> =
            phis.iter().map(|(register, values)| (*register, self.value(own.function, &state, incoming(values)))).collect();
        values.into_iter().for_each(|(register, value)| set(&mut state, register, value));
        if !self.facts.loops && to <= from {
            self.facts.loops = successors_of(self.code.functions[own.function].outline, to).contains(&from);
        }
        state.registers.retain(|register, _| function.lasting.binary_search(register).is_ok());
        let states = own.states.entry(to).or_default();
        let number = |state: &State, register| if let Some(&Value::Number(own)) = state.registers.get(register) { Some(own) } else { None };
        let goes_alike =
            |other: &State| function.selectors.range((to, 0)..(to + 1, 0)).all(|(_, own)| number(other, own) == number(&state, own));
        let mut alike = (0..states.len()).filter(|&n| states[n].has_same_mutexes(&state));
        // Half of the room stays for other sets of mutexes.
        let may_part = self.may_lock && states.len() < MOST_STATES / 2;
        match alike.clone().find(|&n| goes_alike(&states[n])).or_else(|| alike.next().filter(|_| !may_part)) {
            Some(n) => own.waiting.extend(states[n].merge(&state, own.id).then_some((to, n))),
            None if states.len() < MOST_STATES && state.held.len() + state.released.len() <= MOST_HELD => {
                own.waiting.insert((to, states.len()));
                states.push(state);
            }
            None => self.facts.is_cut = true,
        }
    }

    pub(super) fn value(&self, function: FunctionId, state: &State, operand: Operand) -> Value {
        match operand {
            Operand::Register(register) => state.registers.get(&register).cloned().unwrap_or(Value::Unknown),
            Operand::Symbol(symbol, bytes) => Value::of(
                Pointer::new(Root::Global(self.code.symbol_in(function, symbol).clone())).stepped(&Hop { bytes, ..Hop::default() }),
            ),
            Operand::Number(number) => Value::Number(number),
            Operand::Unknown => Value::Unknown,
        }
    }

    /// The states after an operation. Only a call has other than one.
    fn operation(&mut self, own: &Activation, place: (BlockId, usize), operation: &Operation, mut state: State) -> Vec<State> {
        let (code, origin) = (self.code, |register| Origin { activation: own.id, register });
        let value = |operand: &Operand| self.value(own.function, &state, *operand);
        let (register, result) = match operation {
            Operation::Local(to) => (*to, Value::of(Pointer::new(Root::Local(origin(*to))))),
            Operation::Copy(to, from) => (*to, value(from)),
            Operation::Equal(to, [one, other]) => (*to, value(one).compared(&value(other), true)),
            Operation::Differ(to, [one, other]) => (*to, value(one).compared(&value(other), false)),
            Operation::Less(to, [one, other]) => (*to, value(one).computed(&value(other), 1, |one, other| (one < other).into())),
            Operation::AtMost(to, [one, other]) => (*to, value(one).computed(&value(other), 2, |one, other| (one <= other).into())),
            Operation::And(to, [one, other]) => (*to, value(one).computed(&value(other), 3, |one, other| one & other)),
            Operation::Select(to, on, [yes, no]) => match value(on) {
                Value::Number(truth) => (*to, value(if truth == 0 { no } else { yes })),
                _ => (*to, value(yes).merged(&value(no), origin(*to))),
            },
            &Operation::Step { to, from, bytes, is_computed, field } => {
                let fields = field.and_then(|field| code.field_in(own.function, field)).into_iter().cloned().collect();
                let base = match value(&from) {
                    Value::Symbolic(base) => base,
                    _ => Pointer::new(Root::Unknown(origin(to))).into(),
                };
                (to, Value::of(base.stepped(&Hop { bytes, is_computed, fields, ..Hop::default() })))
            }
            &Operation::Access { to, at, stored, is_atomic } => {
                let (at, stored) = (value(&at), stored.as_ref().map(value));
                let loaded = at.pointer().filter(|_| to.is_some() && stored.is_none()).map_or(Value::Unknown, |at| state.load(code, at));
                if let Some(at) = at.pointer() {
                    self.record(&state, Act::Access { at: at.clone(), writes: stored.is_some(), is_atomic });
                    stored.into_iter().for_each(|stored| state.store(code, at, stored));
                }
                let Some(to) = to else { return vec![state] };
                (to, loaded)
            }
            Operation::CopyBytes { to, from, bytes } => {
                let (to, from, bytes) = (value(to), from.as_ref().map(value), value(bytes));
                self.copy(&mut state, to.pointer(), from.as_ref().and_then(Value::pointer), &bytes);
                return vec![state];
            }
            Operation::Call { to, callee, arguments, .. } => {
                let target = code.target(own.function, *callee);
                let (callee, arguments) = (value(callee), arguments.iter().map(value).collect::<Vec<_>>());
                let paths = self.call(state, (&callee, target), &arguments, to.map(origin), (own.id, place));
                let returned = |(mut state, result): (State, Value)| {
                    to.iter().for_each(|&to| set(&mut state, to, result.clone()));
                    state
                };
                return paths.into_iter().map(returned).collect();
            }
        };
        set(&mut state, register, result);
        vec![state]
    }

    fn copy(&mut self, state: &mut State, to: Option<&Pointer>, from: Option<&Pointer>, bytes: &Value) {
        for (at, writes) in [(from, false), (to, true)] {
            at.into_iter().for_each(|at| self.record(state, Act::Access { at: at.clone(), writes, is_atomic: false }));
        }
        let (Some((local, start)), &Value::Number(bytes)) = (to.and_then(Pointer::cell), bytes) else {
            return to.into_iter().for_each(|to| state.forget(to));
        };
        let copied = from.and_then(Pointer::cell).into_iter().flat_map(|(source, begin)| {
            let cells = state.cells.range((source, begin)..(source, begin.saturating_add(bytes.max(0))));
            cells.map(move |((_, offset), value)| ((local, start + offset - begin), value.clone()))
        });
        let copied: Vec<_> = copied.collect();
        state.cells.retain(|(own, offset), _| *own != local || !(start..start.saturating_add(bytes)).contains(offset));
        state.cells.extend(copied);
    }

    /// Notes what the function does here. Accesses to its own variables concern nobody.
    pub(super) fn record(&mut self, state: &State, act: Act) {
        let Some(act) = self.in_library_frames(act) else { return };
        let is_own = |at: &Pointer| at.is_private() && at.fields().next().is_none();
        if matches!(&act, Act::Access { at, .. } if is_own(at)) {
            return;
        }
        let act = if matches!(act, Act::Call { .. }) { Some(act) } else { act.mapped(|at| Some(at.resolved(self.code))) };
        let stack = self.frames.iter().filter(|frame| self.code.functions[frame.function].is_project).copied().collect();
        self.facts.sites.extend(act.map(|act| Site {
            place: self.place,
            stack,
            act,
            held: state.held.clone(),
            released: state.released.clone(),
        }));
    }
}

fn set(state: &mut State, register: Register, value: Value) {
    match value {
        Value::Unknown => drop(state.registers.remove(&register)),
        _ => drop(state.registers.insert(register, value)),
    }
}

/// The blocks that control can reach from the start of one, itself included, without an exception.
pub(crate) fn successors_of(function: &outline::Function, from: BlockId) -> BTreeSet<BlockId> {
    let (mut seen, mut open) = (BTreeSet::new(), vec![from]);
    while let Some(block) = open.pop() {
        if let (true, End::Jump { cases, others, .. }) = (seen.insert(block), &function.blocks[block as usize].end) {
            open.extend(cases.iter().map(|case| case.1).chain(others.iter().copied()));
        }
    }
    seen
}
