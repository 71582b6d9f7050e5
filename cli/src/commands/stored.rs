//! The step before `infer` and `harden`: failures that `check` and `test` have stored become repairs.

use crate::render;
use crate::render::summary::Summary;
use crate::terminal::progress;

/// The option that turns it off.
#[derive(clap::Args)]
pub(crate) struct Stored {
    /// Do not run the program: neither to repair the failures that `check` and `test` have stored, nor to try the hardened file
    #[arg(long)]
    pub(super) no_experiments: bool,
}

impl Stored {
    /// Stores the repairs, and prints them.
    pub(super) fn repair(&self, out: &mut Summary, options: &driver::infer::Options) -> anyhow::Result<()> {
        if !self.no_experiments {
            render::infer::show_repaired(
                out,
                options,
                &progress::shown(|observer| driver::repair::repair_stored(options, || false, observer))?,
            );
        }
        Ok(())
    }
}
