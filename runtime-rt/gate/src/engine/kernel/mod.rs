//! What the engine knows of Linux's system calls, and the state that it keeps in the kernel's place. Nothing here knows `Engine`.

pub(crate) mod actions;
pub(crate) mod alarm;
pub(crate) mod call;
pub(crate) mod named;
pub(crate) mod row;
pub(crate) mod services;
pub(crate) mod supplies;
mod table;
pub(crate) mod timers;
