//! The steps that benchmarks share: choosing subjects, running `atomfix` and scripts, and collecting what went wrong.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, bail};
use model::plan::Plan;
use rayon::prelude::*;

use crate::child::{Child, Finished};

/// The longest that one step may take.
pub(crate) const LIMIT: Duration = Duration::from_secs(1800);

/// Errors and missed targets, a line each. Any of them fails the command.
pub type Problems = Vec<String>;

/// What all benchmarks need to know.
#[derive(Clone, Debug)]
pub struct Environment {
    /// The `atomfix` command.
    pub atomfix: PathBuf,
    /// Where sources, builds and data are kept.
    pub work: PathBuf,
}

impl Environment {
    /// A folder below `work`, which is made.
    pub(crate) fn folder(&self, name: &str) -> Result<PathBuf> {
        let folder = self.work.join(name);
        fs::create_dir_all(&folder).with_context(|| folder.display().to_string())?;
        Ok(folder)
    }

    /// `atomfix` with a command, in a program's folder.
    #[must_use]
    pub(crate) fn atomfix(&self, folder: &Path, command: &str) -> Child {
        Child::new(&self.atomfix, LIMIT).within(folder).arg(command)
    }

    /// A bash script that stops at its first error, with the `atomfix` command in `$ATOMFIX`.
    #[must_use]
    pub(crate) fn shell(&self, folder: &Path, script: &str) -> Child {
        Child::new("bash", LIMIT).within(folder).env("ATOMFIX", &self.atomfix).args(["-O", "extglob", "-ec", script])
    }

    /// A script of `sh` in a network namespace that has only the loopback interface.
    #[must_use]
    pub(crate) fn isolated(&self, folder: &Path, script: &str) -> Child {
        let enter = r#"[ "$EUID" = 0 ] || user="--map-current-user --keep-caps"; exec unshare $user --net sh -c "ip link set lo up || exit; $SCRIPT""#;
        self.shell(folder, enter).env("SCRIPT", script)
    }

    /// `atomfix` with a command on a program, which it names as a user in its folder would.
    pub(crate) fn on(&self, program: &Path, command: &str) -> Result<Child> {
        let name = Path::new(".").join(program.file_name().context("a program has a name")?);
        Ok(self.atomfix(program.parent().context("a program lies in a folder")?, command).arg(name))
    }

    /// Profiles passing runs with these arguments, and this seed of their perturbation.
    pub(crate) fn profile(&self, program: &Path, seed: u64, arguments: &[&str]) -> Result<Finished> {
        self.on(program, "profile")?.args(["--seed", &seed.to_string()]).args(arguments).succeed()
    }

    /// Infers and hardens `PROGRAM` into `PROGRAM.hard`.
    pub(crate) fn harden(&self, program: &Path) -> Result<PathBuf> {
        let hardened = program.with_added_extension("hard");
        self.on(program, "harden")?.arg("-o").arg(&hardened).succeed()?;
        Ok(hardened)
    }
}

/// The subjects that the user named, in their own order; all if none is named.
pub(crate) fn chosen<T>(all: impl IntoIterator<Item = T>, names: &[String], name: impl Fn(&T) -> &str) -> Result<Vec<T>> {
    let all = Vec::from_iter(all);
    let known: Vec<&str> = all.iter().map(&name).collect();
    if let Some(unknown) = names.iter().find(|given| !known.contains(&given.as_str())) {
        bail!("there is no '{unknown}'; choose from {}", known.join(", "));
    }
    Ok(all.into_iter().filter(|one| names.is_empty() || names.iter().any(|given| given == name(one))).collect())
}

/// The result of one subject. Its error becomes a problem, so that the other subjects go on.
pub(crate) fn noted<T>(problems: &mut Problems, name: &str, result: Result<T>) -> Option<T> {
    result.inspect_err(|error| problems.push(format!("{name}: {error:#}"))).ok()
}

/// The result of each item, in their order, from so many threads.
pub(crate) fn in_parallel<T: Sync, R: Send>(threads: usize, items: &[T], each: impl Fn(&T) -> R + Sync) -> Result<Vec<R>> {
    let pool = rayon::ThreadPoolBuilder::new().num_threads(threads).build()?;
    Ok(pool.install(|| items.par_iter().with_max_len(1).map(&each).collect()))
}

/// A file or folder of `benchmarks/` in this source tree.
pub(crate) fn bundled(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(path)
}

/// The command of `atomfix` that compiles a source file.
pub(crate) fn compiler_of(source: &Path) -> &'static str {
    if source.extension().is_some_and(|extension| extension == "c") { "cc" } else { "c++" }
}

/// The entries of a folder, by name.
pub(crate) fn files_of(folder: &Path) -> Result<Vec<PathBuf>> {
    let entries = fs::read_dir(folder).with_context(|| folder.display().to_string())?;
    let mut paths = entries.map(|entry| Ok(entry?.path())).collect::<Result<Vec<_>>>()?;
    paths.sort();
    Ok(paths)
}

/// Deletes a file or a folder, if it is there.
pub(crate) fn remove(path: &Path) -> Result<()> {
    let Ok(found) = fs::symlink_metadata(path) else { return Ok(()) };
    if found.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) }.with_context(|| path.display().to_string())
}

/// Deletes the profile and plan of a program, if it has any.
pub(crate) fn forget(program: &Path) -> Result<()> {
    remove(&program.with_added_extension("atomfix"))
}

/// The same, but the build cache stays.
pub(crate) fn forget_results(program: &Path) -> Result<()> {
    let paths = fs::read_dir(program.with_added_extension("atomfix")).into_iter().flatten().flatten().map(|entry| entry.path());
    paths.filter(|path| !path.ends_with("build")).try_for_each(|path| remove(&path))
}

/// The plan that `infer` or `harden` wrote for a program.
pub(crate) fn plan(program: &Path) -> Result<Plan> {
    plan_in(&program.with_added_extension("atomfix"))
}

/// The `plan.toml` of a folder.
pub(crate) fn plan_in(folder: &Path) -> Result<Plan> {
    let path = folder.join("plan.toml");
    let read = || Ok::<_, anyhow::Error>(toml::from_str(&fs::read_to_string(&path)?)?);
    read().with_context(|| path.display().to_string())
}

/// Why two files differ, if they do.
pub(crate) fn difference(one: &Path, two: &Path) -> Result<Option<String>> {
    let end = Child::new("cmp", LIMIT).arg(one).arg(two).run()?;
    Ok((!end.status.success()).then(|| format!("{}{}", end.stdout, end.stderr).trim().to_owned()))
}
