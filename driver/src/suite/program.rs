//! A test program, and what all runs of it share.

use std::sync::Arc;

use crate::build::gated::{Gated, Subject};
use crate::build::sources::LastRead;
use crate::coverage::Sites;

/// A test program, built with the gate.
pub(super) struct Program {
    pub(super) subject: Arc<Subject>,
    pub(super) gated: Arc<Gated>,
    /// The same for all programs of a suite.
    pub(super) last_read: Arc<LastRead>,
    /// Where its runs leave their coverage.
    pub(super) sites: Option<Sites>,
}
