//! Patches that hold a mutex: one that the program has, or a new one.

mod idiom;

mod owners;

pub(crate) mod mutex;

pub(crate) mod methods;

mod callers;

mod setup;

mod conditional;

mod waits;

mod waiters;

mod split;

mod section;

mod twins;

mod siblings;

mod habits;

pub(crate) mod cover;

pub(crate) mod new;

pub(crate) mod unnamed;

pub(crate) mod skipped;

pub(crate) mod upgrade;

pub(crate) mod widen;

pub(crate) mod deadlock;
