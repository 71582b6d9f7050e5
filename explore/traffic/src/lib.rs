//! A server's recorded traffic, and the search that overlaps its requests (`docs/internals/servers.md`).
//!
//! It knows no protocol, and is pure: the driver records and judges, and the gate plays the clients.

#![cfg_attr(not(test), no_std)]
#![forbid(unsafe_code)]

extern crate alloc;

// The layers, from the bottom up.
#[doc(hidden)]
pub mod address;

#[doc(hidden)]
pub mod recording;

#[doc(hidden)]
pub mod plan;

#[doc(hidden)]
pub mod dialog;

#[doc(hidden)]
pub mod text;

#[doc(hidden)]
pub mod script;

mod partners;

mod locksets;

mod window;

#[doc(hidden)]
pub mod search;
