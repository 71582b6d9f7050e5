//! Approximate costs of the gate's operations on a 2.6 GHz Xeon. A search that is bounded by these estimates, and not by the clock, gives
//! the same result under any load.

use std::time::Duration;

/// To start an execution from a snapshot.
pub(crate) const RESTORE: Duration = Duration::from_micros(20);
/// To start one in a new process.
pub(crate) const FORK: Duration = Duration::from_millis(1);
/// For a scheduling point.
pub(crate) const STEP: Duration = Duration::from_nanos(400);
/// For any other access or call.
pub(crate) const RECORD: Duration = Duration::from_nanos(20);
