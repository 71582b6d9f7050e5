//! Which of the program's own mutexes are held where, by its code. All sources and mechanisms ask here.

pub(crate) mod paths;
mod stripes;

pub(crate) mod builders;
pub(crate) mod locking;

pub(crate) mod classes;

pub(crate) mod holds;

pub(crate) mod guard;
pub(crate) mod inversions;
pub(crate) mod set_up;

pub(crate) mod callbacks;

mod unshared;
