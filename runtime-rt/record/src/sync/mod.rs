//! Lock instances, their names, and happens-before.

pub(crate) mod hold;
pub(crate) mod made;
pub(crate) mod order;
