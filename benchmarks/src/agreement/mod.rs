//! Differential test of the engine: searches of a compiled random program must agree with brute force on its model.
//!
//! `source` encodes programs for the interpreter and as C, `outcome` describes results, `search` runs the engine's searches, and `compare`
//! does all this for many programs.

pub mod compare;
pub mod outcome;
pub mod search;
pub mod source;
