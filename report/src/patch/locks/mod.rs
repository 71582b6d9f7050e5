//! Patches that hold a mutex: one that the program has, or a new one.

mod idiom;

pub(crate) mod mutex;

mod split;

mod section;

pub(crate) mod cover;

pub(crate) mod new;
