//! The processes of a sandbox.
//!
//! ```text
//! atomfix ─ outer process, in its PID namespace: ends as the program does
//!             └─ keeper, process 1: has the mounts, and answers the gate
//!                  └─ the program, process 2
//! ```
//!
//! Each dies with its parent, and the kernel ends the whole namespace with the keeper. Without namespaces, the keeper adopts all orphans,
//! and kills them when the program or the outer process ends. So nothing outlives `atomfix`.
//!
//! invariant: the first two are forks of a process with threads that never call `exec`. Nothing in this folder allocates or takes a lock,
//! except the constructors that say so.

mod files;
mod objects;

mod orphans;
mod serve;

mod start;

pub(crate) use files::Files;
pub(crate) use start::{Mounted, Plan, Walls, enter};
