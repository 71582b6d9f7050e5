//! Locks that are keyed by an address: object locks, and reservations of the program's mutexes.
//!
//! A hold is an `entry` in its thread's record, and lasts until the thread's last `scope` of the plan's lock closes. For objects, a
//! `permit` per 64-byte line says who may add an entry, and `objects` transfers permits. For mutexes,
//! `pins` decides which ones are reserved, and `takers` lists the threads that reserve one without locking it.

pub mod objects;
pub mod permit;
pub mod takers;
