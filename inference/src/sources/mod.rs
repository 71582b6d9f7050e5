//! What asks for locks: the profile's pairs with the constraints, the program's locking discipline, and witnesses. Each makes claims.

pub(crate) mod pairs;

pub(crate) mod discipline;
pub(crate) mod witnesses;
