//! Mutates correct patches, and counts the wrong ones that `fix --try` refuses. A client hidden from the judge decides which are wrong.

mod damage;
mod run;
mod subject;

pub use run::{Options, run};
