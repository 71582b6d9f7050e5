//! The hook by which instrumented async code reports task events (`model::tasks`).

use model::tasks::Notice;

use crate::engine::points::tasks;
use crate::engine::runtime::instance::running;
use crate::interpose::export;

export! {
    fn __atomfix_gate_task(notice: u32, first: u64, second: u64) -> u32 {
        let result = running().zip(Notice::from_abi(notice)).map_or(second, |(engine, notice)| tasks::notice(engine, notice, first, second));
        u32::try_from(result).unwrap_or(0)
    }
}
