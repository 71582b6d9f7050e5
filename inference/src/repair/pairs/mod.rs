//! Which pairs should be atomic, whatever it costs.

pub(super) mod candidate;

mod loops;

pub(super) mod region;

mod jobs;

mod verdict;

mod links;

mod collect;

pub(super) use collect::candidates;
