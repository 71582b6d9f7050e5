//! Decides whether each precaution is on, paused or pinned (`docs/internals/precautions.md`). Repairs are not metered. `stalls` keeps another
//! budget, for all locks: the time in which threads wait in vain.
//!
//! `policy` has the constants, `meter` is one precaution's state, and `live` charges it with the calls and waits of this process.
//! `meetings` pins a precaution, and `newcomers` resumes one early. There is no thread and no signal: the program's threads do it in passing.
//!
//! `statistics` prints these accounts, with the counts of `waits` and `engaged`.
//!
//! Pausing changes no lock. Hardened code skips its next acquisitions and still releases what it holds.

pub(crate) mod engaged;
pub(crate) mod live;
pub(crate) mod meetings;
pub(crate) mod meter;
pub(crate) mod newcomers;
mod policy;
pub(crate) mod sleepers;
pub(crate) mod stalls;
pub mod statistics;
pub(crate) mod summary;
pub(crate) mod tracking;
pub(crate) mod waits;
