//! C and C++ source as syntax trees, and edits of it.
//!
//! Tree-sitter cannot see through the preprocessor, so clang's preprocessor says which lines are compiled and what the project's macros are.

pub mod tree;

pub mod preprocessed;

pub(crate) mod file;

pub(crate) mod item;

pub(crate) mod run;

pub(crate) mod declarations;

pub(crate) mod conditions;

pub(crate) mod edits;

pub(crate) mod render;

pub(crate) mod c89;

pub(crate) mod revert;
