//! Which locks protect the pairs, as repairs or as precautions, and where they are taken.

pub(super) mod cost;

pub(super) mod group;

mod mechanism;

mod grow;

mod nesting;
mod stripes;

pub(super) mod discipline;

mod forgotten;

mod addressed;

mod order;

mod place;

mod sequences;
mod updates;

mod coarsen;

mod repairs;

mod precautions;

pub(super) mod select;
