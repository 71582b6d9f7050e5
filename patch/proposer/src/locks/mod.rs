//! Patches that hold a mutex over more statements: one that the program has, or a new one.

pub(crate) mod idiom;

pub(crate) mod written;

mod owners;

pub(crate) mod methods;

pub(crate) mod mutex;

mod callers;

pub(crate) mod setup;

pub(crate) mod conditional;

pub(crate) mod waiters;

pub(crate) mod split;

pub(crate) mod section;

mod snapshot;

pub(crate) mod uses;

pub(crate) mod cover;

mod objects;

pub(crate) mod new;
