//! Pointer analysis: what a pointer may point to, which function an indirect call reaches, and which lock a wrapper takes.

pub(crate) mod analyzed;
mod endless;
mod indirect;
pub(crate) mod origin;
pub mod points_to;
mod together;
mod wrapper;
