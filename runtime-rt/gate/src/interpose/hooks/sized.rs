//! The hooks for non-atomic reads and writes of at most a word. They try the fast path, and fall back to the general hook.

use model::event::Range;
use model::ids::SiteKey;
use model::pair::Rw;

use super::__atomfix_gate_access;
use crate::engine::points::{fast_forward, quick};
use crate::engine::runtime::instance::running;
use crate::sys::frame::PUSHED;
use crate::sys::switch::stack_pointer;

macro_rules! sized {
    ($($name:ident: $rw:ident $bytes:literal)*) => {$(
        #[cfg_attr(not(test), unsafe(no_mangle))]
        extern "C" fn $name(address: u64, site: u64) {
            let Some(engine) = running() else { return };
            let range = Range { address, length: $bytes };
            let is_done = address.is_multiple_of($bytes) && quick::at_once(engine, (range, Rw::$rw, SiteKey(site)), stack_pointer() - PUSHED);
            if !is_done && !engine.points.sampling.skips(SiteKey(site)) && !fast_forward::passes(engine) {
                // Compiled to a jump, so that the hook finds the program's registers and return address.
                __atomfix_gate_access(address, $bytes, Rw::$rw as u32, site);
            }
        }
    )*};
}

sized! {
    __atomfix_gate_load1: Read 1
    __atomfix_gate_load2: Read 2
    __atomfix_gate_load4: Read 4
    __atomfix_gate_load8: Read 8
    __atomfix_gate_store1: Write 1
    __atomfix_gate_store2: Write 2
    __atomfix_gate_store4: Write 4
    __atomfix_gate_store8: Write 8
}
