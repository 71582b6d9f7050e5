//! A watchdog process that restores the original programs if atomfix is killed while instrumented builds are in their place (`swap`).

use std::io::Write;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Command, Stdio};

use crate::ProfileError;

/// Waits for a line. At the end of its input instead, it does as `swap::recover` for each file that is still the instrumented one.
const SCRIPT: &str = r#"read -r _ && exit
while [ $# -gt 0 ]; do
    cmp -s -- "$1" "$2" && mv -f -- "$3/original" "$1" && rm -f -- "$3/swap.record" "$3/swap.journal"
    shift 3
done"#;

/// Guards until it is dropped.
#[derive(Debug)]
pub struct Guardian(Child);

impl Guardian {
    /// For swaps, each given as to `swap::swap`: program, instrumented program and folder.
    pub fn of<'a>(swaps: impl IntoIterator<Item = [&'a Path; 3]>) -> Result<Self, ProfileError> {
        let mut command = Command::new("/bin/sh");
        command.args(["-c", SCRIPT, "atomfix-guardian"]).args(swaps.into_iter().flatten());
        command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).process_group(0);
        command.spawn().map(Self).map_err(|error| ProfileError::Start { path: "/bin/sh".into(), error })
    }
}

impl Drop for Guardian {
    fn drop(&mut self) {
        // If it has died, there is nobody to dismiss.
        if let (Ok(None), Some(mut input)) = (self.0.try_wait(), self.0.stdin.take()) {
            let _ = input.write_all(b"\n");
        }
        let _ = self.0.wait();
    }
}
