//! Concurrency coverage: which critical sections, atomic operations and shared writes the tests ran beside a conflict, and what looks wrong.
//!
//! The gate records which operations each schedule covers. A static analysis in the `judge` crate (the *survey*) decides which of them
//! count, and ranks the *suspects*: code that deserves a concurrent test. Inference finds the suspects that lack a mutex.

mod code;

mod unlinked;

mod meter;

pub(crate) use code::{is_project, suspects};
pub(crate) use explorer::runner::watched_sites::Sites;
pub use judge::survey::{Place, Point, PointKind, State, Suspect, SuspectKind};
pub(crate) use meter::Meter;
pub use report::coverage::{Counts, Coverage, CoveredFile};
