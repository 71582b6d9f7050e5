//! The program's system calls: which are answered here, which are scheduling points, and what they wait for.

pub(crate) mod answers;
pub(crate) mod arguments;
mod broken_pipes;
pub(crate) mod calls;
pub(crate) mod entropy;
pub(crate) mod fault_actions;
mod file_times;
pub(crate) mod futexes;
mod handovers;
mod moves;
pub(crate) mod obstacles;
mod origins;
pub(crate) mod outside;
pub(crate) mod own_path;
pub(crate) mod process_id;
mod refusals;
pub(crate) mod seen;
mod shapes;
mod tcp;
pub(crate) mod thread_names;
pub(crate) mod undone;
mod vectors;
