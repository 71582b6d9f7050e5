//! Finds a source patch for each bug: `proposer` proposes, and each proposal is compiled and explored without injected locks.

mod stored;

mod branches;

mod declarations;

mod workspace;

mod diff;

mod reading;

mod lines;

mod races;

mod generated;

mod overlapped;

mod others;

mod harm;

mod verify;

mod wording;

mod objections;

mod proposals;

mod candidates;

mod memory_orders;

mod search;

mod stage;

mod remembered;

mod tried;

mod load;

mod unverified;

pub use load::{patch_under_load, try_under_load};
pub use remembered::patch;
pub use stage::{Options, diagnosed, find_and_patch, refuse_output, remember, spare_output};
pub(crate) use stored::known;
pub use tried::{Judged, try_patch};
pub use unverified::first_candidate;
