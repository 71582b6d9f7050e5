//! The shared memory between `atomfix` and the engine in the program under test: its layout (`page`), the request (`setup`, `machine`,
//! `habits`, `variants`) and the results (`found`, `notes`, `message`, `detail`, `warning`). `sentences` reads those of earlier releases.

pub mod detail;
pub mod found;
pub mod habits;
pub mod machine;
pub mod message;
pub mod notes;
pub mod page;
mod sentences;
pub mod setup;
pub mod sites;
mod variants;
pub mod warning;
