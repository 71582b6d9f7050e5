//! What the profile says about the program, before anything is decided.

pub(super) mod code;

pub(super) mod totals;

pub(super) mod execution;

pub(crate) mod mutation;

pub(super) mod operands;

pub(super) mod once;

pub(super) mod shared;

pub(crate) mod foreign;

pub(crate) mod lock_callbacks;
