//! Litmus tests for the memory model: their text (`program`), a `catalog` and random ones (`generate`), the outcomes that the axioms allow
//! (`oracle`), those that a search finds in the model (`machine`), and the same tests in C (`source`).

mod catalog;
mod generate;
mod machine;
mod oracle;
mod program;
mod source;

pub use catalog::{Test, catalog};
pub use generate::random;
pub use machine::explore;
pub use oracle::{Allowed, allowed};
pub use program::{Litmus, Outcome};
pub use source::source;
