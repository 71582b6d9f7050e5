//! Builds a kernel and its FIXED variant, and for each seed takes a fresh profile, hardens, and explores both builds. Nothing is retried.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::time::Duration;

use anyhow::Result;
use model::plan::Class;
use model::report::{Build, CheckResult, Coverage, Outcome, Report};

use crate::child::Child;
use crate::expect::{Kernel, Search};
use crate::session;
use crate::verdict::{LEAST_SAMPLE, result};

/// How thoroughly kernels are examined.
#[derive(Clone, Debug)]
pub struct Settings {
    /// Runs of the untouched program, for its pass rate.
    pub plain_runs: u32,
    /// Runs of one profile.
    pub profile_runs: u32,
    /// The seed of the first profile; each further one adds 1000.
    pub seed: u64,
    /// How many profiles are taken.
    pub seeds: u64,
    /// The longest that one command may take.
    pub limit: Duration,
}

impl Default for Settings {
    fn default() -> Self {
        Self { plain_runs: 100, profile_runs: 20, seed: 1, seeds: 3, limit: Duration::from_secs(300) }
    }
}

/// What the chain made of one kernel.
#[derive(Clone, Debug)]
pub struct Scored {
    /// Plain runs that passed, of how many.
    pub passed: (u32, u32),
    /// The FIXED variant's schedules.
    pub fixed: CheckResult,
    /// For each seed, its result or the command that failed.
    pub trials: Vec<Result<Trial, String>>,
    /// For each trial that has a result, the hardened build's schedules: without its precautions, if with them it loses an outcome.
    pub repaired: Vec<CheckResult>,
}

/// What came of one profile.
#[derive(Clone, Debug)]
pub struct Trial {
    /// Pairs that the plan enforces.
    pub pairs: usize,
    /// Locks that the checker switched off.
    pub disabled: usize,
    /// The original's schedules.
    pub original: CheckResult,
    /// The hardened build's schedules.
    pub hardened: CheckResult,
}

/// Takes a kernel through the chain in `folder`, which must be empty.
pub fn score(atomfix: &Path, kernel: &Kernel, folder: &Path, settings: &Settings) -> Result<Scored> {
    let user = User { atomfix, kernel, folder, settings };
    kernel.compile(atomfix, folder, "app", &[])?;
    kernel.compile(atomfix, folder, "fixed", &["-DFIXED"])?;
    let passed = user.plain_runs()?;
    let fixed = result(&user.check("fixed", "--outcomes")?, Build::Original)?;
    let mut repaired = Vec::new();
    let mut trial = |number: u64| -> Result<Trial> {
        let trial = user.trial(settings.seed + 1000 * number)?;
        let loses = trial.hardened.coverage == Coverage::All && !without(&fixed, &trial.hardened).is_empty();
        repaired.push(if loses && let Some(result) = user.without_precautions()? { result } else { trial.hardened.clone() });
        Ok(trial)
    };
    let trials = (0..settings.seeds).map(|number| trial(number).map_err(|error| format!("{error:#}"))).collect();
    Ok(Scored { passed, fixed, trials, repaired })
}

/// What passing executions of one build print and those of another never do.
pub(super) fn without<'a>(one: &'a CheckResult, other: &CheckResult) -> BTreeSet<&'a str> {
    let is_new = |outcome: &&Outcome| !other.outcomes.iter().any(|known| known.identity == outcome.identity);
    one.outcomes.iter().filter(is_new).map(|outcome| outcome.text.trim_end()).collect()
}

/// Someone who types commands in a folder.
struct User<'a> {
    atomfix: &'a Path,
    kernel: &'a Kernel,
    folder: &'a Path,
    settings: &'a Settings,
}

const PLAIN_LIMIT: Duration = Duration::from_secs(10);

impl User<'_> {
    fn atomfix(&self, command: &str) -> Child {
        Child::new(self.atomfix, self.settings.limit).within(self.folder).arg(command)
    }

    fn plain_runs(&self) -> Result<(u32, u32)> {
        let mut passed = 0;
        for _ in 0..self.settings.plain_runs {
            let end = Child::new("./app", PLAIN_LIMIT).within(self.folder).args(&self.kernel.expectation.arguments.check).run()?;
            passed += u32::from(end.status.success());
        }
        Ok((passed, self.settings.plain_runs))
    }

    fn trial(&self, seed: u64) -> Result<Trial> {
        let program = self.folder.join("app");
        session::forget_results(&program)?;
        let profile = self.atomfix("profile").args(["./app", "--runs", &self.settings.profile_runs.to_string()]);
        profile.args(["--seed", &seed.to_string(), "--"]).args(&self.kernel.expectation.arguments.profile).succeed()?;
        self.atomfix("harden").args(["./app", "-o", "app.hard"]).succeed()?;
        let (enabled, disabled): (Vec<_>, Vec<_>) = session::plan(&program)?.locks.into_iter().partition(|lock| lock.enabled);
        let report = self.check("app.hard", "--kept")?;
        Ok(Trial {
            pairs: enabled.iter().map(|lock| lock.pairs.len()).sum(),
            disabled: disabled.len(),
            original: result(&report, Build::Original)?,
            hardened: result(&report, Build::Hardened)?,
        })
    }

    /// The schedules of a build with the repairs of the last plan; `None` if that has no precautions.
    fn without_precautions(&self) -> Result<Option<CheckResult>> {
        let plan = session::plan(&self.folder.join("app"))?;
        if plan.of_class(Class::Precaution).next().is_none() {
            return Ok(None);
        }
        fs::write(self.folder.join("repairs.toml"), toml::to_string(&plan.repairs())?)?;
        self.atomfix("harden").args(["./app", "--plan", "repairs.toml", "-o", "app.repaired"]).succeed()?;
        result(&self.check("app.repaired", "--outcomes")?, Build::Hardened).map(Some)
    }

    fn check(&self, program: &str, option: &str) -> Result<Report> {
        let arguments = &self.kernel.expectation.arguments.check;
        match self.kernel.expectation.search {
            Search::Exhaustive => check(self.atomfix, self.folder, program, self.settings.limit, option, arguments),
            Search::Sampled => {
                // The bound also counts executions that are abandoned as redundant.
                let check = self.atomfix("check").arg(format!("./{program}")).args(["--max-schedules", &(2 * LEAST_SAMPLE).to_string()]);
                check.args(["--until-failure", "--outcomes"]).explore(&self.folder.join("report.json"), arguments)
            }
        }
    }
}

/// Explores a program of `folder` completely, and reads the report.
///
/// # Errors
/// When `check` neither finds a failure nor finds none, or writes no report that can be read.
pub(crate) fn check(atomfix: &Path, folder: &Path, program: &str, limit: Duration, option: &str, arguments: &[String]) -> Result<Report> {
    let json = format!("{program}.json");
    let seconds = limit.as_secs().to_string();
    let child = Child::new(atomfix, limit * 3).within(folder).arg("check").arg(format!("./{program}"));
    let child = child.args(["--strategy", "dfs", "--preemptions", "none", "--timeout", &seconds, "--json", &json]);
    child.args([option, "--"]).args(arguments).run()?.concluded()?.report(&folder.join(&json))
}
