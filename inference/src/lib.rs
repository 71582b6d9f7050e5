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

pub mod witness;

mod locate;

mod context;

mod regions;

mod held;

mod uses;

mod parties;

mod claim;

mod evidence;

mod sources;

mod mechanism;

mod locks;

mod plan;

pub mod decide;

pub mod limits;

pub mod pauses;

// The engine behind `--paper`.
pub mod paper;

// Inference from the traces of explored schedules.
pub mod overlap;

pub mod load;

pub mod remedy;

pub mod schedules;

pub use base::flow;
pub use config::{Budget, Config, Optimization, Optimizations, Reads, Thresholds};
pub use options::Options;
pub use place::constraint;
pub use pointers::points_to;
pub use policy::DEFAULT_OVERHEAD;
pub use rules::{Rule, Rules, Selector};
