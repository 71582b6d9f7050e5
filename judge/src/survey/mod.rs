//! The places of one build that tests should run concurrently, and those among them that look wrong. It reads the facts that the rules read.
//!
//! `touches` says what each function does to which data, and under which mutexes. `points` lists what coverage counts. `splits` and
//! `notifications` find leads, and `unguarded` adds those of inference. `suspects` ranks them and names their callers.

mod findings;

mod touches;

mod points;

mod splits;

mod notifications;

mod unguarded;

mod suspects;

pub use findings::{Place, Point, PointKind, Runs, State, Suspect, SuspectKind};
pub use touches::Survey;
pub use unguarded::Unguarded;
