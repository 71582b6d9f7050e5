//! Runs cargo's build, and collects its binaries.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use explorer::runner::surroundings::Surroundings;

use super::artifacts::{self, Binary, Role};
use super::lockfile::Lockfile;
use super::options::{Goal, Options, TARGET};
use super::recipe::Recipe;
use super::runner::Run;
use super::workspace::{self, Workspace};
use crate::base::error::Failure;
use crate::base::event::Observer;
use crate::replay::{self, Refusal, Replayed};

/// The result of [`build`].
#[derive(Clone, Debug)]
pub struct Built {
    /// The root of the workspace.
    pub root: PathBuf,
    /// The target folder that atomfix uses.
    pub folder: PathBuf,
    /// By name. With [`Goal::Test`], only test binaries.
    pub binaries: Vec<Binary>,
}

/// Builds with this `atomfix` executable as the wrapper of rustc. Cargo's progress and errors go to standard error.
pub fn build(options: &Options, atomfix: &Path, observer: Observer<'_>) -> Result<Built, Failure> {
    let workspace = Workspace::open(options, atomfix, observer)?;
    let lockfile = Lockfile::choose(&workspace)?;
    let is_test = options.goal == Goal::Test;
    let cargo = || {
        let mut cargo = workspace.cargo(if is_test { "test" } else { "build" });
        cargo.args(["--target", TARGET]).args(&options.packages).args(&options.targets);
        // These are the default targets without the doctests.
        cargo.args((is_test && options.targets.is_empty()).then_some("--tests"));
        lockfile.apply(&mut cargo);
        cargo
    };
    let mut building = cargo();
    building.args(is_test.then_some("--no-run")).arg("--message-format=json-render-diagnostics").stderr(Stdio::inherit());
    let output = workspace::run(&mut building)?;
    if !output.status.success() {
        let plain = if is_test { "cargo test --no-run" } else { "cargo build" };
        let next = format!("fix the error above; if `{plain}` has none, run `atomfix doctor`");
        return Err(Failure::usage("cargo could not build the selected targets", next));
    }
    let mut binaries = artifacts::binaries(&String::from_utf8_lossy(&output.stdout), &workspace.packages);
    binaries.retain(|binary| !is_test || binary.role != Role::Program);
    if is_test {
        learn_surroundings(cargo(), &mut binaries)?;
    }
    binaries.iter().try_for_each(|binary| Recipe::store(options, binary))?;
    Ok(Built { root: workspace.root, folder: workspace.own, binaries })
}

/// Brings the binary of a schedule up to date, with the options that built it.
pub fn rebuild(schedule: &Path, atomfix: &Path, observer: Observer<'_>) -> Result<Binary, Failure> {
    let (program, name) = (replay::read(schedule).map_err(test_again)?.program, schedule.display());
    let recipe = Recipe::of(program.as_ref()).filter(|recipe| recipe.options.folder.is_dir()).ok_or_else(|| {
        let what = format!("{name}: its program {program} is gone, or `cargo atomfix` did not build it");
        Failure::usage(what, "run `cargo atomfix test` again, or use `atomfix replay` for another program")
    })?;
    let binary = build(&recipe.options, atomfix, observer)?.binaries.into_iter().find(|binary| recipe.makes(binary));
    binary.ok_or_else(|| Failure::usage(format!("{name}: cargo no longer builds {program}"), "run `cargo atomfix test` again"))
}

/// As [`replay::replay`], for the binary that [`rebuild`] returns, with its surroundings in the options. Its advice names cargo's commands.
pub fn replay(options: &replay::Options, observer: Observer<'_>) -> Result<Replayed, Failure> {
    replay::attempt(options, observer).map_err(|refusal| match refusal {
        Refusal::Schedule(failure) => test_again(failure),
        Refusal::Other(failure) => failure,
    })
}

fn test_again(failure: Failure) -> Failure {
    Failure { next: "run `cargo atomfix test` again".to_owned(), ..failure }
}

/// Lets `cargo test` start our runner for each binary.
fn learn_surroundings(mut cargo: Command, binaries: &mut [Binary]) -> Result<(), Failure> {
    // Should cargo start a binary itself, this runs no test.
    let output = workspace::run(cargo.args(["--", "--list"]))?;
    let text = String::from_utf8_lossy(&output.stdout);
    let runs: Vec<Run> = text.lines().filter_map(|line| serde_json::from_str(line).ok()).collect();
    for binary in binaries.iter_mut().filter(|binary| binary.role != Role::HostTests) {
        let run = runs.iter().find(|run| run.program == binary.path).ok_or_else(|| {
            let why = String::from_utf8_lossy(&output.stderr).lines().last().unwrap_or_default().trim().to_owned();
            Failure::toolchain(format!("cargo did not start {}: {why}", binary.name), "run this again, once no file is being edited")
        })?;
        binary.surroundings = surroundings(run, &cargo);
    }
    Ok(())
}

/// What cargo has added to our own environment. What we set for the build is not for the test.
fn surroundings(run: &Run, cargo: &Command) -> Surroundings {
    let is_cargos = |(name, value): &(&String, &String)| {
        !cargo.get_envs().any(|(ours, _)| ours == name.as_str()) && std::env::var(name).ok().as_ref() != Some(value)
    };
    let mut surroundings = Surroundings::of(Some(run.folder.clone()), Vec::new());
    surroundings.variables.extend(run.variables.iter().filter(is_cargos).map(|(name, value)| (name.into(), value.into())));
    // A backtrace would add its steps to a schedule, which would then replay only with the same setting.
    surroundings.variables.extend(["RUST_BACKTRACE", "RUST_LIB_BACKTRACE"].map(|name| (name.into(), OsString::from("0"))));
    surroundings
}
