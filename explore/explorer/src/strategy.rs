//! The `Strategy` trait and every strategy, re-exported under one path.
//!
//! # The protocol
//!
//! ```text
//! while strategy.begin() {
//!     at will: the first repeats() steps as in the execution before, then repeated(how many)
//!     loop {
//!         while an enabled thread exists: choose(point) -> Run(thread), Abandon or Diverged
//!             the engine performs the thread's pending event, asking pick(..) where the event itself has a choice
//!             executed(step), then overwrote(..) if it writes, supplied(..) if it is a system call, and released(..) for each injected lock that the step gave up on its way
//!     }
//!     end(ending)
//! }
//! ```
//!
//! One call of `choose` is one scheduling point: the thread it names performs its pending event and runs on to its next
//! one. `end` may come at any time after `begin` (the program died in the middle of a step, the engine's step limit was
//! reached), also without `executed` for the last choice. Strategies are deterministic: the same program and the same
//! construction give the same schedules.
//!
//! # What a preemption is
//!
//! One definition for all strategies ([`Point::preempts`]): a step is a preemption when the thread of the previous step
//! is still enabled, its pending event is neither a yield nor a time-out nor the end of the process, and another thread is chosen. The passing of a
//! time-out (or a spurious wake-up) counts as a preemption when an event of another kind was enabled: otherwise loops of
//! timed waits would be unbounded within a bound. Choices within a step (`pick`) never count as preemptions.
//! So there is always a step that is not a preemption.

pub use crate::interface::strategy::{Choice, Counts, Ending, Outcome, Pick, Point, Step, Strategy, Supply};
pub use crate::interface::{around, budget, prefix, reads_from, replay};
pub use crate::sampling::nearby;
pub use crate::sampling::{coverage, pauses, pct, pos, random, sampler, selective, weighted};
pub use crate::select::{config, part, portfolio};
pub use crate::systematic::{depth_first, dpor, exit_block, frontier, iterative, pairs};
pub use crate::tree::{sketch, subtree};

/// The directed run, which executes predictions.
pub mod directed {
    pub use crate::directed::{Directed, Tracker};
}
