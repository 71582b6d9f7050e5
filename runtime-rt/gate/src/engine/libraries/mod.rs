//! Turns calls of uninstrumented libraries into the memory accesses that they stand for.

mod environment;
mod formats;
pub(crate) mod handed;
pub(crate) mod output;
pub(crate) mod outsiders;
mod own_variables;
mod reading;
mod static_results;
mod streams;
pub(crate) mod variables;
