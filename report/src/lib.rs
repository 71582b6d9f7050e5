//! A repair and its explorations, for people and for their tools. Pure: text in, text out.
#![forbid(unsafe_code)]

mod input;

pub mod bugs;

pub mod coverage;

mod template;

mod html;

mod junit;

mod sarif;

pub mod events;

pub mod suite;

pub use html::page;
pub use input::{Finding, Search, Step, Subject, line_of};
pub use junit::junit;
pub use sarif::sarif;
