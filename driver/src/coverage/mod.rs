//! Concurrency coverage: which critical sections, atomic operations and shared writes the tests ran beside a conflict, and what looks wrong.
//!
//! The gate marks sites in every schedule. The judge's survey says which of them count, and ranks the suspects. Inference finds
//! those that lack a mutex.

mod code;

mod unlinked;

mod meter;

pub(crate) use code::{is_project, suspects};
pub(crate) use explorer::target::Sites;
pub use judge::survey::{Place, Point, PointKind, State, Suspect, SuspectKind};
pub(crate) use meter::Meter;
pub use report::coverage::{Counts, Coverage, CoveredFile};
