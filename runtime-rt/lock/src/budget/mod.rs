//! Keeps the cost of precautions within a share of the wall time. Repairs are not metered. `stalls` keeps another budget, for
//! all locks: the time in which threads wait in vain.
//!
//! `meter` is what is known of one precaution, `account` decides which ones pause and when they resume, and `live` feeds both with the
//! times of this process. There is no thread and no signal: the program's threads do the work in passing.
//!
//! `looks` decides when a precaution is watched for data races, `grace` for how long before its first pause, and `record` is what it keeps of each.
//!
//! `statistics` prints these accounts, with the counts of `waits` and `engaged`.
//!
//! Pausing changes no lock. Hardened code skips its next acquisitions and still releases what it holds, and waiters stop waiting.

pub(crate) mod account;
pub(crate) mod engaged;
pub(crate) mod grace;
pub(crate) mod live;
pub(crate) mod looks;
pub(crate) mod meter;
pub(crate) mod record;
pub(crate) mod sleepers;
pub(crate) mod stalls;
pub mod statistics;
pub(crate) mod summary;
pub(crate) mod tracking;
pub(crate) mod visitors;
pub(crate) mod waits;
