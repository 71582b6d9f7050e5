//! The C11 memory model, operationally: which stores a load may read, and where a store may go in its location's modification order.
//!
//! It is RC11 (Lahav, Vafeiadis, Kang, Hur and Dreyer, *Repairing Sequential Consistency in C/C++11*). There program order and reads-from have
//! no cycle, so each consistent execution can be built one event at a time, and each of its prefixes is consistent.
//!
//! In reading order: `clock`; `happens_before`; the `history` of each location, which gives coherence; `total_order`, the rule for `seq_cst`;
//! `past`, which tells the choices that another interleaving covers; and `model`, which performs operations.

mod clock;
pub(crate) mod happens_before;
mod history;
mod model;
mod past;
mod total_order;

pub(crate) use clock::Clock;
pub use happens_before::Link;
pub use history::{HISTORY, MISSES, StoreId};
pub use model::{Action, Atomic, Choices, Memory, Missed};
pub use total_order::HORIZON;
