//! The repair loop, which `profile`, `fix` and patches share: it explores, and adds a candidate for each failing schedule until none is found.

pub(crate) mod unrepaired;

pub(crate) mod rounds;

mod weaken;

pub(crate) mod memory_orders;

pub(crate) mod searches;

pub(crate) mod progress;

pub(crate) mod proposals;

pub(crate) mod differences;

pub(crate) mod parts;

pub(crate) mod forcing;

pub(crate) mod search;
