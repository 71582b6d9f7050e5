//! Detects system calls whose effects the model does not cover, so that the result can say so. Nothing here knows `Engine`.

mod memory_twice;
mod own_files;
mod own_state;
pub(crate) mod unseen;
