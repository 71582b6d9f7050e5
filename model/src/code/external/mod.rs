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
pub use effect::PointerEffect;
pub use effect::{Blocking, External, Length, Range, SyncOp};
pub use symbol::plain;
pub use tables::conduct::{
    Unseen, ends_the_process, is_of_libraries, is_quick, may_throw, raw_call_waits, sets_signal_handler, starts_no_thread, unseen,
};
pub use tables::conduct::{changes_a_string, serves_a_container};
pub use tables::effects::{gives_back, lookup};
pub use tables::effects::{has, has_any, is_listed, mutex_operation, names_with, pointer_effects};
pub use tables::mutexes;
pub use tables::{formatted, handed, kept};

/// The function by which a thread allows its cancellation at any instruction.
pub const SETS_CANCEL_TYPE: &str = "pthread_setcanceltype";
