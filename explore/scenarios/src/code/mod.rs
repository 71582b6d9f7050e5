//! The C and C++ of tests: the interpreter that runs any scenario of a type, and the plain test of one.

mod support;

mod statement;

pub mod interpreter;

pub mod protocol;

pub mod compiled;
pub mod test;

pub mod table;

pub mod written;

pub mod draft;

pub use support::{SUPPORT_NAME, support};
