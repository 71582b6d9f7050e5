//! The public Rust API of every release still holds, or this does not compile. `scripts/api-snapshot.py` writes the code.
//!
//! It calls each function with its released signature, matches each type with all its fields and variants, and requires its traits.
//! To mend a failure, restore the item in its crate's `compat` module.
#![allow(warnings, clippy::all, clippy::pedantic, clippy::nursery, reason = "generated code that is never run")]

// The first file also has the release before it, 3439b30.
include!("74368fe.rs.in");
include!("6b490c0e.rs.in");
include!("72ac973e.rs.in");
include!("b2e0a6b0.rs.in");
include!("a3378e9c.rs.in");
