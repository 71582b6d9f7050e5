//! Joins the claims into the locks of each class, orders these, and places their operations.

pub(crate) mod nesting;

mod explained;
mod grow;
pub(crate) mod order;
pub(crate) mod place;

mod budget;

mod coarsen;
mod widen;

mod repairs;

mod precautions;

mod ignored;
pub(crate) mod promote;

pub(crate) mod select;
