//! The table of uses: for each global and field its accesses, with their modes, held mutexes and phases.
//!
//! It is made once, and all that looks for the other users of some data asks it: missing locks, siblings, globals without a mutex, the
//! parties of a load, collisions and `[[ignore]]`.

pub(crate) mod effects;

pub(crate) mod row;

pub(crate) mod table;

pub(crate) mod users;
