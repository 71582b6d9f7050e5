//! Surveys one build for code that tests should run concurrently, and for likely bugs in it. It uses the same analysis as the patch rules.
//!
//! `touches` says which data each function accesses, and under which mutexes. `points` lists the operations that coverage counts. `splits`
//! and `notifications` find *leads* (possible bugs), and `unguarded` adds the missing locks that inference found. `suspects` ranks the
//! leads and names their callers.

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
