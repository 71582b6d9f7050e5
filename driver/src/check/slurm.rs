//! Submits, lists and cancels jobs with Slurm's commands. All jobs of one search have the same name, which no other job has.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::hash::{BuildHasher, RandomState};
use std::os::unix::process::CommandExt;
use std::process::Command;

use crate::base::error::Failure;

/// The states that a job does not leave.
const FINAL: [&str; 10] =
    ["BOOT_FAIL", "CANCELLED", "COMPLETED", "DEADLINE", "FAILED", "NODE_FAIL", "OUT_OF_MEMORY", "PREEMPTED", "REVOKED", "TIMEOUT"];

/// The jobs of one search.
pub(crate) struct Queue {
    pub(crate) name: String,
}

/// A job's state, as `squeue` prints it.
pub(super) struct State(pub(super) String);

impl State {
    pub(super) fn is_final(&self) -> bool {
        FINAL.contains(&&*self.0)
    }
}

impl Queue {
    /// Fails if one of the commands is missing: nothing is submitted that could not be canceled.
    pub(crate) fn open() -> Result<Self, Failure> {
        let path = std::env::var_os("PATH").unwrap_or_default();
        let is_missing = |tool: &&str| !std::env::split_paths(&path).any(|folder| folder.join(tool).is_file());
        if let Some(tool) = ["sbatch", "squeue", "scancel"].into_iter().find(is_missing) {
            let next = "run this on a cluster's login node (Debian: slurm-client), or use `-j N` on this machine";
            return Err(Failure::toolchain(format!("--slurm: {tool} is not on PATH"), next));
        }
        Ok(Self { name: format!("atomfix-{:016x}", RandomState::new().hash_one(std::process::id())) })
    }

    /// Submits a script with its arguments as an array. Returns the id of each job, in the order of `indices`.
    pub(super) fn submit(&self, indices: &[u32], cpus: u32, script: &[OsString]) -> Result<Vec<String>, Failure> {
        let list = indices.iter().map(u32::to_string).collect::<Vec<_>>().join(",");
        let mut sbatch = command("sbatch");
        sbatch.args(["--parsable", "--export=ALL", "--output=/dev/null", "--job-name", &self.name, "--array", &list]);
        let printed = output(sbatch.arg(format!("--cpus-per-task={cpus}")).args(script))?;
        let array = printed.lines().rev().find_map(|line| line.split(';').next()?.trim().parse::<u64>().ok());
        let array =
            array.ok_or_else(|| Failure::toolchain(format!("--slurm: sbatch printed no job id: {printed}"), "try `sbatch --parsable`"))?;
        Ok(indices.iter().map(|index| format!("{array}_{index}")).collect())
    }

    /// The jobs that Slurm still knows, by id.
    pub(super) fn states(&self) -> Result<BTreeMap<String, State>, Failure> {
        let printed =
            output(command("squeue").args(["--noheader", "--all", "--array", "--states=all", "--format=%i %T", "--name", &self.name]))?;
        Ok(printed.lines().filter_map(|line| line.split_once(' ')).map(|(id, state)| (id.to_owned(), State(state.to_owned()))).collect())
    }

    /// Cancels all jobs. A second Ctrl-C does not reach `scancel`.
    pub(super) fn cancel(&self) -> Result<(), Failure> {
        output(command("scancel").args(["--name", &self.name]).process_group(0)).map(drop)
    }
}

/// A command without the user's settings that would hide jobs from it or make it wait.
fn command(tool: &str) -> Command {
    let mut command = Command::new(tool);
    for (name, _) in std::env::vars_os() {
        if name.to_str().is_some_and(|name| name.starts_with("SQUEUE_") || name.starts_with("SCANCEL_") || name == "SBATCH_WAIT") {
            command.env_remove(name);
        }
    }
    command.envs(std::env::var_os("SBATCH_CLUSTERS").map(|clusters| ("SLURM_CLUSTERS", clusters)));
    command
}

fn output(command: &mut Command) -> Result<String, Failure> {
    let why = match command.output() {
        Ok(output) if output.status.success() => return Ok(String::from_utf8_lossy(&output.stdout).into_owned()),
        Ok(output) => String::from_utf8_lossy(&output.stderr).trim().to_owned(),
        Err(error) => error.to_string(),
    };
    let next = "check the cluster with `sinfo`; SBATCH_PARTITION, SBATCH_ACCOUNT and SBATCH_TIMELIMIT set the jobs' options";
    Err(Failure::toolchain(format!("--slurm: {} failed: {why}", command.get_program().display()), next))
}
