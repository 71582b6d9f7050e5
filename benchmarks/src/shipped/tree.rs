//! The build tree of a package, and the variants that are made in it.
//!
//! A package has one tree, so a variant costs only the compilation of the files that it changes. All that is done to a variant
//! is a step of the `commands.sh` in its folder, so the harness runs nothing that cannot be repeated by hand.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result};

use super::catalog::{PRELUDE, Package};
use crate::child::{Child, Finished};
use crate::journal::{fingerprint, once};
use crate::measure::Cost;
use crate::session::{Environment, LIMIT, bundled};

const STEPS: &str = include_str!("../../clients/shipped/steps.sh");

pub(super) struct Tree<'a> {
    pub(super) package: &'a Package,
    /// Holds the tree, the load and the variants.
    pub(super) folder: PathBuf,
    /// A hash of the build of atomfix. What that has made or measured is kept for it alone.
    pub(super) atomfix: String,
    pub(super) environment: &'a Environment,
    source: PathBuf,
    /// Keeps other runs out of the tree.
    _turn: File,
}

/// The package with some edits. Its builds of the shipped file lie in folders below its own.
pub(super) struct Variant {
    pub(super) folder: PathBuf,
}

impl<'a> Tree<'a> {
    /// Builds the package unless an earlier run did, and its load.
    pub(super) fn open(environment: &'a Environment, package: &'a Package) -> Result<Self> {
        let (source, folder) = (package.source.fetch(environment)?, environment.folder(&format!("shipped/{}", package.name))?);
        let turn = File::open(&folder)?;
        turn.lock()?;
        let tree = folder.join("tree");
        let configure = format!("{PRELUDE}\n{}\n", package.configure);
        once(&folder.join("configured-by.sh"), &configure, || package.source.build(environment, &tree, &configure))?;
        fs::write(folder.join("build.sh"), format!("{PRELUDE}\n{}\n", package.build))?;
        fs::write(folder.join("tests.sh"), format!("{}\n", package.tests))?;
        let atomfix = fingerprint(&[&environment.atomfix, &environment.atomfix.with_file_name("atomfix-passes")])?;
        let opened = Self { package, folder, atomfix, environment, source, _turn: turn };
        opened.unmutated()?.plant()?;
        if !package.load.is_empty() {
            let load = environment.shell(&tree, &format!("{} -O2 -g -pthread -o ../load", package.load));
            load.env("LOADS", bundled("clients/shipped")).succeed()?;
        }
        Ok(opened)
    }

    /// A file as Debian has it.
    pub(super) fn read(&self, file: &str) -> Result<String> {
        fs::read_to_string(self.source.join(file)).with_context(|| file.to_owned())
    }

    pub(super) fn unmutated(&self) -> Result<Variant> {
        self.variant("unmutated", &[])
    }

    /// Writes the folder of a variant in which these files have these texts. Nothing is built yet.
    pub(super) fn variant(&self, name: &str, edits: &[(&str, String)]) -> Result<Variant> {
        let folder = self.folder.join(name);
        fs::create_dir_all(&folder)?;
        let mut diff = String::new();
        for (file, text) in edits {
            let edited = tempfile::NamedTempFile::new()?;
            fs::write(&edited, text)?;
            let labels = ["-u", "--label", &format!("a/{file}"), "--label", &format!("b/{file}")];
            diff += &Child::new("diff", LIMIT).args(labels).arg(self.source.join(file)).arg(edited.path()).run()?.stdout;
        }
        fs::write(folder.join("mutant.diff"), diff)?;
        let Package { mutated, shipped, recorded, .. } = self.package;
        let [atomfix, source, package] = [&self.environment.atomfix, &self.source, &self.folder].map(|path| path.display());
        let paths = format!("export ATOMFIX='{atomfix}'\nsource='{source}'\npackage='{package}'");
        fs::write(
            folder.join("commands.sh"),
            format!("{paths}\nmutated='{mutated}'\nshipped={shipped}\nrecorded='{recorded}'\n\n{STEPS}"),
        )?;
        Ok(Variant { folder })
    }
}

impl Variant {
    /// Builds it in the tree, and copies the shipped file to `original`. The other steps work on the variant that was planted last.
    pub(super) fn plant(&self) -> Result<()> {
        self.step("plant", LIMIT)?.succeeded().map(drop)
    }

    /// The folder of the shipped file without hardening.
    pub(super) fn original(&self) -> PathBuf {
        self.folder.join("original")
    }

    /// One passing run of the package's own tests, with the build in this folder in the shipped file's place.
    pub(super) fn tests_with(&self, build: &Path) -> Result<Cost> {
        let child = Child::new("bash", LIMIT).arg(self.folder.join("commands.sh")).arg("swapped");
        child.env("BUILD", build.file_name().unwrap_or_default()).cost()
    }

    pub(super) fn step(&self, step: &str, limit: Duration) -> Result<Finished> {
        Child::new("bash", limit).arg(self.folder.join("commands.sh")).arg(step).run()
    }
}
