//! Runs the recording build of a program and merges what passing runs taught into the project's profile.
//!
//! Either the program itself is run `--runs` times, each run judged by its own ending; or, with `--swap`, a command is run with the
//! recording build in the program's place, and the command's exit status judges all processes that it ran.
//!
//! The experiments that follow turn suspicions into failures, and failures into stored repairs.

mod concerned;
mod correlation;
mod done;
pub(crate) mod experiments;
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

pub use crate::project::unrepaired::{cut_short, store_cut_short, store_unrepaired, unrepaired_failures};
pub use concerned::concerned;
pub use correlation::Steps;
pub use done::Done;
pub use experiments::forced::{Experiments, experiment};
pub use experiments::overlapped::{Overlapped, overlap_calls};
pub use experiments::recorded::Recorded;
pub use experiments::served::profile_with_clients;
pub use experiments::witnesses::Finding;
pub use force::Forced;
pub use fuzz::Fuzzed;
pub use options::{Fuzzing, Options};
pub use positions::Positions;
pub use results::{summary, write_results};
pub use stage::{Profiled, profile};
pub(crate) use stage::{profile_for_repair, to_fix};
pub use tally::Tally;
