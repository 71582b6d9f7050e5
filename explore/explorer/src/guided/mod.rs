//! Searches that are guided by where threads are in the source: in changed code, in trusted code, or at a data race.

mod aim;
mod guidance;
mod ordered;
mod priority;
mod stacks;
mod trust;

pub use crate::base::marks::{Locate, Marks};
pub use aim::Spot;
pub use guidance::{Guidance, MOST_SITES};
pub use ordered::Ordered;
pub use priority::{Keep, Order, Priority, Reach};
pub use stacks::{Calls, Impact, Site, Stacks};
