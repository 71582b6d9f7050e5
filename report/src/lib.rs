//! A repair and its explorations, for people and for their tools. Pure: text in, text out.
#![forbid(unsafe_code)]

mod input;

mod template;

mod html;

mod junit;

mod patch;

mod sarif;

pub mod events;

pub mod suite;

pub use html::html;
pub use input::{Finding, Search, SourceFile, Step, Subject, line_of};
pub use junit::junit;
pub use patch::{Patch, patch};
pub use sarif::sarif;
