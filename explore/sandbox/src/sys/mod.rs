//! The system calls that rustix has no safe form of. All unsafe code of this crate is here.

mod basic;

pub(crate) mod landlock;
pub(crate) mod seccomp;

pub(crate) mod ptrace;

pub(crate) use basic::*;
