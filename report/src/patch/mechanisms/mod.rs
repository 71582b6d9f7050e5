//! Patches that need no mutex.

pub(super) mod atomic;

pub(super) mod order;

pub(super) mod private;
