//! The shared memory between `atomfix` and the engine in the program under test: its layout (`page`), the request (`setup`, `machine`)
//! and the results (`found`, `detail`, `warning`).

pub mod detail;
pub mod found;
#[doc(hidden)]
pub mod machine;
pub mod page;
pub mod setup;
pub mod warning;
