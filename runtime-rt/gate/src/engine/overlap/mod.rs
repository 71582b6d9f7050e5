//! Overlapped calls (`docs/internals/overlap.md`): a second thread repeats one of the test's calls while the test makes another.

pub(crate) mod argument;

pub(crate) mod forks;

pub(crate) mod site;

mod copies;

mod outputs;

pub(crate) mod survey;

pub(crate) mod pair;

pub(crate) mod workers;

pub(crate) mod turns;
