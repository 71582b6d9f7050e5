//! A trace, indexed for the analyses: events, activations, critical sections, conflicts, and the order that no schedule can change.
//!
//! Prediction, `atomfix fix` and test schedules all read traces through it.

mod build;
mod clock;
mod conflicts;
mod event;
mod full;
mod indexed;
mod locks;

pub use build::Builder;
pub use clock::Clock;
pub use conflicts::{Conflicts, Use};
pub(crate) use event::Action;
pub use event::{Event, EventId};
pub use full::Functions;
pub use indexed::Execution;
pub use locks::Section;
