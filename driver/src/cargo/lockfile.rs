//! Keeps cargo from writing the user's lock file.
//!
//! One that is up to date is used with `--locked`. If it is missing or outdated, cargo works on a copy in our target folder.
//! An old cargo would ignore the copy, so it always gets `--locked`.

use std::path::PathBuf;
use std::process::Command;
use std::{fs, io};

use super::options::TARGET;
use super::workspace::{self, Workspace};
use crate::base::error::Failure;

const NAME: &str = "Cargo.lock";

pub(super) enum Lockfile {
    Users,
    Ours(PathBuf),
}

impl Lockfile {
    pub(super) fn choose(workspace: &Workspace<'_>) -> Result<Self, Failure> {
        if workspace.options.locked
            || workspace.toolchain.compiler.is_old()
            || workspace.root.join(NAME).is_file() && !is_outdated(workspace)?
        {
            return Ok(Self::Users);
        }
        copy(workspace).map(Self::Ours).map_err(|error| workspace.unwritable(&error))
    }

    pub(super) fn apply(&self, cargo: &mut Command) {
        match self {
            Self::Users => cargo.arg("--locked"),
            Self::Ours(path) => cargo.env("CARGO_RESOLVER_LOCKFILE_PATH", path),
        };
    }
}

/// Any other error comes again in the build, which shows it.
fn is_outdated(workspace: &Workspace<'_>) -> Result<bool, Failure> {
    let output = workspace::run(workspace.cargo("tree").args(["--locked", "--depth", "0", "--target", TARGET]))?;
    Ok(!output.status.success() && String::from_utf8_lossy(&output.stderr).contains("lock file"))
}

/// The versions that cargo has added to the copy stay until the user's file changes, so that schedules replay.
fn copy(workspace: &Workspace<'_>) -> io::Result<PathBuf> {
    let (ours, source) = (workspace.own.join(NAME), workspace.own.join("Cargo.lock.source"));
    if let Ok(users) = fs::read(workspace.root.join(NAME))
        && (!ours.is_file() || fs::read(&source).ok().as_ref() != Some(&users))
    {
        fs::write(&ours, &users)?;
        fs::write(source, users)?;
    }
    Ok(ours)
}
