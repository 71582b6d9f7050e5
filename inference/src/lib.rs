//! From a program and its profile to a plan: which pairs must be atomic, and which locks keep them so. Pure: no LLVM, files or clock.
//!
//! `decide` runs the phases: `sources` make claims, `evidence` gives each its class, a `mechanism` builds its lock, `locks` orders and
//! places these, and `check` verifies the `plan`. Each takes `&` of what it reads and returns what it makes.
//! A module imports only those declared before it.

// Analyses of the code, which both engines use.
mod base;

mod config;

mod pointers;

mod variables;

mod calls;

mod place;

pub mod check;

// The default engine.
mod policy;

mod rules;

mod options;

mod observed;

#[doc(hidden)]
pub mod witness;

#[doc(hidden)]
pub mod collision;

mod locate;

mod context;

mod regions;

mod held;

mod claim;

mod evidence;

mod sources;

mod mechanism;

mod locks;

mod plan;

pub mod decide;

#[doc(hidden)]
pub mod limits;

pub mod pauses;

// The engine behind `--paper`.
mod paper;

// Inference from the traces of explored schedules.
#[doc(hidden)]
pub mod overlap;

#[doc(hidden)]
pub mod load;

pub mod remedy;

pub mod schedules;

mod compat;

pub use compat::*;
pub use config::{Budget, Config, Optimization, Optimizations, Reads, Thresholds};
