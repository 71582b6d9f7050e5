//! Patches that need no mutex.

pub(super) mod atomic;

pub(super) mod conditions;

pub(super) mod loads;

pub(super) mod members;

pub(super) mod memory_orders;

pub(super) mod order;

pub(super) mod private;

pub(super) mod publish;

pub(super) mod teardown;

pub(super) mod wake_ups;

pub(super) mod weak;

pub(super) mod wrappers;
