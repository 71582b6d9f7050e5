//! Generated concurrent tests of a C or C++ type.
//!
//! From its [`declarations`], and the [`set_up`] in the project's tests, come the [`calls`] that can be made. A [`scenario`] deals some of them
//! out to threads, and [`code`] is the C or C++ that runs it. The [`search`] compares what a scenario does with what its sequential orders do
//! (Burckhardt et al., "Line-Up", PLDI 2010).
//!
//! The crate is pure. Its caller parses, compiles and runs.
#![forbid(unsafe_code)]

// The layers, from the bottom up. Each imports only those listed before it.
pub mod declarations;

pub mod details;

pub mod rules;

pub mod reach;

pub mod set_up;

pub mod calls;

pub mod scenario;

pub mod search;

pub mod code;
