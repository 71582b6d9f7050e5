//! Source patches under a stress load, which is too long to explore. A confirmed hotfix says what must be atomic, `proposer` writes that
//! as source, `judge` reads it, and the load runs it on real threads.

mod evidence;

mod trial;

mod search;

pub use search::{patch_under_load, try_under_load};
