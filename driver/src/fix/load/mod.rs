//! `fix` with a stress load, which fails on real threads and is too long to explore. Recordings of the load say where threads conflict,
//! `inference::load` makes ever wider repairs of that, and the load itself judges each.

mod tally;

pub(crate) mod runner;

mod recorder;

mod recognized;

mod candidate;

mod outcome;

mod trials;

mod search;

mod patched;

pub(crate) mod collisions;

pub(crate) mod reports;

mod freed;

mod unprofiled;

pub use collisions::Collisions;
pub use freed::repair_freed;
pub use outcome::{Attempt, Hotfix, Verdict};
pub use recognized::{Load, Start};
pub use reports::{Reported, read_race_reports};
pub use search::repair;
pub use tally::Runs;
pub use unprofiled::repair_unprofiled;
