//! The shared memory between `atomfix` and the engine in the program under test: its layout (`page`), the request (`setup`, `machine`,
//! `habits`, `variants`) and the results (`found`, `notes`, `message`, `detail`, `warning`). `sentences` reads those of earlier releases.

pub mod detail;
pub mod found;
#[doc(hidden)]
pub mod habits;
#[doc(hidden)]
pub mod machine;
#[doc(hidden)]
pub mod message;
#[doc(hidden)]
pub mod notes;
pub mod page;
mod sentences;
pub mod setup;
#[doc(hidden)]
pub mod sites;
mod variants;
pub mod warning;
