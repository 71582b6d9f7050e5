//! Runs the recording build of a program and merges what passing runs taught into the project's profile.
//!
//! Either the program itself is run `--runs` times, each run judged by its own ending; or, with `--swap`, a command is run with the
//! recording build in the program's place, and the command's exit status judges all processes that it ran.

mod concerned;
mod correlation;
mod force;
mod fuzz;
mod narrow;
mod options;
mod patience;
mod positions;
mod results;
mod runs;
mod stage;
mod starts;
mod tally;
mod target;

pub use concerned::concerned;
pub use correlation::Steps;
pub use force::Forced;
pub use fuzz::Fuzzed;
pub use options::{Fuzzing, Options};
pub(crate) use options::{LEAST_RUNS, LONGEST_ROUND, ROUNDS};
pub use positions::Positions;
pub use results::{summary, write_results};
pub(crate) use runs::run_plain;
pub use stage::{Profiled, profile};
pub(crate) use stage::{profile_for_repair, profile_forcing_if};
pub use tally::Tally;
