//! A schedule in terms of async tasks and the workspace's code: `story` says which task takes each step, `pairs` what they interleave,
//! and `dropped` which futures they cancel.

mod dropped;
mod pairs;
mod story;

pub(crate) use dropped::cancellations;
pub(crate) use story::{Story, actor};
