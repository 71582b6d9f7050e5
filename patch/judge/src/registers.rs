//! Where the registers of one function come from, on any path.

use std::collections::BTreeMap;
use std::rc::Rc;

use outline::{Operand, Operation, Register};
use predictor::ordered::Gather;

use crate::code::{Code, Field, Function};

pub(crate) struct Registers<'c, 'u> {
    pub(crate) code: &'c Code<'u>,
    pub(crate) function: &'c Function<'u>,
    operations: BTreeMap<Register, &'u Operation>,
    phis: BTreeMap<Register, Vec<Operand>>,
}

impl<'c, 'u> Registers<'c, 'u> {
    pub(crate) fn of(code: &'c Code<'u>, function: &'c Function<'u>) -> Self {
        let operations = function.operations().filter_map(|operation| Some((operation.result()?, operation))).gather();
        let phis = function.outline.blocks.iter().flat_map(|block| &block.phis);
        Self { code, function, operations, phis: phis.map(|(to, values)| (*to, values.iter().map(|own| own.1).collect())).gather() }
    }

    /// The operation that computes a value.
    pub(crate) fn definition(&self, value: Operand) -> Option<&'u Operation> {
        if let Operand::Register(register) = value { self.operations.get(&register).copied() } else { None }
    }

    /// The values that one may be a copy of.
    pub(crate) fn sources(&self, value: Operand) -> Vec<Operand> {
        let (mut open, mut seen, mut found) = (vec![value], Vec::new(), Vec::new());
        while let Some(value) = open.pop() {
            if seen.contains(&value) {
                continue;
            }
            seen.push(value);
            match (value, self.definition(value)) {
                (_, Some(Operation::Copy(_, from))) => open.push(*from),
                (_, Some(Operation::Select(_, _, both))) => open.extend(both),
                (Operand::Register(register), _) if let Some(values) = self.phis.get(&register) => open.extend(values),
                _ => found.push(value),
            }
        }
        found
    }

    /// The values that go into a phi or back to the caller.
    pub(crate) fn handed_on(&self) -> impl Iterator<Item = Operand> {
        self.phis.values().flatten().copied().chain(self.function.results())
    }

    pub(crate) fn symbol(&self, value: Operand) -> Option<&'c Rc<str>> {
        if let Operand::Symbol(symbol, _) = value { Some(self.code.symbol_of(self.function, symbol)) } else { None }
    }

    /// The global that an address lies in, and the offset unless it is computed.
    pub(crate) fn global(&self, address: Operand) -> Option<(&'c Rc<str>, Option<i64>)> {
        match (address, self.definition(address)) {
            (Operand::Symbol(_, offset), _) => Some((self.symbol(address)?, Some(offset))),
            (_, Some(&Operation::Step { from, bytes, is_computed, .. })) => {
                self.global(from).map(|(global, offset)| (global, offset.filter(|_| !is_computed).map(|own| own.wrapping_add(bytes))))
            }
            _ => None,
        }
    }

    /// The innermost field that an address lies in.
    pub(crate) fn field(&self, address: Operand) -> Option<Field> {
        match (self.definition(address), self.global(address)) {
            (Some(&Operation::Step { field: Some(field), .. }), _) => self.code.field_of(self.function, field).cloned(),
            (_, Some((global, Some(offset)))) => self.code.fields_at(global, offset)?.pop(),
            (Some(&Operation::Step { from, .. }), _) => self.field(from),
            _ => None,
        }
    }
}
