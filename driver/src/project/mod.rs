//! A program and the files that atomfix keeps about it.

pub(crate) mod captured;
pub(crate) mod certificate;
mod folder;

pub(crate) use folder::{Project, parse_plan, plan_text, read_plan};
