//! Runs a program so that it changes nothing that was there before: no file, no other process, and no service.
//!
//! It gets private mount, PID, IPC and network namespaces, with overlays over the folders that it could write. Where namespaces are refused,
//! a supervisor redirects its changes to copies, and Landlock keeps it from all else.
//!
//! What the program writes is dropped when it ends. A program with the gate can also have that done between its executions
//! ([`protocol`]). Neither way needs root, a daemon or a helper program.
//!
//! This protects from accidents. It is no defense against a hostile program.
#![cfg_attr(not(feature = "host"), no_std)]

// The layers, from the bottom up.
pub mod digest;
pub mod protocol;

#[cfg(feature = "host")]
mod sys;

#[cfg(feature = "host")]
mod findings;
#[cfg(feature = "host")]
mod folders;
#[cfg(feature = "host")]
mod layout;
#[cfg(feature = "host")]
mod report;
#[cfg(feature = "host")]
mod requests;

#[cfg(feature = "host")]
mod keeper;
#[cfg(feature = "host")]
mod supervisor;

#[cfg(feature = "host")]
mod enclose;

#[cfg(feature = "host")]
mod support;

#[cfg(feature = "host")]
pub use {
    enclose::{Enclosed, Network, Sandbox, allow_services, are_services_allowed, newly_withheld},
    findings::{Findings, Withheld},
    layout::Swap,
    support::{Refusal, is_on, refusal, refusal_of_namespaces, turn_off},
};
