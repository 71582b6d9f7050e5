//! Predicts failing schedules from the trace of one execution. It runs nothing: the gate tries each prediction, and only real failures count.
//!
//! `execution` indexes a trace. `candidates` finds the access patterns that another schedule could show. `penelope` plans a whole schedule
//! for one, and `fuzzer` names the places at which to pause threads for it. `causal` is the search by maximal causality, and
//! `traps` finds candidates for real threads, which leave no trace.
#![forbid(unsafe_code)]

pub mod ordered;

pub mod execution;

pub mod candidates;

mod legs;

pub mod penelope;

pub mod fuzzer;

pub mod causal;

pub mod traps;

pub use legs::repetition;
