//! Finds tests: the commands that a build system runs, and the cases of a test framework within each.

mod automake;
mod case;
mod ctest;
mod frameworks;
mod meson;
mod neighbors;
pub(super) mod pytest;
pub(super) mod scripts;
pub(super) mod served;
mod systems;

pub(crate) use case::{Case, LISTING, Ran};
pub(crate) use frameworks::Framework;
pub(super) use neighbors::{neighbors, suite_of};
pub(super) use systems::{commands, may_have_fixtures};
