//! Patches that repair a critical section which the program has, or the code just around it.

pub(crate) mod cancel;

pub(crate) mod deadlock;

pub(crate) mod leaks;

pub(crate) mod retest;

pub(crate) mod stale;

pub(crate) mod unnamed;

pub(crate) mod upgrade;

pub(crate) mod widen;
