//! The language from its text on. Each formalism is compared with a brute-force oracle on random formulas and traces; the oracles follow
//! the textbook definitions and share no code with the monitors.

mod errors;
mod regular;
mod rules;
mod slicing;
mod support;
mod temporal;
