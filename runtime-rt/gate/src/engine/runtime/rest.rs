//! Tests that none of the engine's tables is borrowed. Only then is it safe to abandon an interrupted fiber.

use core::cell::RefCell;

use super::instance::Engine;

impl Engine {
    /// Whether no hook is in the middle of something: a fiber may be left for good here.
    pub(crate) fn is_at_rest(&self) -> bool {
        fn is_free<T>(cell: &RefCell<T>) -> bool {
            cell.try_borrow_mut().is_ok()
        }
        let tables = is_free(&self.execution.fibers)
            && is_free(&self.timers)
            && is_free(&self.tasks)
            && is_free(&self.served.player)
            && is_free(&self.served.search)
            && is_free(&self.syscalls.names)
            && is_free(&self.syscalls.inside)
            && is_free(&self.execution.lenders)
            && is_free(&self.traps.assembly);
        let state = is_free(&self.model)
            && is_free(&self.shadow)
            && self.libraries.outsiders.is_at_rest()
            && self.libraries.streams.is_at_rest()
            && self.libraries.own_variables.is_at_rest()
            && self.syscalls.supplies.is_at_rest()
            && self.syscalls.leftovers.is_at_rest()
            && is_free(&self.recorder)
            && is_free(&self.races.clocks)
            && is_free(&self.races.found)
            && is_free(&self.races.on_descriptors)
            && is_free(&self.races.channels)
            && is_free(&self.races.sites)
            && is_free(&self.races.creations)
            && is_free(&self.races.lock_order)
            && is_free(&self.races.warned)
            && is_free(&self.syscalls.instants)
            && is_free(&self.races.stacks)
            && self.points.lifetimes.is_at_rest();
        tables && state && self.with_current(|fiber| is_free(&fiber.circle) && is_free(&fiber.once) && is_free(&fiber.destructors))
    }
}
