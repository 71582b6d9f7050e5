//! The supervisor: a thread of atomfix that answers the system calls which a seccomp filter holds in the program.
//!
//! With namespaces it only notes the address of a service that the program cannot reach. Without them it stands in for them: it redirects
//! every change of a file to a copy, refuses other processes' sockets, and answers the gate.

mod caller;
mod family;
mod names;

mod addresses;
mod copies;

mod files;
mod network;

mod serve;

pub(crate) use copies::Copies;
pub(crate) use family::children;
pub(crate) use network::Access;
pub(crate) use serve::{Duty, Supervisor};
