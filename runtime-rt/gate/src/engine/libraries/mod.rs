//! Turns calls of uninstrumented libraries into the memory accesses that they stand for.

mod buffers;
mod environment;
mod formats;
pub(crate) mod handed;
pub(crate) mod output;
mod reading;
mod static_results;
pub(crate) mod variables;
