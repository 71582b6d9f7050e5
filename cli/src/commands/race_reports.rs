//! The step before `harden` and `fix`: the bugs that another tool or a hardened program has logged become repairs.

use std::path::PathBuf;
use std::time::Duration;

use crate::render;
use crate::render::summary::Summary;
use crate::terminal::{interruption, progress};

/// How long `harden` overlaps the reported calls.
pub(super) const OVERLAPPING: Duration = Duration::from_secs(30);

/// The option that names the logs.
#[derive(clap::Args)]
pub(crate) struct RaceReports {
    /// Repair the bugs in this output of a sanitizer, Helgrind, gdb or a hardened program; repeatable
    #[arg(long, value_name = "FILE", conflicts_with = "paper")]
    race_report: Vec<PathBuf>,
}

impl RaceReports {
    /// Stores the repairs, and says which races got none. With a `time`, the tests also overlap the reported calls.
    pub(super) fn repair(&self, out: &mut Summary, options: &driver::infer::Options, time: Option<Duration>) -> anyhow::Result<()> {
        if !self.race_report.is_empty() {
            let reported = progress::shown(|observer| driver::fix::load::read_race_reports(options, &self.race_report, observer))?;
            let overlap = |time| progress::shown(|observer| reported.overlap(options, time, interruption::requested, observer));
            render::load::show_reported(out, &reported, &time.map(overlap).transpose()?.unwrap_or_default());
        }
        Ok(())
    }
}
