//! Detects system calls whose effects the model does not cover, so that the result can say so.

mod memory_twice;
pub(crate) mod own_files;
pub(crate) mod own_state;
pub(crate) mod unseen;
