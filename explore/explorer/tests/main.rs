//! The strategies on abstract programs, and the stored files of a search. One executable, so that the crate is linked once.

mod agreement;
mod counts;
mod exit_block;
mod guided;
mod memory;
mod parts;
mod samplers;
mod stored;
mod strategies;
