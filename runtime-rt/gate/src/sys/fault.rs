//! Resumes a faulting fiber outside the signal handler, so that its crash can be a step.
//!
//! It continues on its own stack, or on a spare one after a stack overflow.

use core::ffi::c_void;

use super::guarded;
use super::trap::{RED_ZONE, RIP, RSP, registers};

/// What is needed below the red zone.
const ROOM: usize = 1 << 14;
/// Faults this near to the stack pointer are the stack's.
const NEAR: usize = 1 << 16;

fn stack(registers: &[i64]) -> usize {
    usize::try_from(registers[RSP].cast_unsigned()).unwrap_or(0)
}

/// In a handler of a fault: whether it is the stack that has no room left.
pub(crate) fn is_of_stack(context: *mut c_void, address: usize) -> bool {
    address.abs_diff(stack(registers(context))) < NEAR
}

/// The frame that the kernel has made for a handler.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Frame {
    /// Where it has the address of the instruction that faulted, and that address.
    place: usize,
    instruction: u64,
}

impl Frame {
    pub(crate) fn of(context: *mut c_void) -> Self {
        let instruction = &registers(context)[RIP];
        Self { place: core::ptr::from_ref(instruction).expose_provenance(), instruction: instruction.cast_unsigned() }
    }

    /// Whether the caller runs in that handler. One that has jumped out of it is above the frame, or has overwritten it.
    pub(crate) fn is_live(self) -> bool {
        let here = 0_u8;
        (&raw const here).addr() < self.place && guarded::word(self.place) == Some(self.instruction)
    }
}

/// In a handler of a fault: whether the program has jumped to where no code is.
pub(crate) fn is_of_fetch(context: *mut c_void, address: usize) -> bool {
    registers(context)[RIP].cast_unsigned() == address as u64
}

/// In a handler of a fault: lets the fiber go on at `target`, if its stack is sound. Whether it was.
pub(crate) fn land(context: *mut c_void, target: extern "C" fn() -> !) -> bool {
    let Some(place) = stack(registers(context)).checked_sub(RED_ZONE).map(|below| below & !15) else { return false };
    let is_there = |below: usize| place.checked_sub(below).and_then(guarded::byte).is_some();
    let sound = is_there(1) && is_there(ROOM);
    if sound {
        land_on(context, place, target);
    }
    sound
}

/// In a handler of a fault: lets the fiber go on at `target`, on the stack that ends at this address.
pub(crate) fn land_on(context: *mut c_void, end: usize, target: extern "C" fn() -> !) {
    const FLAGS: usize = libc::REG_EFL.cast_unsigned() as usize;
    const DOWNWARDS: i64 = 1 << 10;
    let registers = registers(context);
    // As if it had been called.
    registers[RSP] = ((end & !15) as u64 - 8).cast_signed();
    registers[RIP] = (target as usize as u64).cast_signed();
    registers[FLAGS] &= !DOWNWARDS;
}
