//! The step before `harden` and `fix`: the races that ThreadSanitizer has reported become repairs.

use std::path::{Path, PathBuf};

use crate::render::{self, Detail};
use crate::terminal::progress;

/// The option that names the logs.
#[derive(clap::Args)]
pub(crate) struct RaceReports {
    /// Repair the data races in this log of ThreadSanitizer, of at most 64 MiB; repeatable
    #[arg(long, value_name = "FILE", conflicts_with = "paper")]
    race_report: Vec<PathBuf>,
}

impl RaceReports {
    /// Stores the repairs, and says which races got none.
    pub(super) fn repair(&self, program: &Path, detail: Detail) -> anyhow::Result<()> {
        if !self.race_report.is_empty() {
            let reported = progress::shown(|observer| driver::load::read_race_reports(program, &self.race_report, observer))?;
            render::load::show_reported(&reported, detail);
        }
        Ok(())
    }
}
