//! What each function does, and which mutexes it holds meanwhile.
//!
//! An abstract interpreter runs each function once, callees first, with symbolic parameters. Paths that hold different mutexes are kept
//! apart and all others are merged, after Das, Lerner and Seigle, "ESP: Path-Sensitive Program Verification in Polynomial Time".
//! A callee that is small, or that takes or releases a mutex for its caller, is run in its caller's state. So guard classes and lock
//! wrappers need no list of names.

pub(crate) mod pointer;

pub(crate) mod site;

mod state;

mod run;

mod library;

mod external;

mod call;

mod analysis;

pub(crate) use analysis::analyze;
pub(crate) use run::successors_of;
pub(crate) use state::find;
