//! What a call may do: access variables, block, take locks, start threads or never return.

pub(crate) mod access;
pub(crate) mod early;
pub(crate) mod ends;
pub(crate) mod program_lock;
pub(crate) mod reach;
pub(crate) mod summary;
