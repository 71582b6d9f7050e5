//! The papers' examples, and stored traces. One executable, so that the crate is linked once.

mod papers;
mod stored;
