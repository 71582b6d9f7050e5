//! Times a workload on the original and on a hardened build, side by side.

use std::ffi::{OsStr, OsString};
use std::fs;
use std::path::Path;
use std::time::Duration;

use explorer::runner::surroundings::Surroundings;
use model::observation::Baseline;
use model::program::Program;
use profiler::run::{Ending, Execution, Output, Statuses, Stop, Timed, execute};
use profiler::signals::Interrupt;
use sandbox::Network;

use crate::base::error::Failure;
use crate::base::stdin;
use crate::project::Project;
use crate::project::swapped::swapped;
use crate::workload::statuses;

/// Runs of each build.
const ROUNDS: usize = 5;
/// A shorter workload mostly measures the start of a process.
const SHORTEST: Duration = Duration::from_millis(50);
/// The time limit of one run.
const LONGEST: Duration = Duration::from_secs(3600);

/// What to time.
#[derive(Clone, Debug, Default)]
pub struct Workload {
    /// The program's arguments; with `swap`, a command and its arguments.
    pub arguments: Vec<OsString>,
    /// Whether to run a command while each build is in the program's place.
    pub swap: bool,
    /// Stops the measurement when requested.
    pub interrupt: Interrupt,
}

/// The overhead of a hardened build, in percent: ratios of medians.
#[derive(Clone, Copy, Debug)]
pub struct Overhead {
    /// Of elapsed time.
    pub wall: f64,
    /// Of processor time.
    pub cpu: f64,
}

impl Overhead {
    /// The larger of the two.
    #[must_use]
    pub fn worst(self) -> f64 {
        self.wall.max(self.cpu)
    }
}

/// Runs both builds in turn. The original may fail, as it does under a load that shows its bug; its failing runs count only if none passes.
pub(crate) fn measure(
    project: &Project,
    program: &Program,
    workload: &Workload,
    hardened: &Path,
    scratch: &Path,
) -> Result<Overhead, Failure> {
    let statuses = statuses(program, workload.swap);
    let mut rounds = Vec::new();
    for _ in 0..ROUNDS {
        let original = run(project, workload, statuses, None, scratch)?;
        let repaired = run(project, workload, statuses, Some(hardened), scratch)?;
        if !has_passed(&repaired) {
            return Err(if has_passed(&original) { failed("hardened", &repaired) } else { failed("original", &original) });
        }
        let timed = if has_passed(&original) { &original } else { &repaired };
        if Duration::from_nanos(timed.time.wall_ns) < SHORTEST {
            let what =
                format!("--measure: the workload took {} ms, too short to time; nothing was written", timed.time.wall_ns / 1_000_000);
            return Err(Failure::usage(what, format!("give a workload that runs for at least {} ms", SHORTEST.as_millis())));
        }
        rounds.push([original, repaired]);
    }
    if rounds.iter().any(|[original, _]| has_passed(original)) {
        rounds.retain(|[original, _]| has_passed(original));
    }
    let overhead = |time: fn(&Baseline) -> u64| {
        let [original, hardened] = [0, 1].map(|build| {
            let mut times: Vec<u64> = rounds.iter().map(|round| time(&round[build].time)).collect();
            times.sort_unstable();
            times[times.len() / 2].max(1) as f64
        });
        100.0 * (hardened / original - 1.0)
    };
    Ok(Overhead { wall: overhead(|time| time.wall_ns), cpu: overhead(|time| time.cpu_ns) })
}

fn has_passed(timed: &Timed) -> bool {
    timed.finished.ending == Ending::Passed
}

fn failed(build: &str, Timed { finished, .. }: &Timed) -> Failure {
    let what =
        format!("--measure: the workload failed on the {build} build ({}); nothing was written\n  {}", finished.ending, finished.complaint);
    Failure::usage(what.trim_end(), "give a workload that the hardened build passes")
}

fn run(project: &Project, workload: &Workload, statuses: Statuses, hardened: Option<&Path>, scratch: &Path) -> Result<Timed, Failure> {
    let original = Path::new(".").join(&project.program);
    let is_program = |word: &OsString| fs::canonicalize(word).is_ok_and(|path| fs::canonicalize(&original).is_ok_and(|own| own == path));
    let (program, arguments) = match workload.arguments.split_first() {
        Some((command, arguments)) if workload.swap => (Path::new(command), arguments),
        Some((first, arguments)) if is_program(first) => (hardened.unwrap_or(&original), arguments),
        _ => (hardened.unwrap_or(&original), workload.arguments.as_slice()),
    };
    let surroundings = Surroundings::default().on(Network::Host);
    let input = stdin::for_run(&surroundings)?;
    let (output, interrupt) = (Output::Keep { folder: scratch, expected: None }, &workload.interrupt);
    let execution = Execution { program, arguments, environment: &[], limit: Some(LONGEST), statuses, output, interrupt };
    // To copy a build into its place takes time, so the original is copied too.
    let build = hardened.or(sandbox::is_on().then_some(&original)).filter(|_| workload.swap);
    let places = Vec::from_iter(build.map(|build| (project.clone(), build.to_owned())));
    let run = |surroundings: &Surroundings| execute(&execution, input, Stop::Kill, None, |command| surroundings.prepare(command));
    Ok(swapped(&places, (surroundings, OsStr::new("")), &|_| (), run)??)
}
