//! A server's recorded traffic, and the search that overlaps its requests (`docs/internals/servers.md`).
//!
//! It knows no protocol, and is pure: the driver records and judges, and the gate plays the clients.

#![cfg_attr(not(test), no_std)]
#![forbid(unsafe_code)]

extern crate alloc;

// The layers, from the bottom up.
pub mod address;

pub mod recording;

pub mod plan;

pub mod dialog;

pub mod text;

pub mod script;

mod partners;

mod locksets;

mod window;

pub mod search;
