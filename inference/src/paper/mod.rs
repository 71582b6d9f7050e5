//! The algorithm behind `--paper`: Weeratunge, Zhang and Jagannathan, "Accentuating the Positive", sections 6 to 9.
//!
//! The phases run in the order of the modules below; `pipeline::infer` runs them. The default engine imports nothing from here.

pub(crate) mod calls;

pub(crate) mod evidence;

pub(crate) mod facts;

pub(crate) mod admission;

pub(crate) mod placement;

pub(crate) mod order;

pub(crate) mod optimize;

pub(crate) mod resolve;

pub(crate) mod output;

pub(crate) mod pipeline;

pub use evidence::correlate;
pub use output::statistics::Statistics;
pub use pipeline::{Inferred, check_plan, infer};
