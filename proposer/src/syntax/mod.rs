//! C and C++ source as syntax trees, and edits of it.
//!
//! Tree-sitter cannot see through the preprocessor, so clang's preprocessor says which lines are compiled and what the project's macros are.

pub mod tree;

pub mod preprocessed;

pub(crate) mod file;

pub(crate) mod item;

pub(crate) mod declarations;

pub(crate) mod run;

pub(crate) mod facts;

pub(crate) mod edits;

pub(crate) mod revert;
