//! Adds the code that looks for data races in the regions of precautions (`model::watch`).
//!
//! `survey` tags each unit's accesses before anything is inserted, and chooses the callees that get a *watched copy*. `notes` makes code
//! report its accesses and its synchronization, and `regions` has a region begin and end a watched call.

mod notes;
mod records;
mod regions;
mod survey;

pub(super) use notes::{SUFFIX, drop_notes_of_locals};
pub(super) use records::{is_newcomer, record_of};
pub(crate) use regions::add_watches;
pub(crate) use survey::{Survey, Watched, choose};
