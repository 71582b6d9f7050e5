//! Monitors of event traces, after Luo and Roşu, "EnforceMOP: A Runtime Property Enforcement System for Multithreaded Programs".
//!
//! `monitor` is the interface. `automaton`, `grammar` and `rewriting` implement it, and `machine` is any of the three. `specification`
//! is what a property file compiles to, and `instances` keeps one monitor for each `binding` of a property's parameters.
//!
//! Pure and `no_std`, since it runs inside the monitored program. Not here: parsing (`properties`) and threads (`runtime-rt/monitor`).
#![no_std]
#![forbid(unsafe_code)]

extern crate alloc;

pub mod monitor;

pub mod automaton;
pub mod grammar;
pub mod rewriting;

pub mod binding;
pub mod machine;
pub mod specification;

pub mod instances;
