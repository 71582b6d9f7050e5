//! Repairs the failures of a test or a load. [`fix()`] explores a test at length, and adds a constraint for each failing schedule until none
//! is found. [`load`] repairs what is too long to explore, and [`mod@patch`] writes either repair as source.

mod options;

mod host;

mod session;

mod weaken;

mod memory_orders;

mod stage;

pub mod load;

pub mod patch;

pub use options::Options;
pub use patch::patch;
pub use session::as_its_test;
pub use stage::{Fixed, fix};
