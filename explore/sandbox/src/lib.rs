//! Runs a program in private mount, PID and IPC namespaces, with overlays over the folders that it could write.
//!
//! All else is read-only, and what the program writes is dropped when it ends. A program with the gate can also have that done between its
//! executions ([`protocol`]). It needs no root, daemon or helper program.
//!
//! This protects files from accidents. It is no defense against a hostile program.
#![cfg_attr(not(feature = "host"), no_std)]

// The layers, from the bottom up.
pub mod digest;
pub mod protocol;

#[cfg(feature = "host")]
mod sys;

#[cfg(feature = "host")]
mod layout;
#[cfg(feature = "host")]
mod report;

#[cfg(feature = "host")]
mod keeper;

#[cfg(feature = "host")]
mod enclose;

#[cfg(feature = "host")]
mod support;

#[cfg(feature = "host")]
pub use {
    enclose::{Enclosed, Network, Sandbox},
    report::Findings,
    support::{Refusal, is_on, new_refusal, refusal, turn_off},
};
