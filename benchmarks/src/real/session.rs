//! The steps that all real programs share: profile, harden, and timing one command.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result};
use model::plan::Plan;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::Environment;
use super::outcome::Outcome;
use crate::child::Child;
use crate::measure::Cost;

/// The longest that one step may take.
pub const LIMIT: Duration = Duration::from_secs(1800);

/// `atomfix` with a command, in a program's folder.
#[must_use]
pub fn atomfix(environment: &Environment, folder: &Path, command: &str) -> Child {
    Child::new(&environment.atomfix, LIMIT).within(folder).arg(command)
}

/// A bash script that stops at its first error, with the `atomfix` command in `$ATOMFIX`.
#[must_use]
pub fn shell(environment: &Environment, folder: &Path, script: &str) -> Child {
    Child::new("bash", LIMIT).within(folder).env("ATOMFIX", &environment.atomfix).args(["-O", "extglob", "-ec", script])
}

/// What an earlier run left in this file, or else a new result.
pub(crate) fn kept<T: Serialize + DeserializeOwned>(file: &Path, measure: impl FnOnce() -> Result<T>) -> Result<T> {
    if let Ok(text) = fs::read(file) {
        return serde_json::from_slice(&text).with_context(|| file.display().to_string());
    }
    let result = measure()?;
    model::wire::write_atomically(file, &serde_json::to_vec_pretty(&result)?)?;
    Ok(result)
}

/// The same for a result that holds only under some `conditions`, such as one build of atomfix. One of other conditions is replaced.
pub(crate) fn kept_under<T: Serialize + DeserializeOwned>(conditions: &str, file: &Path, measure: impl FnOnce() -> Result<T>) -> Result<T> {
    if fs::read(file).is_ok_and(|text| !serde_json::from_slice::<(String, T)>(&text).is_ok_and(|(earlier, _)| earlier == conditions)) {
        fs::remove_file(file)?;
    }
    kept(file, || Ok((conditions.to_owned(), measure()?))).map(|(_, result)| result)
}

/// Deletes the profile and plan of a program, if it has any.
pub fn forget(program: &Path) -> Result<()> {
    let folder = program.with_added_extension("atomfix");
    if folder.exists() {
        fs::remove_dir_all(&folder).with_context(|| folder.display().to_string())?;
    }
    Ok(())
}

/// The same, but the build cache stays.
pub(crate) fn forget_results(program: &Path) -> Result<()> {
    for entry in fs::read_dir(program.with_added_extension("atomfix")).into_iter().flatten() {
        let path = entry?.path();
        if !path.ends_with("build") {
            let removed = if path.is_dir() { fs::remove_dir_all(&path) } else { fs::remove_file(&path) };
            removed.with_context(|| path.display().to_string())?;
        }
    }
    Ok(())
}

/// The plan that `infer` or `harden` wrote for a program.
pub fn plan(program: &Path) -> Result<Plan> {
    let path = program.with_added_extension("atomfix").join("plan.toml");
    let read = || Ok::<_, anyhow::Error>(toml::from_str(&fs::read_to_string(&path)?)?);
    read().with_context(|| path.display().to_string())
}

/// Profiles passing runs with these arguments.
pub fn profile(environment: &Environment, program: &Path, arguments: &[&str]) -> Result<()> {
    profile_with(environment, program, 1, arguments)
}

/// The same with the seed of the runs' perturbation.
pub fn profile_with(environment: &Environment, program: &Path, seed: u64, arguments: &[&str]) -> Result<()> {
    let (folder, name) = parts(program)?;
    atomfix(environment, folder, "profile").arg(name).args(["--seed", &seed.to_string()]).args(arguments).run()?.succeeded()?;
    Ok(())
}

/// Infers and hardens `PROGRAM` into `PROGRAM.hard`, and notes the plan's size and the time in the outcome.
pub fn harden(environment: &Environment, program: &Path, outcome: &mut Outcome) -> Result<PathBuf> {
    let (folder, name) = parts(program)?;
    let hardened = folder.join(format!("{}.hard", program.file_name().unwrap_or_default().to_string_lossy()));
    let end = atomfix(environment, folder, "harden").arg(&name).arg("-o").arg(&hardened).run()?.succeeded()?;
    outcome.hardened_in = end.wall;
    let plan = plan(program)?;
    outcome.locks = plan.locks.len();
    outcome.pairs = plan.locks.iter().map(|lock| lock.pairs.len()).sum();
    Ok(hardened)
}

/// Runs a command that must succeed, and says what it cost.
pub fn cost(child: Child) -> Result<Cost> {
    Ok(child.run()?.succeeded()?.into())
}

/// Why two files differ, if they do.
pub fn difference(one: &Path, two: &Path) -> Result<Option<String>> {
    let end = Child::new("cmp", LIMIT).arg(one).arg(two).run()?;
    Ok((!end.status.success()).then(|| format!("{}{}", end.stdout, end.stderr).trim().to_owned()))
}

fn parts(program: &Path) -> Result<(&Path, PathBuf)> {
    let folder = program.parent().context("a program lies in a folder")?;
    Ok((folder, Path::new(".").join(program.file_name().context("a program has a name")?)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_result_is_kept_only_if_it_was_finished_under_the_same_conditions() {
        let folder = tempfile::tempdir().expect("a folder");
        let file = folder.path().join("result.json");
        fs::write(&file, "{\"of\": \"an earlier release\"}").expect("a file");
        assert!(kept_under::<u32>("a", &file, || anyhow::bail!("interrupted")).is_err());
        let results = [("a", 1), ("a", 2), ("b", 3), ("b", 4)].map(|(build, new)| kept_under(build, &file, || Ok(new)).expect("a result"));
        assert_eq!(results, [1, 1, 3, 3]);
    }
}
