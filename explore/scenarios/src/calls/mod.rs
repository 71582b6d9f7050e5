//! The calls that tests can make of a type: how each argument is written, and which values it takes.

mod argument;

mod operation;

mod candidates;

mod api;

mod strings;

pub use api::{Api, LeftOut};
pub use argument::{Argument, Domain, HOLE, Purpose};
pub use candidates::{Candidates, candidates, keep_without_object};
pub use operation::{Callee, Operation, OperationId, Role};
pub use strings::Examples;
