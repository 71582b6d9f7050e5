//! Derives from a program's bitcode the list of its functions and accesses, and its builds for profiling, hardening and exploration.

pub(crate) mod declarations;
pub(crate) mod extracted;
pub(crate) mod gated;
pub(crate) mod mechanisms;
pub(crate) mod monitors;
pub(crate) mod names;
pub(crate) mod objects;
pub(crate) mod outlined;
mod parts;
pub(crate) mod recorded;
pub(crate) mod reliance;
pub(crate) mod runtime;
pub(crate) mod rust;
mod sanitizers;
pub(crate) mod shared_units;
mod shipped_units;
pub(crate) mod source_files;
pub(crate) mod sources;
pub(crate) mod support;
pub(crate) mod thread_sanitizer;
pub(crate) mod units;
pub(crate) mod variant;
pub(crate) mod witnessed;
