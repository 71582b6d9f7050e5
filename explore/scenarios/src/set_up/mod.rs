//! How the project's tests and examples make an object.

mod tokens;

mod slice;

pub use slice::{SetUp, of_module, set_ups};
