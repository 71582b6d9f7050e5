//! Builds a strategy from options: one by name, the default portfolio, or one part of a divided search.

pub mod config;
pub mod part;
pub mod portfolio;
