//! Where a bug is: from traces of executions and from regions that must be atomic, to the statements that a patch must cover.

pub(crate) mod effects;

pub(crate) mod code;

mod streams;

pub(crate) mod statements;

pub(crate) mod observed;

mod traces;

pub(crate) mod suspect;

pub(crate) mod spans;

mod blame;
