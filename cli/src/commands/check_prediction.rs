//! The options of `atomfix check` for strategies that predict.

use std::path::PathBuf;
use std::time::Duration;

use driver::Failure;
use driver::check::{Method, Prediction, Units};

use crate::options;

#[derive(clap::Args)]
#[command(next_help_heading = "Prediction")]
pub(super) struct Choices {
    /// Expect atomicity of each function call, or only of the profile's atomic pairs [default: functions]
    #[arg(long, value_name = "functions|profile", value_parser = units)]
    units: Option<Units>,
    /// Save the first observed trace
    #[arg(long, value_name = "FILE")]
    save_trace: Option<PathBuf>,
    /// Predict from this saved trace alone
    #[arg(long, value_name = "FILE", conflicts_with = "save_trace")]
    trace: Option<PathBuf>,
    /// With mcr, give up a query to z3 after this time [default: 10]
    #[arg(long, value_name = "SECONDS", value_parser = options::seconds)]
    solver_timeout: Option<Duration>,
    /// Explore a server under its own clients: the command after `--` starts both, and checks the responses. With assetfuzzer, pause real threads instead
    #[arg(help_heading = "Search", long, requires = "arguments", conflicts_with_all = [
        "units", "save_trace", "trace", "preemptions", "driver", "max_steps", "step_timeout", "races", "spurious", "kept", "against",
        "outcomes", "reads_from", "require_complete", "jobs", "checkpoint", "slurm", "changed_since", "trust", "memory_model", "max_stall",
    ])]
    pub(super) swap: bool,
}

fn units(text: &str) -> Result<Units, &'static str> {
    match text {
        "functions" => Ok(Units::Functions),
        "profile" => Ok(Units::Profile),
        _ => Err("neither `functions` nor `profile`"),
    }
}

impl Choices {
    /// An option that the strategy would ignore is an error.
    pub(super) fn of(self, method: Option<Method>) -> Result<Option<Prediction>, Failure> {
        let given = [("--units", self.units.is_some()), ("--trace", self.trace.is_some()), ("--save-trace", self.save_trace.is_some())];
        if let Some((option, _)) = given.iter().find(|(_, is_given)| *is_given && !method.is_some_and(Method::has_candidates)) {
            return Err(Failure::usage(
                format!("{option}: this strategy does not use it"),
                "choose predict, penelope, assetfuzzer or racefuzzer",
            ));
        }
        if self.solver_timeout.is_some() && method != Some(Method::Causal) {
            return Err(Failure::usage("--solver-timeout: this strategy has no solver", "add `--strategy mcr`"));
        }
        Ok(method.map(Prediction::from).map(|defaults| Prediction {
            units: self.units.unwrap_or_default(),
            trace: self.trace,
            save_trace: self.save_trace,
            solver_timeout: self.solver_timeout.unwrap_or(defaults.solver_timeout),
            ..defaults
        }))
    }
}
