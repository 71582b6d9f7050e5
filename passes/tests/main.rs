//! The passes on bitcode. One executable, so that the crate is linked once.

mod names;
mod passes;
mod taken;
