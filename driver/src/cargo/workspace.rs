//! A workspace as `cargo metadata` describes it, and the cargo that works on it.

use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use cargo_metadata::{Metadata, Package};

use super::options::Options;
use super::toolchain::{self, INSTALL_RUST, Toolchain};
use super::{config, tools};
use crate::base::error::Failure;
use crate::base::event::Observer;

/// Cargo marks a target folder so for backup programs, but only if it creates the folder itself.
const CACHE_TAG: (&str, &str) = ("CACHEDIR.TAG", "Signature: 8a477f597d28d172789f06886806bc55\n");

pub(super) struct Workspace<'a> {
    pub(super) options: &'a Options,
    pub(super) toolchain: Toolchain,
    pub(super) root: PathBuf,
    /// Our target folder.
    pub(super) own: PathBuf,
    pub(super) packages: Vec<Package>,
}

impl<'a> Workspace<'a> {
    /// Checks the toolchain and the target, and prepares our target folder.
    pub(super) fn open(options: &'a Options, atomfix: &Path, observer: Observer<'_>) -> Result<Self, Failure> {
        refuse_missing_manifest(options)?;
        let toolchain = toolchain::choose(options, observer)?;
        config::refuse_other_target(options, &toolchain.compiler.host)?;
        let output = run(plain(options, &toolchain, "metadata").args(["--no-deps", "--format-version", "1"]))?;
        if !output.status.success() {
            let what = String::from_utf8_lossy(&output.stderr).trim().trim_start_matches("error: ").to_owned();
            return Err(Failure::usage(format!("cargo cannot read the workspace: {what}"), "fix that, and run this again"));
        }
        let Metadata { workspace_root, target_directory, packages, .. } = serde_json::from_slice(&output.stdout)
            .map_err(|error| Failure::toolchain(format!("the output of `cargo metadata` cannot be read: {error}"), INSTALL_RUST))?;
        let [root, target] = [workspace_root, target_directory].map(PathBuf::from);
        let (own, is_new) = (target.join("atomfix"), !target.exists());
        let workspace = Self { options, toolchain, root, own, packages };
        tools::install(&workspace.own, atomfix)
            .and_then(|()| if is_new { std::fs::write(target.join(CACHE_TAG.0), CACHE_TAG.1) } else { Ok(()) })
            .map_err(|error| workspace.unwritable(&error))?;
        Ok(workspace)
    }

    /// A command of cargo that builds with our tools.
    pub(super) fn cargo(&self, command: &str) -> Command {
        let mut cargo = plain(self.options, &self.toolchain, command);
        cargo.envs(tools::variables(&self.own));
        cargo
    }

    pub(super) fn unwritable(&self, error: &std::io::Error) -> Failure {
        Failure::usage(format!("{}: cannot write: {error}", self.own.display()), "set CARGO_TARGET_DIR to a folder that can be written")
    }
}

/// Runs cargo to its end.
pub(super) fn run(cargo: &mut Command) -> Result<Output, Failure> {
    cargo.output().map_err(|error| Failure::toolchain(format!("{}: cannot be run: {error}", cargo.get_program().display()), INSTALL_RUST))
}

fn plain(options: &Options, toolchain: &Toolchain, command: &str) -> Command {
    let mut cargo = Command::new(&toolchain.cargo);
    cargo.arg(command).current_dir(&options.folder).stdin(Stdio::null());
    cargo.envs(options.variables.iter().cloned()).envs(toolchain.variables.iter().cloned());
    if let Some(manifest) = &options.manifest {
        cargo.arg("--manifest-path").arg(manifest);
    }
    cargo.args(options.offline.then_some("--offline"));
    cargo
}

fn refuse_missing_manifest(options: &Options) -> Result<(), Failure> {
    match &options.manifest {
        Some(manifest) if !options.folder.join(manifest).is_file() => {
            Err(Failure::usage(format!("--manifest-path {}: there is no such file", manifest.display()), "name a Cargo.toml"))
        }
        None if !options.folder.ancestors().any(|folder| folder.join("Cargo.toml").is_file()) => {
            Err(Failure::usage("there is no Cargo.toml in this folder or above it", "run this in a Rust package, or pass --manifest-path"))
        }
        _ => Ok(()),
    }
}
