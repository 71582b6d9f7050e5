//! The facts of a translation unit (`proposer::facts`) and the API of a type (`scenarios::declarations`), from libclang.
//!
//! libclang is loaded at run time from `LIBCLANG_PATH`, in the process `atomfix-passes`, so only patches and `atomfix api` need it.
#![forbid(unsafe_code)]

mod describe;

mod unit;

mod api;

pub use api::answer;
pub use unit::{ClangError, facts, version};
