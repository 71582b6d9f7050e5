//! Patches that hold a mutex: one that the program has, or a new one.

mod idiom;

pub(crate) mod mutex;

pub(crate) mod methods;

mod setup;

mod waiters;

mod split;

mod section;

mod siblings;

mod habits;

pub(crate) mod cover;

pub(crate) mod new;

pub(crate) mod unnamed;

pub(crate) mod upgrade;

pub(crate) mod widen;

pub(crate) mod deadlock;
