//! What one exploration is given.

use std::ffi::OsString;

use explorer::target::setup::Setup;
use explorer::target::watch::Limits;

use crate::base::event::Observer;
use crate::build::gated::{Gated, Subject};

/// What to explore, and how.
#[derive(Clone, Copy)]
pub(crate) struct Task<'a> {
    /// The program.
    pub(crate) subject: &'a Subject,
    /// Which build of it.
    pub(crate) gated: &'a Gated,
    /// Its arguments.
    pub(crate) arguments: &'a [OsString],
    /// What is asked of the engine.
    pub(crate) setup: &'a Setup,
    /// How long to wait.
    pub(crate) limits: Limits,
    /// Where progress goes.
    pub(crate) observer: Observer<'a>,
}
