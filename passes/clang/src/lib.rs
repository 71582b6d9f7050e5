//! The facts of a translation unit (`proposer::facts`), from libclang.
//!
//! libclang is loaded at run time from `LIBCLANG_PATH`, in the process `atomfix-passes`, so only patches need it.
#![forbid(unsafe_code)]

mod describe;

mod unit;

pub use unit::{ClangError, facts, version};
