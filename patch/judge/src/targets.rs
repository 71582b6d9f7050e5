//! Resolves indirect calls by the function addresses that the program stores in each global, field and parameter.
//!
//! A table that is private to its unit and only read is *closed*: all its targets are known. A client may set any other pointer. But a
//! replacement for a lock function must still lock, and one for an allocator must allocate, so the program's own function represents them
//! all.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use model::external::{self, SyncOp};
use outline::{Linkage, Operand, Operation, Register};

use crate::code::{Code, Field, FunctionId, Target, is_allocator};
use crate::registers::Registers;

/// A place that may hold the address of a function. All objects of a type share their fields.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Slot {
    Global(Rc<str>, i64),
    Field(Field),
    Parameter(Rc<str>, Register),
    /// The address of this symbol itself.
    Address(Rc<str>),
}

#[derive(Default)]
pub(crate) struct Stores {
    /// What is copied into each slot, in the order of the program. So the first lock and the first unlock are of one table.
    copied: BTreeMap<Slot, Vec<Slot>>,
    /// The globals that are written, or whose address goes anywhere.
    exposed: BTreeSet<Rc<str>>,
}

impl Stores {
    pub(crate) fn of(code: &Code<'_>) -> Self {
        let mut stores = Self::default();
        for function in code.initializers.iter().chain(code.functions.iter().filter(|function| function.is_project)) {
            let registers = Registers::of(code, function);
            let mut exposed: Vec<Operand> = registers.handed_on().collect();
            for operation in function.operations() {
                for (to, value) in copies(&registers, operation) {
                    stores.copied.entry(to).or_default().extend(origins(&registers, value));
                }
                if !matches!(operation, Operation::Access { stored: None, .. } | Operation::Step { .. }) {
                    exposed.extend(operation.inputs());
                }
            }
            let exposed = exposed.into_iter().filter_map(|value| Some(registers.global(value)?.0));
            stores.exposed.extend(exposed.filter(|&global| *global != function.symbol).cloned());
        }
        stores
    }

    /// The symbols whose addresses a global starts with or is given, by offset.
    pub(crate) fn table(&self, global: &Rc<str>) -> impl Iterator<Item = (i64, &Rc<str>)> {
        let slots = self.copied.range(Slot::Global(global.clone(), 0)..Slot::Global(global.clone(), i64::MAX));
        slots.filter_map(|(slot, values)| match (slot, values.first()) {
            (Slot::Global(_, offset), Some(Slot::Address(symbol))) => Some((*offset, symbol)),
            _ => None,
        })
    }

    /// What is known of the project's calls through pointers, by the register that each calls.
    pub(crate) fn targets(&self, code: &Code<'_>) -> BTreeMap<(FunctionId, Register), Target> {
        let (mut found, mut locking) = (BTreeMap::new(), BTreeMap::new());
        for (id, function) in code.functions.iter().enumerate().filter(|(_, function)| function.is_project) {
            let registers = Registers::of(code, function);
            for operation in function.operations() {
                let &Operation::Call { callee: callee @ Operand::Register(register), .. } = operation else { continue };
                let known = self.addresses(origins(&registers, callee));
                let kinds = known.iter().map(|own| (own, *locking.entry(own.clone()).or_insert_with(|| takes_and_releases(code, own))));
                let kinds: Vec<_> = kinds.filter(|(_, kind)| *kind != [false; 2]).collect();
                let target = match kinds.first() {
                    Some(&(first, kind)) if kind != [true; 2] && kinds.iter().all(|own| own.1 == kind) => Some(Target::Lock(first.clone())),
                    _ if known.iter().any(|own| is_allocator(own)) => Some(Target::Allocator),
                    _ => self
                        .closed(&registers, callee)
                        .map(Target::Closed)
                        .or((kinds.is_empty() && !known.is_empty()).then_some(Target::NoLock)),
                };
                found.extend(target.map(|target| ((id, register), target)));
            }
        }
        found
    }

    fn addresses(&self, mut open: Vec<Slot>) -> Vec<Rc<str>> {
        let (mut seen, mut found) = (BTreeSet::new(), Vec::new());
        while let Some(slot) = open.pop() {
            match slot {
                _ if !seen.insert(slot.clone()) => {}
                Slot::Address(symbol) => found.push(symbol),
                _ => open.extend(self.copied.get(&slot).into_iter().flatten().rev().cloned()),
            }
        }
        found
    }

    /// All functions that a value can be, if it is chosen among the project's own by name or from closed tables.
    fn closed(&self, registers: &Registers<'_, '_>, callee: Operand) -> Option<Vec<FunctionId>> {
        let (code, mut found) = (registers.code, BTreeSet::new());
        for source in registers.sources(callee) {
            let Some(&Operation::Access { at, .. }) = registers.definition(source) else {
                found.insert(registers.symbol(source)?);
                continue;
            };
            let (global, offset) = registers.global(at)?;
            if self.exposed.contains(global) || code.symbols[global].definition?.0.linkage != Linkage::Local {
                return None;
            }
            let of_field = registers.field(at).map(|field| self.addresses(vec![Slot::Field(field)]));
            let entries = self.table(global).filter(|own| offset.is_none_or(|offset| offset == own.0)).map(|own| own.1);
            found.extend(entries.filter(|symbol| of_field.as_ref().is_none_or(|all| all.contains(symbol))));
        }
        let own = found.iter().map(|symbol| code.function(symbol).filter(|&id| code.functions[id].is_project));
        own.collect::<Option<_>>().filter(|_| !found.is_empty())
    }
}

pub(crate) fn slots(registers: &Registers<'_, '_>, address: Operand) -> impl Iterator<Item = Slot> {
    let global = registers.global(address).and_then(|(global, offset)| Some(Slot::Global(global.clone(), offset?)));
    registers.field(address).map(Slot::Field).into_iter().chain(global)
}

/// The values that an operation stores or passes, each with the slot that gets it.
pub(crate) fn copies(registers: &Registers<'_, '_>, operation: &Operation) -> Vec<(Slot, Operand)> {
    match operation {
        &Operation::Access { at, stored: Some(value), .. } => slots(registers, at).map(|to| (to, value)).collect(),
        Operation::Call { callee, arguments, .. } if let Some(callee) = registers.symbol(*callee) => {
            (0..).zip(arguments).map(|(n, value)| (Slot::Parameter(callee.clone(), n), *value)).collect()
        }
        _ => Vec::new(),
    }
}

/// Where a value may be copied from.
fn origins(registers: &Registers<'_, '_>, value: Operand) -> Vec<Slot> {
    let function = registers.function;
    let origins = |source: Operand| match (source, registers.definition(source)) {
        (Operand::Register(n), _) if n < function.outline.parameters => vec![Slot::Parameter(function.symbol.clone(), n)],
        (_, Some(&Operation::Access { at, .. })) => slots(registers, at).collect(),
        _ => registers.symbol(source).cloned().map(Slot::Address).into_iter().collect(),
    };
    registers.sources(value).into_iter().flat_map(origins).collect()
}

/// Whether a function can take a mutex by direct calls, and whether it can release one.
fn takes_and_releases(code: &Code<'_>, symbol: &Rc<str>) -> [bool; 2] {
    let (mut open, mut seen, mut found) = (vec![symbol], BTreeSet::new(), [false; 2]);
    while let Some(symbol) = open.pop().filter(|_| found != [true; 2]) {
        match code.function(symbol) {
            Some(function) => open.extend(code.called(function).filter(|&callee| seen.insert(callee))),
            None => match external::lookup(external::plain(symbol)).and_then(|known| known.sync).map(|sync| sync.0) {
                Some(SyncOp::Lock | SyncOp::ReadLock | SyncOp::TryLock | SyncOp::TryReadLock) => found[0] = true,
                Some(SyncOp::Unlock) => found[1] = true,
                _ => {}
            },
        }
    }
    found
}
