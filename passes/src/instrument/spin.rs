//! Shortens libstdc++'s spinning for exploration. Versions 11 to 14 poll sixteen times before a latch, barrier, semaphore or atomic waits,
//! and each poll is a scheduling point. One poll is enough: the wait checks again, and any value that a later poll could see, the first
//! sees in a schedule that delays the thread.
//!
//! Not handled: spinning in other libraries.

use crate::llvm::{Module, Opcode, Value};

/// `std::__detail::__atomic_spin`, of whatever it looks at.
const SPIN: &str = "_ZNSt8__detail13__atomic_spinI";
/// How often it looks.
const LOOKS: i64 = 16;

/// Lets such loops look once.
pub(crate) fn look_once(module: Module<'_>) {
    for function in module.functions().filter(|function| function.name().starts_with(SPIN)) {
        for compared in function.instructions().filter(|instruction| instruction.opcode() == Opcode::LLVMICmp) {
            for index in 0..2 {
                if let Some(bound) = Value::from(compared).operand(index).filter(|operand| operand.as_integer() == Some(LOOKS)) {
                    compared.set_operand(index, module.constant(bound.ty(), 1));
                }
            }
        }
    }
}
