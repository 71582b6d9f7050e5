//! Follows the address of a static variable through a module, and says what each instruction does to the variable.
//!
//! The address may only be offset, compared, accessed, or passed to a self-contained function of the C library. Any other use is an escape,
//! also a call of the program's own function.

use std::collections::HashMap;
use std::ops::Range;

use model::external::handed::Object;
use model::external::{self, Attribute, Length, PointerEffect, format, formatted};
use model::pair::Rw;

use crate::extract::{constant_text, memory_intrinsic, touched};
use crate::inject::update::keeps_order;
use crate::llvm::{Instruction, Module, Opcode, Value, ValueKind};

const ESCAPES: &str = "may be used through a pointer that leaves the function";

/// One thing that an instruction does. Numbers are offsets in the variable.
pub(super) enum Effect {
    /// It may read these bytes.
    Read(Range<u64>),
    /// It reads the string that begins here.
    ReadString(u64),
    /// It surely writes these bytes.
    Write(Range<u64>),
    /// It surely writes a string here, with its terminating zero. Such a write leaves every other string terminated.
    WriteString(u64),
    /// It may overwrite a terminating zero.
    Unterminate,
    /// It may wait, synchronize or call back, so other code may use the variable without a data race.
    Yield,
}

/// The values that may point into a variable.
pub(super) struct Pointers<'m> {
    module: Module<'m>,
    bytes: u64,
    /// Each with its offset, if it surely points there.
    offsets: HashMap<Value<'m>, Option<u64>>,
    /// The instructions that have one of them as an operand.
    pub(super) users: Vec<Instruction<'m>>,
}

impl<'m> Pointers<'m> {
    pub(super) fn to(module: Module<'m>, variable: Value<'m>, bytes: u64) -> Result<Self, &'static str> {
        let mut found = Self { module, bytes, offsets: HashMap::from([(variable, Some(0))]), users: Vec::new() };
        let mut work = vec![variable];
        while let Some(pointer) = work.pop() {
            for user in pointer.users() {
                let offset = match (user.step(module), user.as_instruction()) {
                    (Some(step), _) => {
                        let from = found.offsets[&pointer].filter(|_| !step.computed);
                        Some(from.and_then(|from| from.checked_add_signed(step.constant)).filter(|&to| to < bytes))
                    }
                    (None, Some(instruction)) => passes_on(instruction, pointer).then_some(None),
                    (None, None) => return Err(ESCAPES),
                };
                found.users.extend(user.as_instruction());
                work.extend(offset.is_some_and(|offset| found.offsets.insert(user, offset).is_none()).then_some(user));
            }
        }
        Ok(found)
    }

    /// In their order. The error says what is wrong with the variable.
    pub(super) fn effects(&self, instruction: Instruction<'m>) -> Result<Vec<Effect>, &'static str> {
        let is_pointer = |value: Value<'m>| self.offsets.contains_key(&value);
        let operands = Vec::from_iter(instruction.operands());
        let synchronizes =
            keeps_order(instruction) || (instruction.is_call() && !instruction.calls_intrinsic() && self_contained(instruction).is_none());
        if !operands.iter().copied().any(is_pointer) {
            return Ok(Vec::from_iter((synchronizes || may_convert_by_callback(instruction)).then_some(Effect::Yield)));
        }
        let size = |value: Value<'m>| Some(self.module.store_size(value.ty()));
        let is_null = |value: Value<'m>| value.kind() == ValueKind::LLVMConstantPointerNullValueKind;
        match (instruction.opcode(), &operands[..]) {
            _ if synchronizes && !instruction.is_call() => Err("is volatile or atomic"),
            (Opcode::LLVMLoad, &[from]) => Ok(vec![self.read(from, size(instruction.into()))]),
            (Opcode::LLVMStore, &[value, to]) if !is_pointer(value) => {
                let is_zero = value.as_integer() == Some(0);
                Ok(self.write(to, size(value)).chain(if is_zero { self.write_string(to) } else { Some(Effect::Unterminate) }).collect())
            }
            (Opcode::LLVMICmp, both) if both.iter().all(|&side| is_pointer(side) || is_null(side)) => Ok(Vec::new()),
            (Opcode::LLVMGetElementPtr | Opcode::LLVMPHI | Opcode::LLVMSelect, _) => Ok(Vec::new()),
            _ => self.of_call(instruction).ok_or(ESCAPES),
        }
    }

    /// `None` unless the table of library calls says all that the callee does with the pointers.
    fn of_call(&self, call: Instruction<'m>) -> Option<Vec<Effect>> {
        let name = self_contained(call)?;
        let format = formatted::format(&name).filter(|format| format.object == Object::Formatted);
        let ranges = touched(call, external::lookup(&name)?, format);
        let pointer = |argument: u8| call.argument(argument).filter(|value| self.offsets.contains_key(value));
        let constant = |argument: u8| u64::try_from(call.argument(argument)?.as_integer()?).ok();
        let has_range = |argument: usize| ranges.iter().any(|range| usize::from(range.argument) == argument);
        call.arguments()
            .iter()
            .enumerate()
            .all(|(argument, value)| !self.offsets.contains_key(value) || has_range(argument))
            .then_some(())?;
        // A wide string ends otherwise, and `%p` shows the address.
        if let Some((format, text)) = format.and_then(|format| Some((format, constant_text(call.argument(format.argument)?)?))) {
            let first = format.argument + 1;
            let mut told = format::arguments(&text, format.rw, first).into_iter();
            told.all(|own| pointer(first.saturating_add(own.index)).is_none() || (own.memory.is_some() && own.open.is_none()))
                .then_some(())?;
        }
        let mut effects = Vec::from_iter(may_convert_by_callback(call).then_some(Effect::Yield));
        for (range, at) in ranges.iter().filter_map(|range| Some((range, pointer(range.argument)?))) {
            match (range.rw, range.length) {
                (Rw::Read, Length::Argument(length)) => effects.push(self.read(at, constant(length))),
                (Rw::Read, Length::String | Length::StringUpTo(_) | Length::StringWithin(_) | Length::Number)
                | (Rw::Update, Length::Joined(_) | Length::JoinedUpTo(..)) => {
                    effects.push(self.offsets[&at].map_or_else(|| self.read(at, None), Effect::ReadString));
                }
                (Rw::Write, Length::Argument(length)) => effects.extend(self.write(at, constant(length)).chain([Effect::Unterminate])),
                (Rw::Write, Length::String | Length::StringAt(_)) => effects.extend(self.write_string(at)),
                (Rw::Write, Length::Printed(most)) => effects.extend(self.write_string(at).filter(|_| constant(most) > Some(0))),
                _ => return None,
            }
        }
        Some(effects)
    }

    /// Without an offset or a length, it may reach either end of the variable.
    fn read(&self, pointer: Value<'m>, length: Option<u64>) -> Effect {
        Effect::Read(self.offsets[&pointer].map_or(0..self.bytes, |at| self.within(at, length.unwrap_or(self.bytes))))
    }

    fn write(&self, pointer: Value<'m>, length: Option<u64>) -> impl Iterator<Item = Effect> {
        self.offsets[&pointer].zip(length).map(|(at, length)| Effect::Write(self.within(at, length))).into_iter()
    }

    fn write_string(&self, pointer: Value<'m>) -> Option<Effect> {
        self.offsets[&pointer].map(Effect::WriteString)
    }

    fn within(&self, at: u64, length: u64) -> Range<u64> {
        at..at.saturating_add(length).min(self.bytes)
    }
}

/// Whether an instruction's result may point where this operand does.
fn passes_on<'m>(instruction: Instruction<'m>, pointer: Value<'m>) -> bool {
    let returns = |effect: &PointerEffect| matches!(*effect, PointerEffect::Returns(n) if instruction.arguments().get(n) == Some(&pointer));
    matches!(instruction.opcode(), Opcode::LLVMPHI | Opcode::LLVMSelect)
        || self_contained(instruction).and_then(|name| external::pointer_effects(&name)).is_some_and(|effects| effects.iter().any(returns))
}

/// Whether a call has a format that may name a conversion which the program has registered, and so call the program's handler.
fn may_convert_by_callback(call: Instruction<'_>) -> bool {
    let Some(format) = self_contained(call).and_then(|name| formatted::format(&name)) else { return false };
    call.argument(format.argument).and_then(constant_text).is_none_or(|text| !format::is_standard(&text, format.rw))
}

/// The name of the self-contained library function that an instruction calls. `llvm.memcpy.p0.p0.i64` stands for `memcpy`.
fn self_contained(instruction: Instruction<'_>) -> Option<String> {
    let callee = instruction.callee()?;
    let name = callee.name();
    let name = if callee.is_intrinsic() { memory_intrinsic(&name)?.1 } else { &name };
    let is_of_library = !callee.is_defined() || callee.is_for_inlining();
    (is_of_library && external::has(name, Attribute::SelfContained)).then(|| name.to_owned())
}
