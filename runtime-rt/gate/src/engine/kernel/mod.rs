//! What the engine knows of Linux's system calls, and the state that it keeps in the kernel's place. Nothing here knows `Engine`.

pub(crate) mod call;
pub(crate) mod row;
mod table;
