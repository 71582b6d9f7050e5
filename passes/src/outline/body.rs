//! The functions of a unit, after their locals were promoted to registers.

use std::collections::{BTreeSet, HashMap};

use outline::{Block as Outlined, BlockId, End, Operand, Operation, Register, Role, Unit};

use super::declarations::Declarations;
use super::initial::initializer;
use crate::PassError;
use crate::llvm::{Block, Function, Instruction, Module, Opcode, Predicate, Value, ValueKind, inlining_chain, name_parts, with_module};

/// Reads bitcode into an outline.
pub(crate) fn outline(bitcode: &[u8]) -> Result<Unit, PassError> {
    with_module(bitcode, |module| {
        module.run_passes("function(sroa)")?;
        let mut declarations = Declarations::of(module);
        let defined =
            module.functions().filter(|function| function.is_defined() && model::external::mutexes::find(&function.name()).is_none());
        let mut functions: Vec<_> = defined.filter_map(|function| Body::of(module, function, &mut declarations).read()).collect();
        functions.extend(module.globals().filter_map(|global| initializer(module, &mut declarations, global)));
        Ok(Unit { functions, ..declarations.unit })
    })
}

struct Body<'d, 'm> {
    module: Module<'m>,
    function: Function<'m>,
    declarations: &'d mut Declarations<'m>,
    registers: HashMap<Value<'m>, Register>,
    blocks: HashMap<Block<'m>, BlockId>,
    file: String,
    lines: BTreeSet<u32>,
}

impl<'d, 'm> Body<'d, 'm> {
    fn of(module: Module<'m>, function: Function<'m>, declarations: &'d mut Declarations<'m>) -> Self {
        let registers = function.parameters().into_iter().chain(function.instructions().map(Value::from)).zip(0..).collect();
        let (blocks, file) = (function.blocks().zip(0..).collect(), function.position().file);
        Self { module, function, declarations, registers, blocks, file, lines: BTreeSet::new() }
    }

    fn read(mut self) -> Option<outline::Function> {
        let (function, name) = (self.function, self.function.name());
        let symbol = self.declarations.symbol(function.into())?;
        let blocks = function.blocks().map(|block| self.block(block)).collect();
        let ([scope, base, instance], is_special) = name_parts(&name).unwrap_or_else(|| ([String::new(), name.clone(), name], false));
        let role = match is_special {
            false => Role::Plain,
            true if base.starts_with('~') => Role::Destructor,
            true => Role::Constructor,
        };
        let parameters = u32::try_from(function.parameters().len()).ok()?;
        Some(outline::Function {
            symbol,
            scope,
            base,
            instance,
            role,
            file: self.file,
            lines: self.lines.into_iter().collect(),
            parameters,
            blocks,
        })
    }

    fn block(&mut self, block: Block<'m>) -> Outlined {
        let mut outlined = Outlined { phis: Vec::new(), operations: Vec::new(), end: End::Return(Operand::Unknown), line: 0 };
        let mut position = [0, 0];
        for instruction in block.instructions() {
            if let Some(own) = inlining_chain(instruction).pop().filter(|own| own.line != 0 && own.file == self.file) {
                position = [own.line, own.column];
                self.lines.insert(own.line);
            }
            if instruction.opcode() == Opcode::LLVMPHI {
                let incoming = instruction.incoming_blocks().into_iter().zip(0..);
                let incoming = incoming.map(|(from, n)| (self.blocks[&from], self.operand_of(instruction, n))).collect();
                outlined.phis.push((self.registers[&instruction.into()], incoming));
            }
            outlined.operations.extend(self.operation(instruction).map(|operation| (operation, position)));
            if instruction.is_terminator() {
                (outlined.end, outlined.line) = (self.end(instruction), position[0]);
            }
        }
        outlined
    }

    fn operand_of(&self, instruction: Instruction<'m>, index: u32) -> Operand {
        Value::from(instruction).operand(index).map_or(Operand::Unknown, |value| self.operand(value))
    }

    fn operand(&self, value: Value<'m>) -> Operand {
        if let Some(&register) = self.registers.get(&value) {
            return Operand::Register(register);
        }
        if let Some(symbol) = self.declarations.symbol(value) {
            return Operand::Symbol(symbol, 0);
        }
        match (value.as_integer(), value.step(self.module)) {
            (Some(number), _) => Operand::Number(if value.ty().integer_bits() == Some(1) { number & 1 } else { number }),
            (_, Some(step)) if let Operand::Symbol(symbol, bytes) = self.operand(step.base) => {
                Operand::Symbol(symbol, bytes + step.constant)
            }
            _ if value.kind() == ValueKind::LLVMConstantPointerNullValueKind => Operand::Number(0),
            _ => Operand::Unknown,
        }
    }

    fn operation(&mut self, instruction: Instruction<'m>) -> Option<Operation> {
        let value = Value::from(instruction);
        let (to, [first, second, third]) = (self.registers[&value], [0, 1, 2].map(|n| self.operand_of(instruction, n)));
        let access = |to, at, stored| Operation::Access { to, at, stored, is_atomic: instruction.is_atomic() };
        Some(match instruction.opcode() {
            Opcode::LLVMAlloca => Operation::Local(to),
            Opcode::LLVMLoad => access(Some(to), first, None),
            Opcode::LLVMStore => access(None, second, Some(first)),
            Opcode::LLVMAtomicRMW | Opcode::LLVMAtomicCmpXchg => access(Some(to), first, Some(Operand::Unknown)),
            Opcode::LLVMTrunc
            | Opcode::LLVMZExt
            | Opcode::LLVMSExt
            | Opcode::LLVMBitCast
            | Opcode::LLVMPtrToInt
            | Opcode::LLVMIntToPtr
            | Opcode::LLVMFreeze => Operation::Copy(to, first),
            // An aggregate stands for its first member, as a guard that is returned in registers does for its mutex.
            Opcode::LLVMInsertValue => Operation::Copy(to, if instruction.aggregate_indices() == [0] { second } else { first }),
            Opcode::LLVMExtractValue if instruction.aggregate_indices() == [0] => Operation::Copy(to, first),
            Opcode::LLVMSelect => Operation::Select(to, first, [second, third]),
            Opcode::LLVMXor if value.ty().integer_bits() == Some(1) => Operation::Differ(to, [first, second]),
            Opcode::LLVMAnd => Operation::And(to, [first, second]),
            Opcode::LLVMICmp => {
                let less = if instruction.is_strict() { Operation::Less } else { Operation::AtMost };
                match instruction.predicate()? {
                    Predicate::Equals => Operation::Equal(to, [first, second]),
                    Predicate::Differs => Operation::Differ(to, [first, second]),
                    Predicate::Less => less(to, [first, second]),
                    Predicate::Greater => less(to, [second, first]),
                }
            }
            Opcode::LLVMGetElementPtr => {
                let step = value.step(self.module)?;
                // With a single index it steps from one element of an array to another.
                let record = instruction.walked_type().filter(|_| value.operand_count() > 2);
                let field = record.and_then(|record| self.declarations.field(record, step.fields.cast_unsigned()));
                Operation::Step { to, from: first, bytes: step.constant, is_computed: step.computed, field }
            }
            Opcode::LLVMCall | Opcode::LLVMInvoke => return self.call(instruction, [first, second, third]),
            _ => return None,
        })
    }

    fn call(&self, call: Instruction<'m>, [first, second, third]: [Operand; 3]) -> Option<Operation> {
        let (value, called) = (Value::from(call), call.called());
        let to = self.registers[&value];
        if called.as_function().is_some_and(Function::is_intrinsic) {
            return match called.name().split('.').nth(1)? {
                "memcpy" | "memmove" => Some(Operation::CopyBytes { to: first, from: Some(second), bytes: third }),
                "memset" => Some(Operation::CopyBytes { to: first, from: None, bytes: third }),
                "expect" | "threadlocal" | "launder" | "strip" => Some(Operation::Copy(to, first)),
                _ => None,
            };
        }
        called.assembly().is_none().then(|| Operation::Call {
            to: value.users().next().map(|_| to),
            callee: self.operand(called),
            arguments: call.arguments().into_iter().map(|argument| self.operand(argument)).collect(),
            unwind: call.normal_destination().and_then(|_| call.successors().get(1).map(|block| self.blocks[block])),
        })
    }

    fn end(&self, terminator: Instruction<'m>) -> End {
        let successors: Vec<BlockId> = terminator.successors().iter().map(|block| self.blocks[block]).collect();
        let on = self.operand_of(terminator, 0);
        match (terminator.opcode(), &successors[..]) {
            (Opcode::LLVMRet, _) => End::Return(on),
            (Opcode::LLVMBr, &[yes, no]) => End::Jump { on, cases: vec![(0, no)], others: vec![yes] },
            (Opcode::LLVMSwitch, [other, cases @ ..]) if let Some(values) = terminator.case_values() => {
                End::Jump { on, cases: values.into_iter().zip(cases.iter().copied()).collect(), others: vec![*other] }
            }
            (Opcode::LLVMInvoke, &[normal, _]) => End::Jump { on: Operand::Unknown, cases: Vec::new(), others: vec![normal] },
            _ => End::Jump { on: Operand::Unknown, cases: Vec::new(), others: successors },
        }
    }
}
