//! The vocabulary of atomfix, in the order in which data flows through the tool.
//!
//! A program is extracted (`code`), its runs are recorded (`profiling`), inference makes a plan (`planning`), and the controlled scheduler
//! reports on the result (`exploration`). The folders are layers; other crates name their modules without them, as in `model::plan`.
//!
//! Without the `std` feature the crate is `no_std` + `alloc`, so that the runtime archives can speak it too.
//! It holds no analysis: types, their text and binary forms, and the laws they obey.
#![cfg_attr(not(feature = "std"), no_std)]

extern crate alloc;

mod base;

mod code;

mod profiling;

mod planning;

mod exploration;

mod interfaces;

pub use base::*;
pub use code::*;
pub use exploration::*;
pub use interfaces::*;
pub use planning::*;
pub use profiling::*;
