//! The memory orders of atomic instructions and fences.

use inkwell::llvm_sys::LLVMAtomicOrdering as Ordering;
use inkwell::llvm_sys::core;
use model::memory::{Operation, Order, Orders};

use super::handles::Instruction;
use super::reading::Opcode;

const ORDERINGS: [(Order, Ordering); 5] = [
    (Order::Relaxed, Ordering::LLVMAtomicOrderingMonotonic),
    (Order::Acquire, Ordering::LLVMAtomicOrderingAcquire),
    (Order::Release, Ordering::LLVMAtomicOrderingRelease),
    (Order::AcqRel, Ordering::LLVMAtomicOrderingAcquireRelease),
    (Order::SeqCst, Ordering::LLVMAtomicOrderingSequentiallyConsistent),
];

fn order(ordering: Ordering) -> Option<Order> {
    ORDERINGS.iter().find(|(_, known)| *known == ordering).map(|&(order, _)| order)
}

fn ordering(order: Order) -> Ordering {
    ORDERINGS
        .iter()
        .find(|(known, _)| *known == order)
        .map_or(Ordering::LLVMAtomicOrderingSequentiallyConsistent, |&(_, ordering)| ordering)
}

impl Instruction<'_> {
    /// What an atomic instruction or a fence between threads is, and its orders.
    pub(crate) fn memory_orders(self) -> Option<(Operation, Orders)> {
        let operation = match self.opcode() {
            Opcode::LLVMLoad => Operation::Load,
            Opcode::LLVMStore => Operation::Store,
            Opcode::LLVMAtomicRMW => Operation::Update,
            Opcode::LLVMFence if llvm!(core::LLVMIsAtomicSingleThread(self.raw)) == 0 => Operation::Fence,
            Opcode::LLVMAtomicCmpXchg => {
                let success = order(llvm!(core::LLVMGetCmpXchgSuccessOrdering(self.raw)))?;
                let failure = order(llvm!(core::LLVMGetCmpXchgFailureOrdering(self.raw)))?;
                return Some((Operation::Compare, Orders { order: success, failure }));
            }
            _ => return None,
        };
        Some((operation, Orders::single(order(llvm!(core::LLVMGetOrdering(self.raw)))?)))
    }

    /// Gives such an instruction other orders, which must suit it.
    pub(crate) fn set_memory_orders(self, orders: Orders) {
        if self.opcode() == Opcode::LLVMAtomicCmpXchg {
            llvm!(core::LLVMSetCmpXchgSuccessOrdering(self.raw, ordering(orders.order)));
            llvm!(core::LLVMSetCmpXchgFailureOrdering(self.raw, ordering(orders.failure.of_load())));
        } else {
            self.set_ordering(ordering(orders.order));
        }
    }
}
