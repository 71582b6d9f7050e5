//! Damages right patches mechanically, and counts the wrong ones that `fix --try` refuses. A client that it never sees tells which are wrong.

mod damage;
mod run;
mod subject;

pub use run::{Options, run};
