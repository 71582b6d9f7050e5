//! Finds data races in the regions of precautions, and promotes the lock that has one.
//!
//! A thread that stands next to a plain access, and synchronizes with nobody, sees that memory change only in a data race. This is the
//! method of Erickson, Musuvathi, Burckhardt and Olynyk, "Effective Data-Race Detection for the Kernel". The injected lock would prevent
//! the race, so a watched call lingers just outside it:
//!
//! | where | a *collision* is |
//! |---|---|
//! | *head*: before it acquires | another thread's write to memory that it then accesses, before it synchronizes |
//! | *tail*: after it releases | another thread's conflicting access to memory that it has accessed since it last synchronized |
//!
//! Threads in watched regions report their accesses. The writes of other code show as changed values.
//!
//! `trail` keeps those accesses, `linger` compares their memory, a `post` belongs to the watching thread, and `hooks` has the entry points.
//! `budget::looks` decides when calls are watched.
//! An access between two calls of unknown code is in neither, so `sharing` gives weaker evidence for those. Not seen: a read outside of watched regions.

pub mod hooks;
mod linger;
mod marks;
mod objects;
mod post;
mod sharing;
mod trail;
