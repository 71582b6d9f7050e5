//! What is known about the functions of the C and C++ libraries, by name.

mod calls;
pub(super) mod conduct;
pub(super) mod effects;
pub mod formatted;
pub mod handed;
pub mod kept;
pub mod mutexes;
mod row;
