//! Inserts the calls of the monitor runtime into one function, in two steps around the insertion of locks and hooks.
//!
//! A monitor may pause a thread at an event, so events are inserted first, ahead of their instruction's locks and hooks. Events at the
//! function's returns and at exceptions are inserted last, since that replaces calls by `invoke`s.

use model::abi;
use model::weave::{EVENT, MARK, When};

use super::select::{Join, Operand};
use crate::instrument::behind;
use crate::llvm::{Builder, Function, Instruction, Module, Opcode, Signature, Value};
use crate::{Hooks, PassError};

/// A function whose events are inserted, but for those on its ways out.
pub(crate) struct Inserter<'a, 'm> {
    module: Module<'m>,
    function: Function<'m>,
    builder: Builder<'m>,
    hooks: Option<Hooks>,
    /// The array that is passed to the runtime.
    words: Value<'m>,
    pending: Vec<Pending<'a, 'm>>,
}

/// A function or call whose end has events.
struct Pending<'a, 'm> {
    join: &'a Join<'m>,
    /// The call of `MARK` before it.
    mark: Value<'m>,
    /// Whom a call calls.
    callee: Option<Value<'m>>,
    /// The join's operands. Calls may be replaced meanwhile, so they are kept as instructions of our own.
    words: Vec<Vec<Option<Value<'m>>>>,
}

impl<'a, 'm> Inserter<'a, 'm> {
    /// The first step; `None` if there is nothing to insert.
    pub(crate) fn begin(
        module: Module<'m>,
        function: Function<'m>,
        joins: &'a [Join<'m>],
        hooks: Option<Hooks>,
    ) -> Result<Option<Self>, PassError> {
        let longest = joins.iter().map(|join| join.events.iter().map(|event| 1 + event.values.len() as u64).sum()).max();
        let Some((longest, start)) = longest.zip(function.start()) else { return Ok(None) };
        let builder = Builder::new(module, function);
        builder.before(start);
        let words = builder.alloca(module.array(module.integer(64), longest));
        let mut inserter = Self { module, function, builder, hooks, words, pending: Vec::new() };
        joins.iter().try_for_each(|join| inserter.around(join, start))?;
        Ok(Some(inserter))
    }

    fn around(&mut self, join: &'a Join<'m>, start: Instruction<'m>) -> Result<(), PassError> {
        let (word, at) = (self.module.integer(64), join.at.unwrap_or(start));
        let no_mark = self.module.constant(word, u64::MAX);
        self.builder.before(at);
        self.emit(join, &self.words_of(join, When::Before), None, no_mark);
        if join.events.iter().all(|event| event.when == When::Before) {
            return Ok(());
        }
        if let Some(next) = join.at.filter(|at| !at.is_call()).and_then(Instruction::next) {
            self.builder.before(next);
            self.emit(join, &self.words_of(join, When::After), None, no_mark);
            return Ok(());
        }
        let (words, mark) = (self.words_of(join, When::After), self.builder.call(Signature::declare(self.module, MARK, word, &[]), &[]));
        let callee = join.at.map(Instruction::called);
        if let Some(call) = join.at {
            self.builder.before(behind(call)?);
            self.emit(join, &words, Some(call.into()), mark);
        }
        if !callee.and_then(Value::as_function).is_some_and(|callee| callee.has("nounwind")) {
            self.pending.push(Pending { join, mark, callee, words });
        }
        Ok(())
    }

    /// The last step: the function's returns and exceptions, and the exceptions of its calls.
    pub(crate) fn finish(self) {
        let ends = if self.pending.is_empty() { Vec::new() } else { self.function.ways_out() };
        for Pending { join, mark, callee, words } in &self.pending {
            for end in callee.map_or_else(|| ends.clone(), |callee| on_exception(*mark, callee).into_iter().collect()) {
                self.builder.before(end);
                self.emit(join, words, Value::from(end).operand(0).filter(|_| callee.is_none() && end.opcode() == Opcode::LLVMRet), *mark);
            }
        }
    }

    /// For each event on one side: its pointcut and values. `None` stands for the result.
    fn words_of(&self, join: &Join<'m>, when: When) -> Vec<Vec<Option<Value<'m>>>> {
        let value = |operand: &Operand<'m>| match *operand {
            Operand::Known(value, offset) => Some(self.builder.add(self.widened(value), self.builder.u64(offset))),
            Operand::Blank => Some(self.builder.u64(0)),
            Operand::Result => None,
        };
        let events = join.events.iter().filter(|event| event.when == when);
        events
            .map(|event| [Some(self.builder.u64(event.pointcut as u64))].into_iter().chain(event.values.iter().map(value)).collect())
            .collect()
    }

    fn widened(&self, value: Value<'m>) -> Value<'m> {
        match value.ty().integer_bits() {
            None | Some(1) => self.builder.word(value),
            Some(_) => self.builder.resize_signed(value, self.module.integer(64)),
        }
    }

    /// Calls the runtime. Without a result, the events that need one are left out.
    fn emit(&self, join: &Join<'m>, events: &[Vec<Option<Value<'m>>>], result: Option<Value<'m>>, mark: Value<'m>) {
        let filled = |word: &Option<Value<'m>>| word.or_else(|| Some(self.widened(result?)));
        let words: Vec<_> = events.iter().filter_map(|words| words.iter().map(filled).collect::<Option<Vec<_>>>()).flatten().collect();
        if words.is_empty() {
            return;
        }
        for (index, &word) in (0..).zip(&words) {
            self.builder.store(word, self.builder.behind(self.words, 8 * index));
        }
        let module = self.module;
        if self.hooks == Some(Hooks::Gate) {
            self.builder.hook(&abi::GATE_CALL, &[self.builder.u64(join.site.0), self.builder.u32(0)]);
        }
        let place = module.private_text(&format!("atomfix.place.{:x}", model::ids::fnv1a(join.place.as_bytes())), &join.place);
        let arguments = [self.words, self.builder.u64(words.len() as u64), place, mark];
        self.builder.call(Signature::declare(module, EVENT, module.void(), &arguments.map(Value::ty)), &arguments);
    }
}

/// Where control goes if the first call of `callee` behind `mark` throws.
fn on_exception<'m>(mark: Value<'m>, callee: Value<'m>) -> Option<Instruction<'m>> {
    let call = std::iter::successors(mark.as_instruction(), |one| one.next()).find(|one| one.is_call() && one.called() == callee)?;
    call.normal_destination()?;
    call.block().edge_to(*call.successors().get(1)?)
}
