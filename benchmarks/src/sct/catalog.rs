//! The table of programs: how each is run, and what is known of it.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail, ensure};
use serde::Deserialize;
use tempfile::TempDir;

/// A program of the suite.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(super) struct Program {
    /// Its name in the suite's own list.
    pub name: String,
    /// Whether it is one of the small C programs on which throughput is measured.
    #[serde(default)]
    pub small: bool,
    /// Files that it reads, which lie beside it.
    #[serde(default)]
    pub data: Vec<String>,
    /// Its arguments.
    #[serde(default)]
    pub arguments: Vec<String>,
    /// What it does.
    pub verdict: Verdict,
    /// What hardening should make of it, where that is claimed.
    #[serde(default)]
    pub hardening: Option<Hardening>,
    /// Schedules to the first failure, as others published them; one cell for each of [`PUBLISHED`], or none at all.
    #[serde(default)]
    pub published: Vec<String>,
    /// The least mean among the published ones.
    #[serde(default)]
    pub best: Option<u32>,
    /// Why it is not run.
    #[serde(default)]
    pub obstacle: Option<String>,
}

/// Whether a program has a bug.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Verdict {
    /// Some schedule fails.
    Fails,
    /// None does.
    Passes,
}

/// What hardening should do.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Hardening {
    /// The failure is gone.
    Suppressed,
    /// No atomicity violation: the outcomes stay as they are.
    Unclaimed,
}

/// The columns of [`Program::published`].
pub(super) const PUBLISHED: [&str; 7] = ["POS", "PCT 3", "QLearning", "RFF", "PERIOD", "PERIOD's own", "GenMC"];

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Programs {
    program: Vec<Program>,
}

/// The argument of the commands that run a public suite.
#[derive(clap::Args)]
pub struct Built {
    /// Take the suite's programs, already built with `atomfix cc`, from this folder
    #[arg(long, value_name = "DIR", value_parser = folder)]
    dir: PathBuf,
}

fn folder(text: &str) -> Result<PathBuf> {
    ensure!(Path::new(text).is_dir(), "there is no such folder; point --dir at the suite's programs, built with `atomfix cc`");
    Ok(text.into())
}

impl Built {
    /// A scratch folder with a program as `app`, so that every measurement starts without a profile or cached builds.
    pub(crate) fn copy(&self, executable: &str) -> Result<TempDir> {
        let (file, folder) = (self.dir.join(executable), tempfile::tempdir()?);
        fs::copy(&file, folder.path().join("app"))
            .with_context(|| format!("cannot copy {}; build it there with `atomfix cc`", file.display()))?;
        Ok(folder)
    }

    /// The same with its input files.
    pub(super) fn stage(&self, program: &Program) -> Result<TempDir> {
        if let Some(obstacle) = &program.obstacle {
            bail!("not run: {obstacle}");
        }
        let folder = self.copy(&program.name)?;
        for name in &program.data {
            let file = self.dir.join(name);
            fs::copy(&file, folder.path().join(name))
                .with_context(|| format!("cannot copy {}; put this input of the suite there", file.display()))?;
        }
        Ok(folder)
    }
}

pub(super) fn programs() -> Result<Vec<Program>> {
    Ok(toml::from_str::<Programs>(include_str!("../../sct/programs.toml")).context("the table of programs")?.program)
}

#[cfg(test)]
pub(super) fn named(name: &str) -> Program {
    programs().expect("a table").into_iter().find(|program| program.name == name).expect("in the table")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_table_is_well_formed() {
        let all = programs().expect("a well-formed table");
        for program in &all {
            assert!(program.published.is_empty() || program.published.len() == PUBLISHED.len(), "{}", program.name);
        }
        assert_eq!(all.iter().filter(|program| !program.published.is_empty()).count(), 36);
        assert_eq!(all.iter().filter(|program| program.small).count(), 57);
    }

    #[test]
    fn a_program_is_copied_with_its_input_and_a_missing_file_is_named() {
        let programs = tempfile::tempdir().expect("a folder");
        let stage = || Built { dir: programs.path().to_owned() }.stage(&named("pbzip2-0.9.4"));
        let files = ["pbzip2-0.9.4", "test.tar"];
        for file in files {
            assert!(stage().expect_err("a file is missing").to_string().contains(file));
            fs::write(programs.path().join(file), file).expect("written");
        }
        let folder = stage().expect("all is there");
        assert_eq!(["app", "test.tar"].map(|file| fs::read_to_string(folder.path().join(file)).expect("copied")), files);
    }
}
