//! Finds data races in the regions of precautions, and promotes the lock that has one.
//!
//! A thread that stands next to a plain access, and synchronizes with nobody, sees that memory change only in a data race. This is the
//! method of Erickson, Musuvathi, Burckhardt and Olynyk, "Effective Data-Race Detection for the Kernel". The injected lock would prevent
//! the race, so a watched call lingers just outside it:
//!
//! | where | at the memory that it | a change is a *collision* |
//! |---|---|---|
//! | *head*: before it acquires | expects to access, as an earlier watched call did | if it then does, before it synchronizes |
//! | *tail*: after it releases | has accessed since it last synchronized | always |
//!
//! `trail` keeps those accesses, `linger` compares their memory, and `hooks` has the entry points. `budget::looks` decides when calls are watched.
//! Not seen: an access between two synchronizations of one region, and a race in which the other thread only reads.

pub mod hooks;
mod linger;
mod trail;
