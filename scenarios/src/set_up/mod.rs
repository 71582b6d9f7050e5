//! How the project's tests and examples make an object.

mod tokens;

mod slice;

pub use slice::{SetUp, set_ups};
