//! Finds *parts*: pointer members that only point to objects created by their own class. A virtual call on one cannot run client code.

use std::collections::{BTreeMap, BTreeSet};

use outline::{Operand, Operation, Role};
use predictor::ordered::Gather;

use crate::code::{Code, Field, Function, FunctionId, is_allocator};
use crate::registers::Registers;
use crate::targets::Stores;

const SMART_POINTERS: [&str; 4] = ["std::unique_ptr", "std::shared_ptr", "std::__shared_ptr", "std::__shared_ptr_access"];

/// For each such member and each offset in a virtual table, the functions that can stand there.
pub(crate) fn virtual_functions(code: &Code<'_>, stores: &Stores) -> BTreeMap<(Field, i64), Vec<FunctionId>> {
    let (mut made, mut open) = (BTreeMap::<&Field, BTreeSet<FunctionId>>::new(), BTreeSet::new());
    for function in code.functions.iter().filter(|function| function.is_project) {
        let registers = Registers::of(code, function);
        let member = |address: Operand| match registers.definition(address)? {
            Operation::Step { field, .. } => code.field_of(function, (*field)?),
            _ => None,
        };
        open.extend(registers.handed_on().filter_map(member).cloned());
        for (operation, address) in function.operations().flat_map(|own| own.inputs().into_iter().map(move |input| (own, input))) {
            // The compiler folds the step to a member of a global into its address.
            let is_set =
                matches!(operation, Operation::Access { at, stored: Some(_), .. } if *at == address) || smart(&registers, operation);
            open.extend(registers.symbol(address).filter(|_| is_set).and_then(|_| registers.field(address)));
            let Some(field) = member(address).filter(|&field| !open.contains(field)) else { continue };
            match put(&registers, operation, address, &[]).filter(|own| own.is_empty() || function.is_within(&field.record)) {
                Some(constructors) => made.entry(field).or_default().extend(constructors),
                None => _ = open.insert(field.clone()),
            }
        }
    }
    let mut found = BTreeMap::new();
    for (field, constructors) in made.into_iter().filter(|(field, _)| !open.contains(*field)) {
        let tables: Vec<_> = constructors.into_iter().map(|own| table(code, stores, own).unwrap_or_default()).collect();
        for offset in tables.iter().take(1).flat_map(BTreeMap::keys) {
            let functions: Option<Vec<FunctionId>> = tables.iter().map(|table| table.get(offset).copied()).collect();
            found.extend(functions.map(|functions| ((field.clone(), *offset), functions)));
        }
    }
    found
}

fn callee<'c, 'u>(registers: &Registers<'c, 'u>, operation: &Operation) -> Option<(FunctionId, &'c Function<'u>)> {
    let Operation::Call { callee, .. } = operation else { return None };
    registers.code.function(registers.symbol(*callee)?).map(|id| (id, &registers.code.functions[id]))
}

/// Whether an operation calls a member of a smart pointer.
fn smart(registers: &Registers<'_, '_>, operation: &Operation) -> bool {
    callee(registers, operation).is_some_and(|(_, own)| SMART_POINTERS.contains(&&*own.scope))
}

/// The constructors of what an operation may put into the pointer at an address. `None` if it may put anything there.
/// `asking` are the operations that copy this pointer on, and wait for the answer.
fn put(registers: &Registers<'_, '_>, operation: &Operation, address: Operand, asking: &[&Operation]) -> Option<Vec<FunctionId>> {
    let values = match operation {
        Operation::Access { at, stored, .. } if *at == address => stored.as_slice(),
        Operation::Call { arguments, .. } if arguments.first() == Some(&address) => match callee(registers, operation)? {
            (_, own) if matches!(&*own.name(), "std::make_unique" | "std::make_shared") => return constructors_of(registers.code, own),
            _ => smart(registers, operation).then_some(&arguments[1..])?,
        },
        _ => return None,
    };
    let (asking, mut found) = ([asking, &[operation]].concat(), Vec::new());
    for value in values.iter().flat_map(|&value| registers.sources(value)).filter(|&value| value != Operand::Number(0)) {
        let uses = registers.function.operations().filter(|own| own.inputs().contains(&value));
        let mut uses = uses.filter(|&own| !asking.iter().any(|&other| std::ptr::eq(own, other)));
        match registers.definition(value)? {
            Operation::Local(_) if smart(registers, operation) => {
                uses.try_for_each(|own| put(registers, own, value, &asking).map(|own| found.extend(own)))?
            }
            Operation::Call { callee: allocator, .. } if is_allocator(registers.symbol(*allocator)?) => {
                found.push(uses.filter_map(|own| callee(registers, own)).find(|(_, own)| own.outline.role == Role::Constructor)?.0);
            }
            _ => return None,
        }
    }
    Some(found)
}

/// The constructors of the class that an instance of `make_unique` or `make_shared` makes.
fn constructors_of(code: &Code<'_>, maker: &Function<'_>) -> Option<Vec<FunctionId>> {
    let class = crate::code::first_template_argument(&maker.outline.instance)?;
    let is_one = |&id: &FunctionId| code.functions[id].outline.role == Role::Constructor && code.functions[id].outline.scope == class;
    Some((0..code.functions.len()).filter(is_one).collect::<Vec<_>>()).filter(|all| !all.is_empty())
}

/// The project's functions in the virtual table that a constructor sets, by offset. `None` unless it sets exactly one.
fn table(code: &Code<'_>, stores: &Stores, constructor: FunctionId) -> Option<BTreeMap<i64, FunctionId>> {
    let stored = code.functions[constructor].operations().filter_map(|operation| match *operation {
        Operation::Access { stored: Some(Operand::Symbol(table, start)), .. } => Some((code.symbol_in(constructor, table), start)),
        _ => None,
    });
    let [(table, start)] = stored.filter(|(symbol, _)| symbol.starts_with("_ZTV")).collect::<Vec<_>>()[..] else { return None };
    let functions = stores.table(table).filter_map(|(offset, symbol)| Some((offset - start, code.function(symbol)?)));
    Some(functions.filter(|&(_, function)| code.functions[function].is_project).gather())
}
