//! What was decided, as a plan and as explanations.

pub(crate) mod orders;

pub(crate) mod emit;

pub(crate) mod explain;

pub(crate) mod stand_in;
