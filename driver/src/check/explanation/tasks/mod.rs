//! A schedule in terms of async tasks and the workspace's code: `story` says which task takes each step, and `pairs` what they interleave.

mod pairs;
mod story;

pub(crate) use story::{Story, actor};
