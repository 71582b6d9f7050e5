//! The command under which a file was last profiled. `harden` tries its output under it. It is a cache, which may be missing.

use std::ffi::OsString;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::Project;
use crate::base::error::Failure;

const FILE: &str = "build/command.json";

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct ProfiledCommand {
    pub(crate) folder: OsString,
    /// The program and its arguments.
    pub(crate) words: Vec<OsString>,
    /// Of one profiled run.
    pub(crate) time: Duration,
}

impl Project {
    pub(crate) fn store_command(&self, command: &ProfiledCommand) -> Result<(), Failure> {
        self.store_note(FILE, command)
    }

    pub(crate) fn profiled_command(&self) -> Option<ProfiledCommand> {
        self.note(FILE)
    }
}
