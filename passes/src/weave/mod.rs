//! Inserts the events of properties (`model::weave`).
//!
//! `survey` and `layouts` read all units first. `names` and `fields` name functions and accesses, `select` matches pointcuts against
//! those, and `insert` adds the calls. A function of the program has its events in its body, so indirect and virtual calls have them too;
//! a function of a library has them at its direct calls.

mod fields;
mod insert;
pub(crate) mod layouts;
pub(crate) mod names;
mod select;
mod survey;

pub(crate) use insert::Inserter;
pub(crate) use select::Weaver;
pub(crate) use survey::Survey;
