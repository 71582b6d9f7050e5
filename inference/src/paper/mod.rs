//! The algorithm behind `--paper`: Weeratunge, Zhang and Jagannathan, "Accentuating the Positive", sections 6 to 9.
//!
//! The phases run in the order of the modules below; `pipeline::infer` runs them. The default engine imports nothing from here.

pub(crate) mod evidence;

pub(crate) mod facts;

pub(crate) mod admission;

pub(crate) mod placement;

pub mod order;

pub mod optimize;

pub mod resolve;

pub(crate) mod output;

pub mod pipeline;
