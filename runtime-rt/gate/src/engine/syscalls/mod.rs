//! The program's system calls: which are answered here, which are scheduling points, and what they wait for.

pub(crate) mod answers;
pub(crate) mod arguments;
mod caller;
pub(crate) mod calls;
pub(crate) mod entropy;
pub(crate) mod fault_actions;
mod file_times;
pub(crate) mod futexes;
mod handovers;
pub(crate) mod libc_threads;
pub(crate) mod outside;
pub(crate) mod own_path;
pub(crate) mod process_id;
mod sockets;
pub(crate) mod thread_names;
mod transfers;
mod waits;
