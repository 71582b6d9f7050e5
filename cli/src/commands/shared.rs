//! The options that `check`, `test`, `fix` and `api` share. Each command says in its own help what `--timeout` and `-j` apply to.

use std::path::PathBuf;
use std::time::Duration;

use driver::{Failure, MaxStall, SearchSettings, suite};
use model::memory::MemoryModel;

use crate::options;
use crate::terminal::interruption;

/// The limits of a search, and what counts as a failure.
#[derive(clap::Args)]
pub(super) struct Search {
    /// Stop after this time
    #[arg(help_heading = "Search", long, value_name = "SECONDS", value_parser = options::seconds)]
    pub(super) timeout: Option<Duration>,
    /// End each search after N schedules
    #[arg(help_heading = "Search", long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    pub(super) max_schedules: Option<u64>,
    /// Treat an execution as hung after this time without a step
    #[arg(help_heading = "Search", long, value_name = "SECONDS", default_value = options::step_timeout(), value_parser = options::seconds)]
    pub(super) step_timeout: Duration,
    /// Use N processors
    #[arg(help_heading = "Search", short = 'j', long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=1024))]
    pub(super) jobs: Option<u16>,
    /// Seed the random choices
    #[arg(help_heading = "Search", long, value_name = "S", default_value_t = 0)]
    pub(super) seed: u64,
    /// Count data races as failures
    #[arg(help_heading = "What to check", long)]
    pub(super) races: bool,
    /// Let atomic loads return the last store (sc), or any that C11 allows (c11) [default: sc, plus a short c11 search if the program uses weaker orders]
    #[arg(help_heading = "What to check", long, value_name = "MODEL", value_parser = options::memory_model)]
    pub(super) memory_model: Option<MemoryModel>,
    /// Stall a thread for at most this long, so that another's sleep or timeout ends first [default: 10]
    #[arg(help_heading = "What to check", long, value_name = "SECONDS|none", value_parser = max_stall)]
    pub(super) max_stall: Option<MaxStall>,
}

impl Search {
    /// For `fix`.
    pub(super) fn settings(&self) -> SearchSettings {
        SearchSettings {
            memory_model: self.memory_model.unwrap_or_default(),
            seed: self.seed,
            max_schedules: self.max_schedules,
            max_stall: self.max_stall.unwrap_or_default(),
            races: self.races,
            step_timeout: Some(self.step_timeout),
            jobs: self.jobs.map(usize::from),
        }
    }

    /// For `test` and `api`. An option that was not given keeps its value.
    pub(super) fn set(&self, options: &mut suite::Options) {
        (options.seed, options.max_schedules, options.races) = (self.seed, self.max_schedules, self.races);
        (options.timeout, options.step_timeout) = (self.timeout.unwrap_or(options.timeout), self.step_timeout);
        (options.max_stall, options.stalls_scenarios) = (self.max_stall.unwrap_or_default(), self.max_stall.is_some());
        (options.memory_model, options.jobs) = (self.memory_model.unwrap_or_default(), self.jobs.map_or(options.jobs, usize::from));
        options.stop = interruption::requested;
    }
}

fn max_stall(text: &str) -> Result<MaxStall, &'static str> {
    let limit = if text == "none" { Some(MaxStall::NONE) } else { options::seconds(text).ok().and_then(MaxStall::new) };
    limit.ok_or("neither a number of seconds from 0.01 to 3600, nor `none`")
}

/// The report files.
#[derive(clap::Args, Default)]
pub(super) struct Reports {
    /// Also write the results as JSON
    #[arg(help_heading = "Report", long, value_name = "FILE")]
    pub(super) json: Option<PathBuf>,
    /// Also write the results as JUnit XML
    #[arg(help_heading = "Report", long, value_name = "FILE")]
    pub(super) junit: Option<PathBuf>,
    /// Also write the bugs as a SARIF log
    #[arg(help_heading = "Report", long, value_name = "FILE")]
    pub(super) sarif: Option<PathBuf>,
    /// Also write the bugs as an HTML page
    #[arg(help_heading = "Report", long, value_name = "FILE")]
    pub(super) html: Option<PathBuf>,
}

impl Reports {
    fn files(&self) -> [&Option<PathBuf>; 4] {
        [&self.json, &self.junit, &self.sarif, &self.html]
    }

    /// Call it before the work.
    pub(super) fn refuse_unwritable(&self) -> Result<(), Failure> {
        self.files().into_iter().flatten().try_for_each(|path| driver::refuse_unwritable(path))
    }

    /// Writes the SARIF log and the HTML page of a search. If one fails, the other is still written.
    pub(super) fn write_bugs(&self, subject: impl Fn() -> report::Subject) -> Result<(), Failure> {
        let sarif = self.sarif.iter().try_for_each(|path| driver::write(path, report::sarif(&subject(), &Default::default()).as_bytes()));
        sarif.and(self.html.iter().try_for_each(|path| driver::write(path, report::page(&subject(), &Default::default(), None).as_bytes())))
    }
}

/// The reports of `test` and `api`, which measure coverage too.
#[derive(clap::Args)]
pub(super) struct SuiteReports {
    #[command(flatten)]
    reports: Reports,
    /// Show which locks, atomics and shared writes ran concurrently, and rank suspects
    #[arg(help_heading = "Report", long)]
    coverage: bool,
    /// Also write the coverage as an LCOV tracefile; implies --coverage
    #[arg(help_heading = "Report", long, value_name = "FILE")]
    lcov: Option<PathBuf>,
}

impl SuiteReports {
    pub(super) fn set(&self, options: &mut suite::Options) {
        [options.json, options.junit, options.sarif, options.html] = self.reports.files().map(Clone::clone);
        (options.coverage, options.lcov) = (self.coverage, self.lcov.clone());
    }
}
