//! The `Strategy` trait, wrappers around any strategy, and strategies that follow a given schedule.

pub mod around;
pub mod budget;
pub(crate) mod divergence;
pub mod prefix;
pub mod reads_from;
pub mod replay;
pub mod strategy;
