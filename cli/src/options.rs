//! Options that several commands share, and the parsers of option values.

use std::path::{Path, PathBuf};
use std::time::Duration;

use driver::check::Method;
use explorer::parts::campaign::Shard;
use explorer::protocol::setup::Driver;
use explorer::select::config::Name;
use explorer::systematic::iterative::Preemptions;
use inference::{Budget, Config, Optimization, Optimizations, Thresholds};
use model::memory::MemoryModel;

/// The variable that stands for `--no-sandbox`.
pub(crate) const NO_SANDBOX: &str = "ATOMFIX_NO_SANDBOX";
/// The same for `--allow-services`.
pub(crate) const ALLOW_SERVICES: &str = "ATOMFIX_ALLOW_SERVICES";

/// What a user may choose about the plan, in `infer` and `harden`.
#[derive(clap::Args)]
#[command(next_help_heading = "Inference")]
pub(crate) struct Choices {
    /// Also use this profile: a folder PROGRAM.atomfix, or a build folder profiled with --project; repeatable
    #[arg(long, value_name = "DIR")]
    profile: Vec<PathBuf>,
    /// Read settings from this file [default: the nearest atomfix.toml]
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Pause precautions that add more than this to the run time; repairs are always on [default: 5]
    #[arg(long, value_name = "PERCENT", value_parser = percent, conflicts_with = "paper")]
    max_overhead: Option<f64>,
    /// Use the paper's rules: one interleaving in a passing run drops a pair, and only certified pairs are enforced
    #[arg(long)]
    paper: bool,
    /// Skip pairs that were observed fewer than N times
    #[arg(long, value_name = "N", default_value_t = 1)]
    support: u64,
    /// Skip pairs with a lower confidence score (50: no interleaving opportunity was observed)
    #[arg(long, value_name = "PERCENT", default_value_t = 0, value_parser = clap::value_parser!(u64).range(0..=99))]
    confidence: u64,
    /// Skip a lock whose operations would exceed this share of all memory accesses [default: no such limit; 2 with --paper]
    #[arg(long, value_name = "PERCENT", value_parser = percent)]
    budget: Option<f64>,
    /// Disable a lock optimization: releases, acquisitions, loops or sequences
    #[arg(long = "no-opt", value_name = "NAME")]
    no_opt: Vec<Optimization>,
    /// Treat this function (by linkage name) as blocking, and release locks before calling it; repeatable
    #[arg(long, value_name = "FUNCTION")]
    blocking: Vec<String>,
    #[command(flatten)]
    correlation: SetChoices,
}

impl Choices {
    /// The same, for inference.
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "from 0 to 10000, as the parser makes sure")]
    pub(crate) fn options(self, program: PathBuf) -> driver::infer::Options {
        let variable_budget = self.budget.map(|share| Budget { per_mille: (share * 10.0).round() as u64, ..Budget::default() });
        let optimizations = Optimizations::default().without(self.no_opt.iter().copied());
        let (support, confidence, correlation) = (self.support, self.confidence, self.correlation.thresholds());
        let config =
            Config { support, confidence, budget: variable_budget.unwrap_or_default(), correlation, optimizations, ..Config::default() };
        let defaults = inference::Options::default();
        let repair = inference::Options {
            variable_budget,
            set_support: self.correlation.set_support.unwrap_or(defaults.set_support),
            set_confidence: self.correlation.set_confidence.unwrap_or(defaults.set_confidence),
            config,
            ..defaults
        };
        driver::infer::Options {
            program,
            profiles: self.profile,
            config: self.config,
            max_overhead: self.max_overhead,
            repair,
            paper: self.paper,
            blocking: self.blocking,
        }
    }
}

/// Where `profile`, `infer` and `harden` write their result for programs.
#[derive(clap::Args)]
pub(crate) struct Json {
    /// Also write the result as JSON
    #[arg(long, value_name = "FILE")]
    json: Option<PathBuf>,
}

impl Json {
    /// Before the work.
    pub(crate) fn prepare(&self) -> Result<(), driver::Failure> {
        self.json.as_deref().map_or(Ok(()), driver::refuse_unwritable)
    }

    /// After it.
    pub(crate) fn write(&self, result: impl FnOnce() -> serde_json::Value) -> Result<(), driver::Failure> {
        write_json(self.json.as_deref(), result)
    }
}

/// Writes one result in the envelope of all our reports, if a file is named.
pub(crate) fn write_json(path: Option<&Path>, result: impl FnOnce() -> serde_json::Value) -> Result<(), driver::Failure> {
    let Some(path) = path else { return Ok(()) };
    driver::write(path, format!("{:#}\n", serde_json::json!({ "schema": 1, "results": [result()] })).as_bytes())
}

/// When variables count as correlated.
#[derive(clap::Args)]
#[command(next_help_heading = "Correlated variables")]
pub(crate) struct SetChoices {
    /// Require that the variables were accessed together at least N times [default: 1; 3 with --paper]
    #[arg(long, value_name = "N")]
    set_support: Option<u64>,
    /// Require that this share of the accesses to each variable is close to an access to the other [default: 0; 60 with --paper]
    #[arg(long, value_name = "PERCENT", value_parser = clap::value_parser!(u64).range(..=100))]
    set_confidence: Option<u64>,
}

impl SetChoices {
    /// The same, for inference.
    pub(crate) fn thresholds(&self) -> Thresholds {
        let defaults = Thresholds::default();
        Thresholds {
            support: self.set_support.unwrap_or(defaults.support),
            confidence: self.set_confidence.unwrap_or(defaults.confidence),
            ..defaults
        }
    }
}

fn percent(text: &str) -> Result<f64, String> {
    text.parse().ok().filter(|share| (0.0..=1000.0).contains(share)).ok_or_else(|| "not a number of per cent from 0 to 1000".to_owned())
}

/// Reads a number of seconds.
pub(crate) fn seconds(text: &str) -> Result<Duration, String> {
    let seconds = text.parse().ok().and_then(|seconds| Duration::try_from_secs_f64(seconds).ok());
    seconds.filter(|seconds| !seconds.is_zero()).ok_or_else(|| "not a number of seconds above 0".to_owned())
}

/// The default of `--step-timeout`, as the help shows it.
pub(crate) fn step_timeout() -> &'static str {
    static SECONDS: std::sync::LazyLock<String> = std::sync::LazyLock::new(|| driver::check::STEP_TIMEOUT.as_secs_f64().to_string());
    &SECONDS
}

/// Reads `I/N`.
pub(crate) fn shard(text: &str) -> Result<Shard, String> {
    let numbers = text.split_once('/').and_then(|(index, of)| Some((index.parse::<u32>().ok()?, of.parse::<u32>().ok()?)));
    let (index, of) = numbers.ok_or("not of the form I/N")?;
    if of == 0 || of > 10_000 {
        return Err("there can be 1 to 10000 shards".to_owned());
    }
    if (1..=of).contains(&index) { Ok(Shard { index, of }) } else { Err(format!("there are shards 1 to {of}")) }
}

/// The value of `check --strategy`.
#[derive(Clone, Copy)]
pub(crate) struct Strategy {
    pub(crate) name: Name,
    /// `bfs` is `unpruned` in another order.
    pub(crate) breadth_first: bool,
    /// Takes the place of `name`.
    pub(crate) method: Option<Method>,
}

pub(crate) fn strategy(text: &str) -> Result<Strategy, String> {
    let breadth_first = text == "bfs";
    let method = Method::ALL.into_iter().find(|method| method.name() == text);
    let name = match method {
        Some(_) => Name::Portfolio,
        None if breadth_first => Name::Unpruned,
        None => text.parse().map_err(|error| format!("{error}, bfs, {}", Method::ALL.map(Method::name).join(", ")))?,
    };
    Ok(Strategy { name, breadth_first, method })
}

pub(crate) fn preemptions(text: &str) -> Result<Preemptions, String> {
    if text == "none" {
        return Ok(Preemptions::Unlimited);
    }
    text.parse().map(Preemptions::AtMost).map_err(|_| "neither a number nor `none`".to_owned())
}

pub(crate) fn driver(text: &str) -> Result<Driver, String> {
    Driver::from_word(text).ok_or_else(|| "no such driver; there are auto, restore, fork, exec".to_owned())
}

/// A memory model, by its name.
pub(crate) fn memory_model(text: &str) -> Result<MemoryModel, &'static str> {
    match text {
        "sc" => Ok(MemoryModel::Sequential),
        "c11" => Ok(MemoryModel::C11),
        _ => Err("no memory model has this name; there are sc and c11"),
    }
}

#[cfg(test)]
mod tests;
