//! Inference on small programs in text form. One executable, so that the crate is linked once.

mod admission;
mod budget;
mod coarsen;
mod correlate;
mod deadlock;
mod degrade;
mod early;
mod endings;
mod exposure;
mod given_back;
mod optimize;
mod overlap;
mod paper;
mod points_to;
mod random;
mod ranges;
mod repair;
mod spin;
mod support;
mod suspects;
mod witnesses;
