//! The atomfix pipeline as a library: [`profile()`], [`experiment()`], [`infer()`], [`harden()`], [`enforce()`], [`check()`], [`replay()`],
//! [`test()`], [`api()`], [`fix()`], [`patch()`] and [`report()`].
//!
//! Each function takes options, reports progress to an [`Observer`] and returns data. None prints or installs a signal handler. They work on
//! programs built with `atomfix cc` and keep their files in `PROGRAM.atomfix/`, as the commands of the same names do.
//!
//! LLVM runs in a separate process, `atomfix-passes`. Install it beside your executable, or set `ATOMFIX_PASSES_BIN` to its path.
//!
//! # Example
//!
//! ```no_run
#![doc = include_str!("../examples/repair.rs")]
//! ```
#![forbid(unsafe_code)]
#![warn(missing_docs)]

// The layers, from the bottom up. Each imports only those listed before it.
mod base;

mod project;

mod build;

mod proxy;

mod json_report;

mod workload;

pub mod infer;

pub mod measure;

pub mod harden;

pub mod enforce;

pub mod check;

pub mod servers;

pub mod replay;

pub mod coverage;

pub mod overlap;

pub mod suite;

pub mod cargo;

pub mod api;

pub mod repair;

pub mod profile;

pub mod fix;

pub mod report;

pub mod migrate;

pub mod package;

pub use api::api;
pub use base::error::{Cause, Failure};
pub use base::event::{Event, Observer};
pub use base::input::write;
pub use base::settings::SearchSettings;
pub use base::wording;
pub use build::declarations::libclang_version;
pub use build::rust::link_rust;
pub use build::source_files::SourceFiles;
pub use build::units::{PASSES, passes};
pub use check::check;
pub use enforce::enforce;
pub use explorer::protocol::machine::MaxStall;
pub use fix::{fix, patch};
pub use harden::harden;
pub use infer::infer;
pub use migrate::migrate;
pub use profile::{experiment, profile};
pub use project::captured::refuse_unwritable;
pub use replay::replay;
pub use report::report;
pub use suite::test;
