//! From the trace of a failing schedule to constraints that exclude it, the weakest first. They are proposals: `atomfix fix` explores each.

mod execution;

mod exclusion;

mod gap;

mod order;

mod work;

pub use exclusion::{encloses, exclusions, gates};
pub use execution::{Execution, UserCode};
pub use gap::{early_starts, wake_ups};
pub use order::orders;
pub use work::skips_work;
