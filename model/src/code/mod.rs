//! The program as the passes extract it, and what is known of library functions.

pub mod call_stack;
pub mod external;
pub(crate) mod listing;
pub mod operation;
pub mod pointer;
pub mod program;
pub mod range;
pub mod rust;
