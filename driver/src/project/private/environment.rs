//! A test's variables may be secrets, so no command that atomfix prints has them. They lie in a private script beside the test's schedules,
//! which runs a command with them.

use std::path::Path;

use explorer::runner::surroundings::Surroundings;

use crate::base::error::Failure;
use crate::base::input;
use crate::base::wording::pasted;
use crate::project::cannot_write;

const NAME: &str = "environment.sh";

/// Writes the script for the schedules in a folder, if there are variables.
pub(crate) fn store(folder: &Path, surroundings: &Surroundings) -> Result<(), Failure> {
    if surroundings.variables.is_empty() {
        return Ok(());
    }
    let (mut exports, mut others) = (String::new(), String::new());
    for (name, value) in &surroundings.variables {
        let (name, value) = (name.to_string_lossy(), value.to_string_lossy());
        let word = pasted(format!("{name}={value}").as_ref());
        // Other users can see the arguments of `env`, so it gets only the names that a shell cannot export.
        if !name.starts_with(char::is_numeric) && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_') {
            exports += &format!("export {word}\n");
        } else {
            others += &format!("{word} ");
        }
    }
    let (path, text) = (folder.join(NAME), format!("{exports}exec /usr/bin/env {others}\"$@\"\n"));
    input::replace(&path, text.as_bytes(), 0o600).map_err(|error| cannot_write(&path, &error))
}

/// The shell words that give a command the folder and the variables of the test of a schedule; empty if they are ours.
pub(crate) fn prefix(schedule: &Path, surroundings: &Surroundings) -> String {
    let folder = surroundings.folder.iter().filter(|&folder| std::env::current_dir().ok().as_ref() != Some(folder));
    let script = (!surroundings.variables.is_empty()).then(|| format!("sh {} ", pasted(&schedule.with_file_name(NAME))));
    folder.map(|folder| format!("env -C {} ", pasted(folder))).chain(script).collect()
}
