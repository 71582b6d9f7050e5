//! Exploration by maximal causality (Luo, "Testing, Runtime Verification, and Analysis of Concurrent Programs", chapter 4).
//!
//! Executions in which every thread reads the same values are one *class*. A solver reorders the events of a known class into a prefix
//! that ends with a read of another value, and that no known class contains. Running it gives a new class.
//!
//! The search is complete. Take any execution outside the known classes, and its longest prefix that a known class contains. In that class,
//! the next event either read another value or had not run yet. The solver is asked for both cases, so it finds that prefix. The thesis
//! tries each read with each value only once, which misses combinations: if two independent reads both see 0 at first, it never asks for
//! both to see 1.

mod formula;

mod layout;

mod class;

mod encode;

mod properties;

mod search;

pub use formula::{Answer, Formula, Solver};
pub use search::{Gaps, MOST_EVENTS, Properties, Search, Step};
