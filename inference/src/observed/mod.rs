//! What the profile says about the program, before anything is decided.

pub(super) mod code;

pub(super) mod totals;

pub(super) mod execution;

pub(crate) mod mutation;

pub(super) mod operands;

pub(super) mod once;

mod published;

mod threads;

pub(super) mod shared;

mod foreign;

pub(crate) mod spans;

pub(crate) mod start_up;

pub(crate) mod loops;

pub(crate) mod lock_callbacks;
