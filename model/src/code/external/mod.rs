//! What code outside the program does, as far as we know it. One table, `tables/calls.rs`, serves every stage: memory touched,
//! synchronization, blocking, effects on pointers, and attributes. A stage that needs another fact adds an attribute, not a list of names.
//!
//! Which functions take formats is in `formatted`, and what a format says in `format`.
//! What else functions do with pointers that they are handed is in `handed`; only exploration asks for that. To recording and inference, an external
//! function that is not in the table touches nothing of the program's.

mod argument;
mod attribute;
mod effect;
mod symbol;

pub mod format;

mod tables;

pub use attribute::Attribute;
pub use effect::{Blocking, External, Length, PointerEffect, Range, SyncOp};
pub use symbol::plain;
pub use tables::conduct::*;
pub use tables::effects::*;
pub use tables::{formatted, handed, kept, mutexes};

/// The function by which a thread allows its cancellation at any instruction.
pub const SETS_CANCEL_TYPE: &str = "pthread_setcanceltype";
