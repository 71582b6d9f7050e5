//! Which pairs should be atomic, whatever it costs.

pub(super) mod candidate;

pub(super) mod loops;

pub(super) mod region;

pub(super) mod jobs;

pub(super) mod chains;

pub(super) mod verdict;

pub(super) mod ruled;

pub(super) mod constrained;

mod links;

mod collect;

pub(super) mod tentative;

pub(super) use collect::candidates;
