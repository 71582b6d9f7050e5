//! Emulates the time-stamp counter. Instructions that read it are made to fault and return virtual time, which each read advances a little.
//!
//! Not handled: random-number instructions, which cannot be made to fault; child processes, which read the real counter.

use core::ffi::c_void;

use crate::engine::runtime::instance::Engine;
use crate::gate::ask::Nanoseconds;
use crate::gate::thread::Hope;
use crate::sys::call::{system_call, word};
use crate::sys::guarded;
use crate::sys::trap::{self, RAX, RIP};

const ENABLED: i32 = 1;
const FAULTS: i32 = 2;

/// The program's clock is ours from now on. Where the kernel cannot do that, it stays the processor's.
pub(crate) fn take() {
    set(FAULTS);
}

/// Before a process starts that is not ours to answer.
pub(crate) fn give_back() {
    set(ENABLED);
}

fn set(mode: i32) {
    // SAFETY: changes what an instruction does.
    let _ = unsafe { system_call(libc::SYS_prctl, [word(libc::PR_SET_TSC), word(mode), 0, 0, 0, 0]) };
}

/// In a handler: whether it was such an instruction, which is answered then.
pub(crate) fn answer(engine: &Engine, context: *mut c_void) -> bool {
    const STEP: Nanoseconds = Nanoseconds(1000);
    const RCX: usize = libc::REG_RCX.cast_unsigned() as usize;
    const RDX: usize = libc::REG_RDX.cast_unsigned() as usize;
    let registers = trap::registers(context);
    let code = |at: usize| guarded::byte(usize::try_from(registers[RIP]).ok()?.checked_add(at)?);
    let length = match [0, 1, 2].map(code) {
        [Some(0x0f), Some(0x31), _] => 2,
        [Some(0x0f), Some(0x01), Some(0xf9)] => 3,
        _ => return false,
    };
    engine.hope(Hope::Time);
    super::clocks::note_read(engine);
    let mut model = engine.model.borrow_mut();
    model.advance(STEP);
    model.threads[engine.current().index()].worked.0 += STEP.0;
    let now = model.now().0;
    registers[RAX] = (now & 0xffff_ffff).cast_signed();
    registers[RDX] = (now >> 32).cast_signed();
    if length == 3 {
        registers[RCX] = 0;
    }
    registers[RIP] += length;
    true
}
