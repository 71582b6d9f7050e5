//! Represents a global's initializer, such as a table of function pointers, as a synthetic function that stores each address in it.

use outline::{Block, End, Function, Operand, Operation, Role};

use super::declarations::Declarations;
use crate::llvm::{Module, Value, ValueKind};

/// `None` if it holds no address.
pub(super) fn initializer<'m>(module: Module<'m>, declarations: &mut Declarations<'m>, global: Value<'m>) -> Option<Function> {
    let (symbol, mut operations) = (declarations.symbol(global)?, Vec::new());
    // Each part with its offset, and with the innermost record around it and its offset there.
    let mut open = vec![(global.initializer()?, 0, None)];
    while let Some((constant, bytes, member)) = open.pop() {
        let parts = (0..constant.operand_count()).rev().filter_map(|n| Some((n, constant.operand(n)?)));
        match constant.kind() {
            ValueKind::LLVMConstantStructValueKind => open.extend(parts.map(|(n, part)| {
                let offset = module.field_offset(constant.ty(), n);
                (part, bytes + offset, Some((constant.ty(), offset.cast_unsigned())))
            })),
            ValueKind::LLVMConstantArrayValueKind => {
                open.extend(parts.map(|(n, part)| (part, bytes + i64::from(n) * module.store_size(part.ty()).cast_signed(), member)));
            }
            _ => {
                let Some(stored) = declarations.symbol(constant.step(module).map_or(constant, |step| step.base)) else { continue };
                let (to, field) =
                    (u32::try_from(operations.len()).ok()?, member.and_then(|(record, offset)| declarations.field(record, offset)));
                let step = Operation::Step { to, from: Operand::Symbol(symbol, 0), bytes, is_computed: false, field };
                let store =
                    Operation::Access { to: None, at: Operand::Register(to), stored: Some(Operand::Symbol(stored, 0)), is_atomic: false };
                operations.extend([(step, [0; 2]), (store, [0; 2])]);
            }
        }
    }
    (!operations.is_empty()).then(|| {
        let blocks = vec![Block { phis: Vec::new(), operations, end: End::Return(Operand::Unknown), line: 0 }];
        let [scope, base, instance, file] = Default::default();
        Function { symbol, scope, base, instance, role: Role::Plain, file, lines: Vec::new(), parameters: 0, blocks }
    })
}
