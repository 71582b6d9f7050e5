//! Gives atomic operations the stronger memory orders of a plan.

use model::memory::{Operation, Order};
use model::plan::Plan;

use crate::extract::Body;
use crate::extract::memory_orders::{Ordered, weak_orders};
use crate::llvm::Module;

/// Changes the instructions and calls of one body, and returns how many. Comes before anything is inserted.
pub(crate) fn strengthen<'m>(module: Module<'m>, body: &Body<'m>, plan: &Plan) -> usize {
    let own: Vec<_> = plan.memory_orders.iter().filter(|entry| entry.function == body.key).collect();
    let places = if own.is_empty() { Vec::new() } else { weak_orders(body) };
    let changes: Vec<_> =
        places.into_iter().filter_map(|place| Some((place, own.iter().find(|entry| entry.site == place.site)?.to))).collect();
    for &(Ordered { instruction, operation, orders, .. }, to) in &changes {
        let mut orders = orders.join(to);
        // An edited plan may name an order that the operation cannot have.
        orders.order = if operation.allows(orders.order) { orders.order } else { Order::SeqCst };
        if !instruction.is_call() {
            instruction.set_memory_orders(orders);
            continue;
        }
        let last = if operation == Operation::Compare { vec![orders.failure.of_load(), orders.order] } else { vec![orders.order] };
        let arguments: Vec<_> = (0..).zip(instruction.arguments()).collect();
        for ((index, old), order) in arguments.into_iter().rev().zip(last) {
            // An order that is known only at run time may be the strongest already.
            let order = if old.as_integer().is_some() { order } else { Order::SeqCst };
            instruction.set_operand(index, module.constant(old.ty(), order as u64));
        }
    }
    changes.len()
}
